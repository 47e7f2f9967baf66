/** An append stores the defaults of its schema, so that each read gets the same event. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { setUp } from '../../../../harness/sdk/events/support.ts';
import { ReplicatedLogClient } from '../../../../src/client.ts';
import { EventLog, event } from '../../../../src/events.ts';
import type { Schema } from '../../../../src/lib/sdk/events/definition.ts';

const ID = z.string().default(() => randomUUID());
const WITH_ID = z.object({ id: ID });
const ONE = z.number().default(1);
const CENTS = ONE.transform((euros) => euros * 100);
const DATE = z.iso.datetime().default(new Date(0).toISOString());
/** It sends no request. */
const UNUSED_LOG = new ReplicatedLogClient({ nodes: ['http://unused.invalid'] });

const open = (schema: Schema, log = UNUSED_LOG) =>
  new EventLog(log, { a: event(schema as Schema<object, object>) });
const withSize = (fields: object) => ({ ...fields, size: 7 });
const lowerKeys = (record: object) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key.toLowerCase(), value]));

function addId(fields: unknown) {
  (fields as { id?: string }).id ??= randomUUID();
  return fields;
}

function addCycle(fields: object) {
  const output = { ...fields, children: [] as object[], describe: () => '' };
  output.children.push({ parent: output });
  return output;
}

// biome-ignore format: one row for each case
const STORED: [name: string, schema: Schema, given: object, stored: object][] = [
  ['Zod', WITH_ID, {}, { id: 'ID' }],
  ['an asynchronous schema', WITH_ID.refine(async () => true), {}, { id: 'ID' }],
  ['Valibot', v.object({ id: v.optional(v.string(), () => randomUUID()) }), {}, { id: 'ID' }],
  ['ArkType', type({ id: ['string', '=', () => randomUUID()] }), {}, { id: 'ID' }],
  ['a given value', WITH_ID, { id: 'own' }, { id: 'own' }],
  ['an undefined field', z.object({ note: z.string().optional(), id: ID }), { note: undefined }, { id: 'ID' }],
  ['items of an array', z.object({ all: z.array(WITH_ID) }), { all: [{}, { id: 'own' }] }, { all: [{ id: 'ID' }, { id: 'own' }] }],
  ['values of a record', z.object({ by: z.record(z.string(), WITH_ID) }), { by: { k: {} } }, { by: { k: { id: 'ID' } } }],
  ['a whole object', z.object({ meta: WITH_ID.prefault({}) }), {}, { meta: { id: 'ID' } }],
  ['a union', z.union([z.object({ n: z.string() }), z.object({ n: z.number(), id: ID })]), { n: 1 }, { n: 1, id: 'ID' }],
  ['a time that becomes a Date', z.object({ at: DATE.transform((text) => new Date(text)) }), {}, { at: new Date(0) }],
  ['a coerced Date', z.object({ at: z.coerce.date().default(() => new Date(0)) }), {}, { at: new Date(0) }],
  ['a default beside one that is transformed', z.object({ cents: CENTS, id: ID }), {}, { id: 'ID' }],
  ['a default beside one that changes its type', z.object({ n: ONE.transform(String), id: ID }), {}, { id: 'ID' }],
  ['a default beside a BigInt', z.object({ n: ONE.transform(BigInt), id: ID }), {}, { id: 'ID' }],
  ['a default beside a Set', z.object({ all: z.array(z.string()).default([]).transform((all) => new Set(all)), id: ID }), {}, { id: 'ID' }],
  ['a default beside a derived field', WITH_ID.transform(withSize), {}, { id: 'ID' }],
  ['a strict schema with a derived field', WITH_ID.strict().transform(withSize), {}, { id: 'ID' }],
  ['a loose schema with a derived field', WITH_ID.loose().transform(withSize), { n: 1 }, { n: 1, id: 'ID' }],
  ['a copied input', z.preprocess((fields: object) => ({ ...fields }), WITH_ID).transform(withSize), {}, { id: 'ID' }],
  ['a cloned input', z.preprocess((fields) => structuredClone(fields), WITH_ID), {}, { id: 'ID' }],
  ['a modified input', z.preprocess(addId, z.object({ id: z.string() })), {}, { id: 'ID' }],
  ['an output with a cycle and a function', WITH_ID.transform(addCycle), {}, { id: 'ID' }],
  ['renamed keys of a record', z.object({ by: z.record(z.string(), z.number()).transform(lowerKeys) }), { by: { A: 1 } }, { by: { A: 1 } }],
  ['a reordered array', z.object({ all: z.array(z.object({ n: ONE })).transform((all) => all.toReversed()) }), { all: [{}, { n: 5 }] }, { all: [{}, { n: 5 }] }],
  ['a default for a reserved field', z.object({ type: z.string().default('b') }), {}, {}],
];

