/** The warning about a value whose contents JSON omits. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { runInNewContext } from 'node:vm';
import { range } from '../../../../harness/support/range.ts';
import { EventLog, event } from '../../../../src/events.ts';

/** Appends each event through a new `EventLog`, and returns the stored messages and the warned places. */
async function append(t: TestContext, ...events: object[]) {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const messages: string[] = [];
  const log = { append: async (message: string) => messages.push(message) };
  const definition = event<object>();
  const definitions = { a: definition, b: definition };
  const appends = events.map((fields) =>
    new EventLog(log as never, definitions).append({ type: 'a', ...fields }),
  );
  warn.mock.restore();
  await Promise.all(appends);
  const places = warn.mock.calls.map((call) => /of the (.*);/.exec(String(call.arguments[0]))?.[1]);
  return { messages, places };
}

for (const [name, value, kind] of [
  ['a Set', new Set([1]), 'Set'],
  ['a Map', new Map([[1, 2]]), 'Map'],
  ['an Error', new TypeError('failed'), 'Error'],
  ['an Error with a code', Object.assign(new Error('failed'), { code: 'EIO' }), 'Error'],
  ['a Set of another realm', runInNewContext('new Set([1])'), 'Set'],
  ['a RegExp', /a/, 'RegExp'],
  ['a promise', Promise.resolve(1), 'Promise'],
]) {
  it(`appends an event with ${name}, and warns`, async (t) => {
    assert.deepEqual(await append(t, { value }), {
      messages: [JSON.stringify({ type: 'a', value })],
      places: [`${kind} in value of the event 'a'`],
    });
  });
}

it('does not warn about values that JSON keeps', async (t) => {
  const set = Object.assign(new Set([1]), { toJSON: () => [1] });
  const values = [{}, [], Object.create(null), new (class {})(), new Date(), Buffer.of(1), set];
  assert.deepEqual((await append(t, { values })).places, []);
});

it('warns once for each type and path, without quoting keys that may be data', async (t) => {
  const ids = new Set();
  const lines = { lines: [{ ids }, { ids }], by: { 'ann@example.org': ids } };
  assert.deepEqual((await append(t, lines, lines, { type: 'b', by: lines.by })).places, [
    "Set in lines.*.ids of the event 'a'",
    "Set in by.* of the event 'a'",
    "Set in by.* of the event 'b'",
  ]);
});

it('warns about at most 20 paths of a definition', async (t) => {
  const { places } = await append(t, ...range(1, 30).map((id) => ({ [id]: new Set() })));
  assert.equal(places.length, 20);
});
