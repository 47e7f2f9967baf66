/** How many messages a worker requests and keeps, as tables. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type FetchPlan,
  hasWaitedTooLong,
  isTooLateToStart,
  PrefetchPolicy,
  type WorkerState,
} from '../../../../../src/lib/sdk/client/consume/prefetch-policy.ts';
import type { Delivery } from '../../../../../src/lib/sdk/client/consume/types.ts';

const LIMITS = { ackTimeoutMs: 30_000, maxAttempts: 5, maxInFlight: 1000 };
const IDLE: WorkerState = { running: 0, queued: 0, isPaced: false, knowsMaxAfterWait: false };
const KINDS = {
  ordinary: { attempt: 4 },
  timedOut: { attempt: 2, timedOut: true },
  last: { attempt: 5 },
  both: { attempt: 5, timedOut: true },
};

type Kind = keyof typeof KINDS;
type Step = (policy: PrefetchPolicy) => unknown;
type Given = Partial<WorkerState & typeof LIMITS & { concurrency: number; now: number }>;

const pull = (max: number) => ({ max, waits: false });
const poll = (max: number) => ({ max, waits: true });

function handled(ms: number): Step {
  return (policy) => policy.noteHandled(ms);
}

function fetched(plan: FetchPlan, count: number, ms = 1): Step {
  return (policy) => policy.noteFetched(plan, count, ms);
}

/** The messages arrive at the time 1000, with seqs from 1. */
function received(kinds: Kind[], running: Kind[] = []) {
  const messages = kinds.map((kind, index) => ({ ...KINDS[kind], seq: index + 1 }) as Delivery);
  const slots = new Set(running.map((kind) => ({ isCritical: kind !== 'ordinary' })));
  return (policy: PrefetchPolicy) => policy.admit({ messages, receivedAt: 1000 }, slots, LIMITS);
}

describe('the next fetch of a worker with 2 slots', () => {
  /** The prefetch target is then 20. */
  const fast = handled(10);
  const critical = received(['last']);
  const alone = received(['both']);
  const released = received(['both'], ['ordinary']);
  const idle: Step = (policy) => policy.planFetch(IDLE, LIMITS, 1000);
  const stream = { knowsMaxAfterWait: true };
  // biome-ignore format: a table
  const cases: [name: string, history: Step[], given: Given, plan: FetchPlan | null][] = [
    ['fills only the free slots at first', [], { running: 1 }, pull(1)],
    ['is not due while all slots run their first handlers', [], { running: 2 }, null],
    ['prefetches the work of 100 ms', [fast], {}, pull(22)],
    ['prefetches nothing for slow handlers', [handled(201)], {}, pull(2)],
    ['gives the newest handler a weight of 1/8', [fast, handled(90)], {}, pull(12)],
    ['takes at most a quarter of maxInFlight', [handled(0)], {}, pull(250)],
    ['fills the free slots beyond that quarter', [fast], { maxInFlight: 4 }, pull(2)],
    ['takes at most 10,000 messages', [], { concurrency: 20_000 }, pull(10_000)],
    ['refills a half-empty queue', [fast], { running: 2, queued: 10 }, pull(10)],
    ['is not due for a fuller queue', [fast], { running: 2, queued: 11 }, null],
    ['is a long poll for the free slots after an empty fetch', [fast, fetched(pull(2), 0)], {}, poll(2)],
    ['is a long poll after a partial fetch', [fetched(pull(2), 1)], {}, poll(2)],
    ['prefetches after a partial fetch if handlers are fast', [fast, fetched(pull(2), 1)], {}, pull(22)],
    ['prefetches after a long poll of 100 ms', [fast, fetched(poll(2), 2, 100)], {}, pull(22)],
    ['prefetches nothing after a longer poll', [fast, fetched(poll(2), 2, 101)], {}, pull(2)],
    ['prefetches after a slow fetch that was no long poll', [fast, fetched(pull(2), 2, 101)], {}, pull(22)],
    ['either prefetches or waits on a stream', [fast], stream, { ...poll(22), maxAfterWait: 2 }],
    ['does not wait on a stream without a free slot', [fast], { ...stream, running: 2 }, pull(20)],
    ['is a long poll for the free slots under a rate limit', [fast], { isPaced: true }, poll(2)],
    ['prefetches nothing with maxAttempts 1', [fast], { maxAttempts: 1 }, pull(2)],
    ['prefetches nothing after a critical message', [fast, critical], {}, pull(2)],
    ['prefetches nothing until another message arrives', [fast, critical, received([])], {}, pull(2)],
    ['prefetches again after an ordinary message', [fast, critical, received(['ordinary'])], {}, pull(22)],
    ['prefetches nothing while a critical message runs', [fast, critical, received(['ordinary'], ['last'])], { running: 1 }, pull(1)],
    ['is not due while a message runs alone', [alone], { running: 1, now: 1e9 }, null],
    ['fills the slots again after that message', [alone, idle], { running: 1 }, pull(1)],
    ['waits for idle slots after releasing such a message', [released], { running: 1, now: 30_999 }, null],
    ['waits for them for only one ack timeout', [released], { running: 1, now: 31_000 }, pull(1)],
  ];
  for (const [name, history, { concurrency = 2, now = 1000, ...given }, plan] of cases)
    it(name, () => {
      const policy = new PrefetchPolicy(concurrency);
      for (const step of history) step(policy);
      assert.deepEqual(policy.planFetch({ ...IDLE, ...given }, { ...LIMITS, ...given }, now), plan);
    });
});

describe('a worker with 2 slots keeps', () => {
  // biome-ignore format: a table
  const cases: [name: string, fetched: Kind[], running: Kind[], seqs: number[] | 'all'][] = [
    ['all ordinary messages', ['ordinary', 'ordinary'], ['ordinary'], 'all'],
    ['only a message that has timed out', ['ordinary', 'timedOut'], [], [2]],
    ['only a last attempt', ['ordinary', 'last'], [], [2]],
    ['a critical message for each free slot', ['last', 'timedOut', 'last'], [], [1, 2]],
    ['no critical message without a free slot', ['last'], ['ordinary', 'ordinary'], []],
    ['a last attempt that has timed out, alone', ['both', 'last'], [], [1]],
    ['no such attempt while a handler runs', ['both'], ['ordinary'], []],
  ];
  for (const [name, kinds, running, seqs] of cases)
    it(name, () => {
      const kept = received(kinds, running)(new PrefetchPolicy(2));
      assert.deepEqual(kept === 'all' ? kept : [...kept].map(({ seq }) => seq), seqs);
    });
});

for (const [outcome, isOver, ackTimeoutMs, limitMs] of [
  ['released', hasWaitedTooLong, 30_000, 1000],
  ['released', hasWaitedTooLong, 300, 100],
  ['not started', isTooLateToStart, 300, 200],
] as const)
  it(`a queued message is ${outcome} after ${limitMs} ms of an ack timeout of ${ackTimeoutMs} ms`, () => {
    const limits = { ...LIMITS, ackTimeoutMs };
    assert.deepEqual([isOver(limitMs, limits), isOver(limitMs + 1, limits)], [false, true]);
  });
