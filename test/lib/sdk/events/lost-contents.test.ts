/** A new event is invalid if JSON would lose one of its values. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runInNewContext } from 'node:vm';
import { z } from 'zod';
import { EventLog, event } from '../../../../src/events.ts';

const events = new EventLog({ append() {} } as never, {
  plain: event<{ value: unknown }>(),
  checked: event(z.object({ value: z.unknown() })),
});

class Money {
  readonly #cents = 1;
  get cents() {
    return this.#cents;
  }
}

class Line {
  readonly cents = 1;
  readonly format = () => `${this.cents} cents`;
  get [Symbol.toStringTag]() {
    return 'Line';
  }
}

for (const [title, value, name] of [
  ['a Set', new Set([1]), 'a Set'],
  ['a Map', new Map([[1, 2]]), 'a Map'],
  ['an Error', new TypeError('failed'), 'an Error'],
  ['an Error with a code', Object.assign(new Error('failed'), { code: 'EIO' }), 'an Error'],
  ['a DOMException', new DOMException('failed'), 'an Error'],
  ['a Set of another realm', runInNewContext('new Set([1])'), 'a Set'],
  ['a Set from toJSON', { toJSON: () => new Set([1]) }, 'a Set'],
  ['a RegExp', /a/, 'a RegExp'],
  ['a promise', Promise.resolve(1), 'a Promise'],
  ['a typed array', Uint8Array.of(1), 'a Uint8Array'],
  ['an ArrayBuffer', new ArrayBuffer(1), 'an ArrayBuffer'],
  ['URLSearchParams', new URLSearchParams('a=1'), 'a URLSearchParams'],
  ['a generator', (function* () {})(), 'a Generator'],
  ['a function', () => 1, 'a function'],
  ['a symbol', Symbol('a'), 'a symbol'],
  ['only private fields', new Money(), 'an object without public fields'],
  ['a boxed NaN', Object(Number.NaN), 'NaN or Infinity'],
  ['an invalid Date of another realm', runInNewContext('new Date(NaN)'), 'an invalid Date'],
]) {
  it(`rejects an event with ${title}`, async () => {
    for (const type of ['plain', 'checked'] as const)
      await assert.rejects(events.encode({ type, value }), {
        name: 'InvalidEventError',
        message: `the event '${type}' has ${name}, which JSON cannot store; convert or omit it: value`,
      });
  });
}

it('names a nested path, without quoting keys that may be data', async () => {
  const value = [{}, { 'ann@example.org': { ids: new Set() } }];
  await assert.rejects(events.encode({ type: 'plain', value }), /: value\.1\.\*\.ids$/);
});

it('finds a Set at any depth', async () => {
  let value: unknown = new Set([1]);
  for (let depth = 0; depth < 100; depth += 1) value = [value];
  await assert.rejects(events.encode({ type: 'plain', value }), /has a Set/);
});

it('accepts the values that JSON keeps', async () => {
  const value = [
    [{}, [], Object.create(null), runInNewContext('({})'), { absent: undefined }, null],
    [new (class {})(), new Line(), Object('a'), Object(1), Object(false)],
    [new Date(0), Buffer.of(1), new URL('http://example.org')],
    Object.assign(new Set([1]), { toJSON: () => [1] }),
    { ids: new Set([1]), toJSON: () => ({ ids: [1] }) },
  ];
  const given = { type: 'plain', value } as const;
  assert.equal((await events.encode(given)).message, JSON.stringify(given));
});