describe('the message of a new event', () => {
  for (const [name, schema, given, stored] of STORED) {
    it(`has its defaults, and reads the same each time: ${name}`, async () => {
      const events = open(schema);
      const { message } = await events.encode({ type: 'a', ...given });
      const masked = message.replaceAll(/[\da-f-]{36}/g, 'ID');
      assert.equal(masked, JSON.stringify({ type: 'a', ...stored }));
      const readId = async () =>
        ((await events.decode({ seq: 1, message })).event as { id?: string }).id;
      assert.equal(await readId(), await readId());
    });
  }

  it('has the default from which its tags were made', async () => {
    const events = new EventLog(UNUSED_LOG, { a: event(WITH_ID, ({ id }) => [id]) });
    const { message, tags } = await events.encode({ type: 'a' });
    assert.deepEqual(tags, ['a', JSON.parse(message).id]);
  });

  it('takes as many runs of the schema for 100 items as for one', async (t) => {
    const count = t.mock.fn(() => true);
    const item = z.object({ id: ID, cents: CENTS });
    const events = open(z.object({ all: z.array(item) }).refine(count));
    await events.encode({ type: 'a', all: [{}] } as never);
    const runs = count.mock.callCount();
    await events.encode({ type: 'a', all: Array(100).fill({}) } as never);
    assert.equal(count.mock.callCount(), 2 * runs);
  });
});

// biome-ignore format: one row for each case
const UNSTABLE: [name: string, schema: Schema, given: object][] = [
  ['a transform adds an id', z.object({}).transform(() => ({ id: randomUUID() })), {}],
  ['a transform replaces null', z.object({ id: z.null().transform(() => randomUUID()) }), { id: null }],
  ['a fallback replaces a wrong value', z.object({ id: z.string().catch(() => randomUUID()) }), { id: 1 }],
  ['a transform renames a generated default', WITH_ID.transform(({ id }) => ({ order: id })), {}],
  ['a transform changes a generated default', z.object({ id: ID.transform((id) => `o-${id}`) }), {}],
  ['a default of the current time has no JSON form', z.object({ at: z.date().default(() => new Date()) }), {}],
  ['the id is in a Map', z.object({ n: z.number().transform((n) => new Map([[n, randomUUID()]])) }), { n: 1 }],
  ['the id is in a URL', z.object({ n: z.number().transform(() => new URL(`urn:${randomUUID()}`)) }), { n: 1 }],
];

it('rejects each event whose schema reads the clock without storing it, also within one ms', async () => {
  for (const read of [Date.now, () => new Date(), () => new Date().toISOString()]) {
    const renaming = z
      .object({ at: z.any().default(read) })
      .transform(({ at }) => ({ createdAt: at }));
    for (const schema of [renaming, WITH_ID.transform((fields) => ({ ...fields, at: read() }))])
      for (let count = 0; count < 30; count += 1)
        await assert.rejects(open(schema).encode({ type: 'a' }), /would differ on each read/);
  }
});

it('accepts a transform of the current time that the event has', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 5000 });
  const schema = z.object({ s: z.number() }).transform(({ s }) => ({ at: new Date(s * 1000) }));
  await assert.doesNotReject(open(schema).encode({ type: 'a', s: 5 } as never));
});

it('rejects a new event whose reads would differ', async () => {
  const message = /would differ on each read, .*; pass that value in the event/;
  for (const [name, schema, given] of UNSTABLE) {
    const encoding = open(schema).encode({ type: 'a', ...given });
    await assert.rejects(encoding, { name: 'InvalidEventError', message }, name);
  }
});

describe('a retry with the same key', () => {
  const SCHEMA = z.object({ n: z.number(), id: ID });
  const KEY = { key: 'k' };
  const of = (n: number) => ({ type: 'a' as const, n });

  it('is a duplicate if only generated defaults differ', async (t) => {
    const events = open(SCHEMA, (await setUp(t)).log);
    const given = { ...of(0), id: 'own' };
    for (const [key, batch] of Object.entries({ one: of(1), many: [given, of(2), of(3), given] })) {
      const { seq } = await events.append(batch, { key });
      assert.equal((await events.append(batch, { key })).seq, seq);
    }
    assert.equal((await events.append(of(4))).seq, 6);
  });

  it("is a duplicate if a tag has a generated default, but not if the caller's tags differ", async (t) => {
    const { log } = await setUp(t);
    const events = new EventLog(log, { a: event(SCHEMA, ({ id }) => [`order:${id}`]) });
    const send = (tag: string) => events.append([of(1), of(2)], { ...KEY, tags: ['a', tag] });
    assert.deepEqual([(await send('user:1')).seq, (await send('user:1')).seq], [1, 1]);
    await assert.rejects(send('user:2'), { status: 422 });
  });

  it('is a duplicate of a decision', async (t) => {
    const events = open(SCHEMA, (await setUp(t)).log);
    const decide = () => events.decide({ types: ['a'], ...KEY }, () => of(1));
    assert.deepEqual([(await decide())?.seq, (await decide())?.seq], [1, 1]);
  });

  it('is a duplicate of a traced append from before the default', async (t) => {
    const { log } = await setUp(t);
    await log.append(JSON.stringify({ ...of(1), traceparent: 'p' }), { tags: ['a'], ...KEY });
    assert.equal((await open(SCHEMA, log).append(of(1), KEY)).seq, 1);
  });

  it('gets 422 if a given field or the number of events differs', async (t) => {
    const events = open(SCHEMA, (await setUp(t)).log);
    await events.append([of(1), of(2)], KEY);
    const withId = { ...of(2), id: 'own' };
    for (const batch of [[of(1), of(3)], [of(1), withId], [of(1)], [of(1), of(2), of(3)]])
      await assert.rejects(events.append(batch, KEY), { status: 422 });
  });
});
