/** Validation with the real schema libraries, and the order of appends with asynchronous schemas. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { collected } from '../../../../harness/sdk/client/support.ts';
import { listEvents, PAID, setUp } from '../../../../harness/sdk/events/support.ts';
import { range } from '../../../../harness/support/range.ts';
import { EventLog, event, InvalidEventError } from '../../../../src/events.ts';

const tag = (e: { name: string }) => [`name:${e.name}`];
const ZOD = z.strictObject({
  name: z.string().toLowerCase(),
  lines: z.array(z.object({ cents: z.number() })),
  currency: z.string().default('EUR'),
});
const VALIBOT = {
  name: v.pipe(v.string(), v.toLowerCase()),
  lines: v.array(v.object({ cents: v.number() })),
  currency: v.optional(v.string(), 'EUR'),
};
const ARKTYPE = type({
  '+': 'reject',
  name: 'string.lower',
  lines: type({ cents: 'number' }).array(),
  currency: "string = 'EUR'",
});
const LIBRARIES = {
  Zod: event(ZOD, tag),
  'asynchronous Zod': event(
    ZOD.refine(async () => true),
    tag,
  ),
  Valibot: event(v.strictObject(VALIBOT), tag),
  'asynchronous Valibot': event(v.strictObjectAsync(VALIBOT), tag),
  ArkType: event(ARKTYPE, tag),
};

for (const [library, sold] of Object.entries(LIBRARIES)) {
  it(`${library}: stores the input with its defaults, reads the output, and reports paths without values`, async (t) => {
    const { log } = await setUp(t);
    const events = new EventLog(log, { sold });
    const input = { type: 'sold' as const, name: 'Ann', lines: [{ cents: 1 }] };
    await events.append(input);
    const { message, tags } = await log.get(1);
    const stored = JSON.stringify({ ...input, currency: 'EUR' });
    assert.deepEqual([message, tags], [stored, ['sold', 'name:ann']]);
    await log.append(JSON.stringify({ ...input, traceparent: 'a', tracestate: 'b' }));

    const invalid = { ...input, lines: [{ cents: 'secret' as never }] };
    await assert.rejects(events.append([input, invalid]), (error) => {
      assert(error instanceof InvalidEventError);
      assert.equal(error.message, "the event 'sold' fails its schema in JSON form: lines.0.cents");
      assert.deepEqual(error.issues[0]?.path, ['lines', 0, 'cents']);
      assert.doesNotMatch(inspect(error), /secret/);
      return true;
    });
    await log.append(JSON.stringify(invalid));
    const errors: string[] = [];
    const read = await listEvents(events.readAll({ onInvalid: (e) => errors.push(e.message) }));
    const output = { ...input, name: 'ann', currency: 'EUR' };
    assert.deepEqual(read, [output, output]);
    assert.deepEqual(errors, [
      "the event 'sold' at seq 3 fails its schema in JSON form: lines.0.cents",
    ]);
  });
}

it('rejects an event that could not be read back', async (t) => {
  const { log } = await setUp(t);
  const events = new EventLog(log, {
    paid: event(),
    typed: event(z.object({ type: z.literal('typed') })),
    dated: event(z.object({ at: z.date() })),
    scored: event(z.object({ by: z.record(z.string(), z.number()) })),
  });
  const many = Object.fromEntries(range(1, 12).map((n) => [n, '']));
  for (const [value, message] of [
    [{ type: 'dated', at: new Date() }, /JSON form: at$/],
    [{ type: 'scored', by: { 'ann@example.org': Number.NaN } }, /NaN or Infinity, .*: by\.\*$/],
    [{ type: 'scored', by: many }, /by\.10, and 2 more$/],
    [{ ...PAID, times: [null, new Date('x')] }, /invalid Date, .*: times\.1$/],
    [{ type: 'typed' }, /: type; a schema gets the fields without 'type'$/],
    [{ ...PAID, cents: 1n }, /no JSON form/],
    [{ ...PAID, toJSON: () => ({}) }, /lacks that type/],
    [Object.create(PAID), /lacks that type/],
    [{ type: 'toString' }, /'toString' has an unknown type/],
    [JSON.stringify(PAID), /not an object/],
    [null, /not an object/],
    [new Array(1), /not an object/],
  ])
    await assert.rejects(events.append(value), { name: 'InvalidEventError', message });
  assert.equal((await log.read()).length, 0);
});

it('rejects invalid definitions', async (t) => {
  const { log } = await setUp(t);
  assert.throws(() => event({ order: z.string() } as never), /takes a Standard Schema/);
  assert.throws(() => event(ZOD, ['tag'] as never), /takes a Standard Schema/);
  assert.throws(() => new EventLog(log, { paid: ZOD as never }), /result of event/);
  assert.throws(() => new EventLog(log, {}), /needs definitions/);
  assert.throws(() => new EventLog(log, { paid: event() }, { otel: {} } as never), /no option/);
  const events = new EventLog(log, { paid: event(() => 'tag' as never) });
  await assert.rejects(events.append({ type: 'paid' }), /must return an array/);
});

describe('appends with an asynchronous schema', () => {
  const slow = event(
    z.object({ turns: z.number() }).refine(async ({ turns }) => {
      if (turns === 99) await new Promise(() => {});
      for (let turn = 0; turn < turns; turn += 1) await nextTurn();
      return turns >= 0;
    }),
  );

  it('keep their call order past a rejected one, and copy their arguments', async (t) => {
    const { log } = await setUp(t);
    const events = new EventLog(log, { slow, fast: event<{ turns: number }>() });
    const reused = { type: 'slow' as 'slow' | 'fast', turns: 0 };
    const options = { tags: [''] };
    const appends = [9, -1, 0, 3, 1].map((turns) => {
      Object.assign(reused, { type: turns === 0 ? 'fast' : 'slow', turns });
      options.tags[0] = `turns:${turns}`;
      return events.append([reused, reused], options);
    });
    await Promise.allSettled(appends);
    const stored = await collected(events.readAll());
    assert.deepEqual(
      stored.map(({ event, tags }) => [event.turns, tags?.[1]]),
      [9, 9, 0, 0, 3, 3, 1, 1].map((turns) => [turns, `turns:${turns}`]),
    );
  });

  it('can be aborted while the schema hangs, which unblocks later appends', async (t) => {
    const events = new EventLog((await setUp(t)).log, { slow });
    const stop = new AbortController();
    const hung = events.append({ type: 'slow', turns: 99 }, { signal: stop.signal });
    const next = events.append({ type: 'slow', turns: 0 });
    stop.abort();
    await assert.rejects(hung, { name: 'AbortError' });
    assert.equal((await next).seq, 1);
  });
});
