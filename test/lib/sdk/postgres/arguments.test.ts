/** The outbox rejects invalid arguments before any SQL, so that the caller's transaction stays usable. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ReplicatedLogClient } from '../../../../src/client.ts';
import { EventLog, event } from '../../../../src/events.ts';
import { Outbox } from '../../../../src/postgres.ts';

const db = { query: () => assert.fail('a statement was run') };
/** No test calls it. */
const log = new ReplicatedLogClient({ nodes: ['8080'] });
const outbox = new Outbox(db, log);

const create = (options: unknown) => async () => new Outbox(db, log, options as never);
const add = (content: unknown) => () => outbox.add(db, content as never);
const addWith = (options: unknown) => () => outbox.add(db, { message: 'a' }, options as never);
const relay = (options: unknown) => () => outbox.relay(options as never);

const CASES: readonly (readonly [string, () => Promise<unknown>, RegExp])[] = [
  ['a URL as the pool', async () => new Outbox('postgres://' as never, log), /^pool must/],
  [
    'an EventLog',
    async () => new Outbox(db, new EventLog(log, { a: event() }) as never),
    /^log must/,
  ],
  ['a misspelled option', create({ tables: 'a' }), /no option 'tables'/],
  ['a negative keepMs', create({ keepMs: -1 }), /^keepMs must/],
  ['a string as keepMs', create({ keepMs: '7d' }), /^keepMs must/],
  ['an empty schema', create({ table: '.a' }), /^table must/],
  ['a table with three parts', create({ table: 'a.b.c' }), /^table must/],
  ['a table of 64 bytes', create({ table: 'я'.repeat(32) }), /^table must/],
  ['a table with NUL', create({ table: 'a\0' }), /^table must/],
  ['a tx without query()', () => outbox.add({ query: {} } as never, { message: 'a' }), /^tx must/],
  ['a plain string', add('a'), /^the content must/],
  ['null', add(null), /^the content must/],
  ['a promise', add(Promise.resolve({ message: 'a' })), /awaited/],
  ['both message and messages', add({ message: 'a', messages: ['a'] }), /^the content must/],
  ['an option in the content', add({ message: 'a', runAt: new Date(0) }), /field 'runAt'/],
  ['an object as a message', add({ message: {} }), /must be a string; got object/],
  ['an empty batch', add({ messages: [] }), /^messages must/],
  ['a batch with a hole', add({ messages: new Array(1) }), /got undefined/],
  ['a batch of 10,001', add({ messages: new Array(10_001).fill('') }), /^messages must/],
  ['an invalid tag', add({ message: 'a', tags: ['a b'] }), /tag "a b"/],
  ['too few lists of tags', add({ messages: ['a', 'b'], tags: [['a']] }), /1 lists for 2/],
  ['a Date as the options', addWith(new Date(0)), /must be an object/],
  ['a delay', addWith({ delayMs: 1 }), /no option 'delayMs'/],
  ['a number as runAt', addWith({ runAt: 1 }), /^runAt must/],
  ['an invalid Date', addWith({ runAt: new Date(Number.NaN) }), /^runAt must/],
  ['an empty name', addWith({ name: '' }), /^name must/],
  ['a name of 256 characters', addWith({ name: 'a'.repeat(256) }), /^name must/],
  ['a number as the name to cancel', () => outbox.cancel(db, 17 as never), /^name must/],
  ['a controller as the signal', relay({ signal: new AbortController() }), /^signal must/],
  ['a string as onError', relay({ onError: 'log' }), /^onError must/],
];

describe('the outbox throws a TypeError for', () => {
  for (const [name, call, message] of CASES)
    test(name, () => assert.rejects(call, { name: 'TypeError', message }));
});

test('a relay whose signal has aborted resolves without a statement', async () => {
  assert.equal(await outbox.relay({ signal: AbortSignal.abort() }), undefined);
});
