/** The parts of a read model that need no database. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import pg from 'pg';
import { type Entry, ReplicatedLogClient } from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';
import { CancelScope } from '../../../../../src/lib/sdk/client/cancel-scope.ts';
import { collectBatches } from '../../../../../src/lib/sdk/postgres/read-model/batches.ts';
import { SharedCall } from '../../../../../src/lib/sdk/postgres/read-model/shared-call.ts';
import { type Driver, ReadModel } from '../../../../../src/postgres.ts';

const pool = { query: () => assert.fail('no statement is expected') };
const log = new ReplicatedLogClient({ nodes: ['8080'], signal: AbortSignal.abort() });
const events = new EventLog(log, { counted: event<{ n: number }>() });
const valid = { name: 'a', tags: ['a'] };
const open = (options: object = {}) => new ReadModel(pool, log, { ...valid, ...options });
const projectBatches = (options: object) => open().projectBatches(events, options, async () => {});
const project = (db: Driver, options = {}) =>
  new ReadModel(db, log, valid).project(events, options, () => {});

for (const [name, call, message] of [
  ['a pool without query', () => new ReadModel({} as never, log, valid), /pool must/],
  ['an EventLog as the log', () => new ReadModel(pool, events as never, valid), /log must/],
  ['an empty name', () => open({ name: '' }), /name must/],
  ['no tags', () => open({ tags: undefined }), /tags must/],
  ['the option types', () => open({ types: ['a'] }), /no option 'types'/],
  ['from 0', () => open({ from: 0 }), /from must/],
  ['an invalid table', () => open({ table: 'a.b.c' }), /table must/],
  [
    'a client as the events',
    () => open().projectBatches(log as never, {}, async () => {}),
    /events must/,
  ],
  ['no handler', () => open().projectBatches(events, {}, undefined as never), /last argument/],
  ['another kind of pool for project', () => project(pool), /pass a pg.Pool.*wrap tx/],
  ['a single client for project', () => project(new pg.Client()), /needs a Pool of pg/],
  [
    'an unknown option of project',
    () => project(new pg.Pool(), { batch: 1 }),
    /project.* no option/,
  ],
  ['max 0', () => projectBatches({ max: 0 }), /max must/],
  ['no time limit', () => projectBatches({ handlerTimeoutMs: Infinity }), /handlerTimeoutMs must/],
  ['a logger as onError', () => projectBatches({ onError: console }), /onError must/],
  [
    'a controller as the signal',
    () => projectBatches({ signal: new AbortController() }),
    /signal must/,
  ],
  ['an unknown option of caughtUp', () => open().caughtUp({ timeoutMs: 1 } as never), /no option/],
  [
    'a signal as the options',
    () => open().caughtUp(AbortSignal.abort() as never),
    /must be an object/,
  ],
  ['a string for decode', () => events.decode('{}' as never), /takes an entry/],
] as const)
  test(`rejects ${name}`, () => assert.rejects(async () => call(), message));

const signal = AbortSignal.abort();
test('project accepts a query_timeout below handlerTimeoutMs', () =>
  assert.doesNotReject(project(new pg.Pool({ query_timeout: 5000 }), { signal })));

test('decode returns a copy of the entry with its event', async () => {
  const entry = Object.freeze({ seq: 1, message: '{"type":"counted","n":2}' });
  assert.deepEqual(await events.decode(entry), { ...entry, event: { type: 'counted', n: 2 } });
});

async function divide(entries: Entry[]) {
  async function* read() {
    yield { entries, end: `${entries.length}`, start: 1 };
  }
  const splits: number[] = [];
  const ends = [];
  for await (const { end } of collectBatches(read(), 100, (seq) => splits.push(seq)))
    ends.push(end.seq);
  return { ends, splits };
}

test('splits the entries of one time only above 50,000, and reports it', async () => {
  const entries = Array.from({ length: 50_001 }, (_, at) => ({
    seq: at + 1,
    message: '',
    time: 'a',
  }));
  assert.deepEqual(await divide(entries), { ends: [50_000, 50_001], splits: [50_000] });
});

test('ends a batch of large messages early, between two times', async () => {
  const message = 'x'.repeat(16_000_000);
  const entries = ['a', 'a', 'b'].map((time, at) => ({ seq: at + 1, message, time }));
  assert.deepEqual(await divide(entries), { ends: [2, 3], splits: [] });
});

test('a shared call gives no caller the result of a run that began before it', async () => {
  let runs = 0;
  const shared = new SharedCall(async () => ++runs);
  assert.deepEqual(await Promise.all([shared.join(), shared.join(), shared.join()]), [1, 2, 2]);
});

test('a shared call cancels its run when the last caller leaves', async () => {
  let runs = 0;
  const shared = new SharedCall(async (scope) =>
    ++runs === 1 ? scope.within(new Promise(() => {})) : runs,
  );
  const caller = new CancelScope([]);
  const first = shared.join(caller);
  caller.close();
  await assert.rejects(first);
  assert.equal(await shared.join(), 2);
});

test('a shared call throws the end of a static render only in that render', async () => {
  const render = new AsyncLocalStorage<boolean>();
  const end = Object.assign(new Error('not static'), { digest: 'DYNAMIC_SERVER_USAGE' });
  const shared = new SharedCall(async () => (render.getStore() ? Promise.reject(end) : 'result'));
  const inRender = render.run(true, () => shared.join().catch((error) => error));
  assert.deepEqual(await Promise.all([inRender, shared.join()]), [end, 'result']);
});
