/** Retries and duplicates in the master's `/health`, and what it reports while it recovers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { health, mustAppend, setFaults, untilHealth } from '../../harness/support/http/client.ts';
import {
  FAST,
  startCluster,
  startMaster,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe("a secondary in the master's /health", () => {
  it('keeps its failed deliveries and duplicates after the retries have succeeded', async (t) => {
    const { master, s2 } = await startCluster(t, { master: { LOG_LEVEL: 'debug' } });
    await mustAppend(master, { message: 'one', w: 3 });
    await setFaults(s2, { errorAfterApplyRate: 1 });
    await mustAppend(master, { message: 'two', w: 3 });
    const failuresLogged = () =>
      master.events('replication-failed').filter(({ secondary, seq }) => secondary === 's2' && seq);
    const [healthy, faulty] = await waitFor('the duplicate to be reported', async () => {
      const { secondaries } = await health(master);
      const { duplicates, failures, failedDeliveries } = secondaries[1];
      const isSettled = failures === 0 && failedDeliveries === failuresLogged().length;
      return duplicates >= 1 && isSettled && secondaries;
    });
    const { reason, retryInMs, seq } = failuresLogged().at(-1) ?? assert.fail();
    assert.equal(seq, 2);
    assert.deepEqual(faulty.lastFailure, { error: reason, from: 2, to: 2, backoffMs: retryInMs });
    assert.equal(healthy.duplicates, undefined);
  });

  it('has its own length while the master recovers, and null times if never seen', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 3 });
    await Promise.all([s2.stop('SIGKILL'), master.stop('SIGKILL')]);
    const restarted = await startMaster(t, [s1.port, s2.port], FAST);
    const { status, secondaries } = await waitFor('the poll of s1', async () => {
      const body = await health(restarted);
      return body.secondaries[0].status === 'Healthy' && body;
    });
    assert.equal(status, 'recovering');
    assert.deepEqual([secondaries[0].length, secondaries[0].lag], [3, 0]);
    assert.equal(secondaries[1].lastSeenMsAgo, null);
  });

  it('keeps its last length after the master is fenced', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    await mustAppend(master, { messages: ['a', 'b'], w: 3 });
    await startRecovered(t, [s1.port, s2.port], FAST);
    await untilHealth(master, { status: 'read-only' });
    const { secondaries } = await health(master);
    assert.deepEqual([secondaries[0].length, secondaries[1].length], [2, 2]);
  });
});
