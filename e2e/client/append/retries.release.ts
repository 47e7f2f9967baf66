/** How appends retry and wait during an outage, and at a master that has no room for another waiter. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Fault, startLossyProxy } from '../../../harness/sdk/client/lossy-proxy.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { append, health, messages, setFaults } from '../../../harness/support/http/client.ts';
import {
  startCluster,
  startDegraded,
  startRecovered,
} from '../../../harness/support/nodes/local.ts';
import { type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient, type Retry } from '../../../src/client.ts';

it('a time limit in onRetry rejects only the appends that have reached it', async (t) => {
  const master = await startRecovered(t, []);
  let fault: Fault = 'reset';
  const proxy = await startLossyProxy(t, { target: () => master.url, fault: () => fault });
  const startMs = Math.ceil(performance.now());
  let nowMs = 0;
  t.mock.method(performance, 'now', () => startMs + nowMs);
  let retries = 0;
  const onRetry = ({ failingMs, error }: Retry) => {
    retries += 1;
    if (failingMs > 4000) throw error;
  };
  const client = clientOf([proxy], { onRetry, backoffMaxMs: 5 });
  const calls = [];
  for (const second of [0, 1, 2, 3, 4, 5, 6]) {
    nowMs = 1000 * second;
    calls.push(client.append(`${second}`).catch(() => `${second} failed at ${nowMs / 1000}`));
    const before = retries;
    await waitFor('two backoffs', () => retries >= before + 3);
  }
  fault = null;
  const failures = (await Promise.all(calls)).filter((outcome) => typeof outcome === 'string');
  assert.deepEqual(failures, ['0 failed at 5', '1 failed at 6']);
  assert.deepEqual(await messages(master), ['2', '3', '4', '5', '6']);
});

it('an append with waitMs is acknowledged after a restart of the master that lasts longer', async (t) => {
  const { master, s1, s2 } = await startCluster(t);
  await master.stop();
  const nodes = [master.url, s1.url, s2.url];
  let hasRetried = false;
  const onRetry = () => {
    hasRetried = true;
  };
  const client = new ReplicatedLogClient({ nodes, onRetry, backoffMaxMs: 50 });
  const options = { w: 3, waitMs: DEADLINE_MS };
  // The calls were made long ago.
  const calledAt = performance.now() - 2 * DEADLINE_MS;
  const clock = t.mock.method(performance, 'now', () => calledAt);
  const calls = [client.append('a', options), client.append(['b', 'c'], options)];
  clock.mock.restore();
  await waitFor('a retry', () => hasRetried);
  const ports = [s1, s2].map(({ url }) => Number(new URL(url).port));
  for (const node of [s1, s2]) await setFaults(node, { delayMs: 200 });
  await startRecovered(t, ports, { PORT: new URL(master.url).port });
  for (const { status, isDuplicate } of await Promise.all(calls))
    assert.deepEqual([status, isDuplicate], ['acknowledged', false]);
  assert.deepEqual(await messages(s2), ['a', 'b', 'c']);
});

describe('a w=1 append completes in call order behind a w=3 append that is rejected as overloaded', () => {
  /** Fills the master's only place for a waiter, and runs the program. `heal` lets w=3 be met. */
  async function check(master: { url: string }, entry: { url: string }, heal: () => unknown) {
    const waiter = append(master, { message: 'waiter', w: 3 });
    await waitFor('a waiter', async () => (await health(master)).waiting === 1);
    let isRejected = false;
    const onRetry = ({ error }: Retry) => {
      isRejected ||= 'problem' in error && error.problem === 'overloaded';
    };
    const client = clientOf([entry], { onRetry, signal: AbortSignal.timeout(DEADLINE_MS) });
    const blocked = [client.append('a', { w: 3 })];
    await waitFor('the rejection', () => isRejected);
    assert.equal((await client.append('b', { w: 1 })).status, 'acknowledged');
    blocked.push(client.append(['c', 'd'], { w: 3 }));
    assert.equal((await client.append('e', { w: 1 })).status, 'acknowledged');
    assert.equal((await client.append('f', { w: 2 })).status, 'acknowledged');
    await heal();
    for (const { status, acked } of await Promise.all(blocked))
      assert.deepEqual([status, acked.length], ['acknowledged', 3]);
    await waiter;
    assert.deepEqual(await messages(master), ['waiter', ...'abcdef']);
  }

  it('at a fixed master', async (t) => {
    const { master, startSecond } = await startDegraded(t, { MAX_WAITING: 1 });
    await check(master, master, startSecond);
  });

  it('through a member that forwards', async (t) => {
    const members = await processes.startMembers(t, 3, { MAX_WAITING: 1 });
    const master = await members.waitUntilHealthy();
    const [entry, last] = members.others(master) as [Member, Member];
    await setFaults(last, { errorRate: 1 });
    await check(master, entry, () => setFaults(last, { errorRate: 0 }));
  });
});
