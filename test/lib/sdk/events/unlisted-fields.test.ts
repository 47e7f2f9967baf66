/** A new event is invalid if its schema drops a field that it does not list. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { EventLog, event, InvalidEventError } from '../../../../src/events.ts';
import type { Schema } from '../../../../src/lib/sdk/events/definition.ts';

type Fields = Record<string, unknown>;

const ROW = { id: 'u1', hash: 'SECRET' };
const USER = z.object({ id: z.string() });
const V_USER = v.object({ id: v.string() });
const ARK_USER = type({ id: 'string' });
const CARD = { kind: 'card', hash: 'SECRET' };
const OPTIONS = [
  z.object({ kind: z.literal('password'), hash: z.string() }),
  z.object({ kind: z.literal('card') }),
] as const;

const rename = ({ user }: { user: unknown }) => ({ person: user });
const keepId = ({ id }: { id?: unknown }) => ({ id });
const copy = (fields: unknown) => ({ ...(fields as object) });

function createSchema(parse: (fields: Fields) => unknown): Schema {
  return { '~standard': { validate: (fields) => ({ value: parse(fields as Fields) }) } };
}

function createEvents(schema: Schema) {
  return new EventLog({ append() {} } as never, { a: event(schema as Schema<object, object>) });
}

function passOnce() {
  let calls = 0;
  return () => ++calls === 1;
}

class Person {
  readonly #id: string;
  constructor({ id }: { id: string }) {
    this.#id = id;
  }
  get id() {
    return this.#id;
  }
}

// biome-ignore format: a table
const INVALID: [string, Schema, object, string][] = [
  ['Zod', z.object({ user: USER }), { user: ROW }, 'user.hash'],
  ['Valibot', v.object({ user: V_USER }), { user: ROW }, 'user.hash'],
  ['ArkType', type({ user: { '+': 'delete', id: 'string' } }), { user: ROW }, 'user.hash'],
  ['ArkType, at the root', type({ '+': 'delete', id: 'string.lower' }), ROW, 'hash'],
  ['ArkType, with a transform', ARK_USER.pipe(({ id }) => ({ key: id })), ROW, 'hash'],
  ['asynchronous Zod', USER.refine(async () => true), ROW, 'hash'],
  ['asynchronous Valibot', v.objectAsync({ user: V_USER }), { user: ROW }, 'user.hash'],
  ['a misspelled optional field', z.object({ coupon: z.string().optional() }), { cuopon: 'SECRET' }, 'cuopon'],
  ['several fields', USER, { ...ROW, row: ROW, none: null }, 'hash, row, none'],
  ['the name of an inherited member', USER, { id: 'u1', constructor: 'SECRET', toString: 1 }, 'constructor, toString'],
  ['the key __proto__', USER, JSON.parse('{"id":"u1","__proto__":"SECRET"}'), '__proto__'],
  ['an array', z.object({ all: z.array(USER) }), { all: [{ id: 'u0' }, ROW] }, 'all.1.hash'],
  ['a tuple', v.object({ pair: v.tuple([v.string()]) }), { pair: ['a', 'SECRET'] }, 'pair.1'],
  ['a record', z.object({ by: z.record(z.string(), USER) }), { by: { 'a@example.org': ROW } }, 'by.*.hash'],
  ['a loose parent', z.looseObject({ user: USER }), { user: ROW, more: 1 }, 'user.hash'],
  ['an intersection', USER.and(z.object({ n: z.number() })), { ...ROW, n: 1 }, 'hash'],
  ['a discriminated union', z.discriminatedUnion('kind', OPTIONS), CARD, 'hash'],
  ['a later option of a union', z.union([OPTIONS[1], OPTIONS[0]]), CARD, 'hash'],
  ['an earlier option of a union', z.union(OPTIONS), CARD, 'hash'],
  ['an earlier option, in Valibot', v.union([v.object({ hash: v.string(), id: v.number() }), V_USER]), ROW, 'hash'],
  ['an earlier option with other keys', z.union([z.object({ email: z.string(), hash: z.string() }), USER]), ROW, 'hash'],
  ['an earlier, strict option', z.union([OPTIONS[0].strict(), OPTIONS[1]]), CARD, 'hash'],
  ['an earlier, loose option', z.union([OPTIONS[0].loose(), OPTIONS[1]]), { ...CARD, more: 1 }, 'hash, more'],
  ['a renamed union', z.object({ user: z.union(OPTIONS) }).transform(rename), { user: CARD }, 'user.hash'],
  ['a renamed object', z.object({ user: USER }).transform(rename), { user: ROW }, 'user.hash'],
  ['a renamed object, in Valibot', v.pipe(v.object({ user: V_USER }), v.transform((x) => rename(x))), { user: ROW }, 'user.hash'],
  ['a renamed object, in ArkType', type({ user: { '+': 'delete', id: 'string' } }).pipe(rename), { user: ROW }, 'user.hash'],
  ['a renamed array', z.object({ user: z.array(USER) }).transform(rename), { user: [ROW] }, 'user.0.hash'],
  ['a renamed object of optional fields', z.object({ user: USER.partial() }).transform(rename), { user: { hash: 'SECRET' } }, 'user.hash'],
  ['an object that becomes a string', z.object({ user: USER.transform(({ id }) => id) }), { user: ROW }, 'user.hash'],
  ['an object that becomes an instance', z.object({ user: USER.transform((u) => new Person(u)) }), { user: ROW }, 'user.hash'],
  ['a copy before the schema', z.preprocess(copy, USER), ROW, 'hash'],
  ['a copy and a renamed field', z.preprocess(copy, USER.transform(({ id }) => ({ key: id }))), ROW, 'hash'],
  ['a default that varies', USER.extend({ at: z.symbol().default(() => Symbol()) }), ROW, 'hash'],
  ['a refinement that passes once', USER.refine(passOnce()), ROW, 'hash'],
  ['the result of toJSON', z.object({ user: USER }), { user: { toJSON: () => ROW } }, 'user.hash'],
  ['a custom schema that picks', createSchema(keepId), ROW, 'hash'],
  ['a custom schema that deletes', createSchema((fields) => delete fields.hash && fields), ROW, 'hash'],
];

// biome-ignore format: a table
const VALID: [string, Schema, object][] = [
  ['a loose Zod object', z.looseObject({}), { user: ROW }],
  ['a loose Valibot object', v.looseObject({}), { user: ROW }],
  ['an ArkType object', type({ user: ARK_USER }), { user: ROW }],
  ['an ArkType object with a transform', type({ id: 'string.upper' }), ROW],
  ['an undefined field', USER, { id: 'u1', hash: undefined }],
  ['the trace fields', USER, { id: 'u1', traceparent: 'a', tracestate: 'b' }],
  ['a field that toJSON omits', z.object({ user: USER }), { user: { ...ROW, toJSON: () => ({ id: 'u1' }) } }],
  ['a Date', z.object({ at: z.iso.datetime().transform((text) => new Date(text)) }), { at: new Date(0) }],
  ['a renamed object', z.object({ user: USER }).transform(rename), { user: { id: 'u1' } }],
  ['an asynchronous renaming', z.object({ user: z.unknown().transform(async (u) => u) }).transform(rename), { user: ROW }],
  ['a renamed loose object', z.object({ user: USER.loose() }).transform(rename), { user: ROW }],
  ['a renamed ArkType object', type({ user: ARK_USER }).pipe(rename), { user: ROW }],
  ['a renamed ArkType object with a transform', type({ user: { id: 'string.upper' } }).pipe(rename), { user: ROW }],
  ['a renamed field with a fallback', z.preprocess(copy, z.object({ user: z.string().catch('x') }).transform(rename)), { user: 'x' }],
  ['a dropped field', USER.extend({ hash: z.string() }).transform(keepId), ROW],
  ['a dropped field, in Valibot', v.pipe(v.object({ id: v.string(), hash: v.string() }), v.transform((x) => keepId(x))), ROW],
  ['a dropped field, in ArkType', type({ id: 'string', hash: 'string' }).pipe(keepId), ROW],
  ['a dropped field, after a copy', z.preprocess(copy, USER.extend({ hash: z.string() }).transform(keepId)), ROW],
  ['a dropped field of any type', USER.extend({ row: z.unknown().optional() }).transform(keepId), { id: 'u1', row: ROW }],
  ['a dropped field of any type, in Valibot', v.pipe(v.object({ row: v.any(), id: v.string() }), v.transform((x) => keepId(x))), { id: 'u1', row: ROW }],
  ['a dropped field of any type, in ArkType', type({ a: 'unknown', id: 'string', z: 'unknown' }).pipe(keepId), { a: ROW, id: 'u1', z: 1 }],
  ['a dropped field of any type, beside an absent one', USER.extend({ n: z.number().optional(), row: z.any() }).transform(keepId), { id: 'u1', row: 1 }],
  ['a dropped field of any type, after ArkType has cloned it', type({ id: 'string.upper', row: 'unknown' }).pipe(keepId), { id: 'u1', row: ROW }],
  ['a dropped optional field of any type, in ArkType', type({ id: 'string', 'row?': 'unknown' }).pipe(keepId), { id: 'u1', row: ROW }],
  ['a dropped record', USER.extend({ row: z.record(z.string(), z.unknown()) }).transform(keepId), { id: 'u1', row: ROW }],
  ['a loose object with a transform', USER.loose().transform(keepId), ROW],
  ['a fallback for an invalid object', z.object({ user: z.object({ n: z.number() }).catch({ n: 0 }) }), { user: { n: 'x' } }],
  ['a record that becomes a Map', z.object({ by: z.record(z.string(), z.unknown()).transform((by) => new Map(Object.entries(by))) }), { by: ROW }],
  ['an array that becomes a Set', z.object({ all: z.array(z.unknown()).transform((all) => new Set(all)) }), { all: [ROW, 1, 1] }],
  ['a filtered array', type({ all: type('number[]').pipe((all) => all.filter((n) => n > 1)) }), { all: [1, 2, 0] }],
  ['an object that becomes JSON', z.object({ user: z.unknown().transform((u) => JSON.stringify(u)) }), { user: ROW }],
  ['an object that becomes an instance', z.object({ user: USER.transform((u) => new Person(u)) }), { user: { id: 'u1' } }],
  ['a refinement that passes once', z.object({ user: USER }).refine(passOnce()).transform(rename), { user: { id: 'u1' } }],
  ['a custom schema that wraps', createSchema((fields) => ({ data: fields })), ROW],
  ['a custom schema that clones', createSchema((fields) => ({ data: structuredClone(fields) })), ROW],
];

describe('rejects an unlisted field, and names its path but not its value', () => {
  for (const [name, schema, fields, paths] of INVALID) {
    it(name, async () => {
      await assert.rejects(createEvents(schema).encode({ type: 'a', ...fields }), (error) => {
        assert(error instanceof InvalidEventError);
        assert.equal(
          error.message,
          `the event 'a' has a field that its schema drops; omit it, or list it in the schema: ${paths}`,
        );
        assert.doesNotMatch(inspect([error, error.issues], { depth: null }), /SECRET/);
        return true;
      });
    });
  }
});

describe('stores an event unchanged', () => {
  for (const [name, schema, fields] of VALID) {
    it(name, async () => {
      const given = { type: 'a' as const, ...fields };
      assert.equal((await createEvents(schema).encode(given)).message, JSON.stringify(given));
    });
  }
});

it('runs a schema once if its output equals its input', async (t) => {
  const refine = t.mock.fn(() => true);
  const schema = z.object({ all: z.array(z.object({ id: z.string() })) });
  await createEvents(schema.refine(refine)).encode({ type: 'a', all: [{ id: 'u1' }] } as never);
  assert.equal(refine.mock.callCount(), 1);
});

it('reads a stored event that has an unlisted field', async () => {
  const entry = { seq: 1, message: JSON.stringify({ type: 'a', ...ROW }) };
  assert.deepEqual((await createEvents(USER).decode(entry as never)).event, {
    type: 'a',
    id: 'u1',
  });
});
