/** How the `features` scenario verifies its results, and fills its table. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { Arrivals } from '../../bench/features/arrivals.ts';
import { verifyDistinct } from '../../bench/features/messages.ts';
import { runCallers } from '../../bench/features/slices.ts';
import { COLUMNS, createRow } from '../../bench/features/table.ts';

const READ = { name: 'read', through: 'etcd' };

test("a slice counts each caller's first call, but omits its time", async () => {
  const started = new Set<number>();
  const call = async (caller: number) => (started.size < started.add(caller).size ? 1000 : 2);
  const result = await runCallers(call, { callers: 3, leadInMs: 0, ms: Infinity, callsMax: 10 });
  assert.deepEqual(result, { calls: 13, meanMs: 2 });
});

test('a slice omits the time of the requests before a client opens its stream', async () => {
  let calls = 0;
  const call = async () => (++calls <= 12 ? 1000 : 2);
  const slice = { callers: 1, leadInMs: Infinity, ms: Infinity, callsMax: 10 };
  assert.deepEqual(await runCallers(call, slice), { calls: 26, meanMs: 2 });
});

test('a message that does not arrive fails its call', async () => {
  await assert.rejects(
    new Arrivals(1).time(async () => 0),
    /has not arrived within 1 ms/,
  );
});

test('a message that arrives twice fails the verification', async () => {
  const arrivals = new Arrivals();
  let sent = '';
  await arrivals.time(async (message) => {
    sent = message;
    arrivals.record(message);
    return 0;
  });
  arrivals.verify();
  arrivals.record(sent);
  assert.throws(() => arrivals.verify(), /a repeated or unknown message/);
});

for (const [fault, messages] of [
  ['a lost append', ['a']],
  ['a duplicate', ['a', 'b', 'b']],
  ['a duplicate in place of a lost append', ['a', 'a']],
] as const) {
  test(`${fault} fails the verification`, () => {
    assert.throws(() => verifyDistinct(messages, 2), /expected 2 messages/);
  });
}

test('a ratio compares three members with one node in the same repetition, on both logs', () => {
  const row = createRow(READ, [
    { callers: 1, members: 1, isLarge: false, samplesMs: [1, 3] },
    { callers: 1, members: 3, isLarge: false, samplesMs: [2, 6] },
    { callers: 1, members: 1, isLarge: true, samplesMs: [5, 5] },
    { callers: 1, members: 3, isLarge: true, samplesMs: [20, 20] },
  ]);
  assert.deepEqual(row.slice(2, 7), [2, 4, 5, 20, { median: 3, low: 2, high: 4 }]);
});

test('a row without one node has no ratio, and leaves the other cells empty', () => {
  const row = createRow(READ, [{ callers: 64, members: 3, isLarge: false, samplesMs: [7] }]);
  const filled = COLUMNS.map((column, i) => [column, row[i]]).filter(([, cell]) => cell !== null);
  assert.deepEqual(filled.slice(2), [['64×: 3 members', 7]]);
});
