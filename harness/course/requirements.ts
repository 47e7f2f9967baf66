/** The course's requirements, checked in the same way on every implementation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NEVER_MS } from '../support/time.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { type Cluster, type Implementation, startCluster } from './cluster.ts';

const NODES = ['master', 's1', 's2'];
const MIB = 1024 * 1024;

/** The node, the route, the body, and the status of the response. */
const INVALID_REQUESTS: readonly [string, string, string | null, number][] = [
  ['master', 'POST /messages', '{"message":', 400],
  ['master', 'POST /messages', 'null', 400],
  ['master', 'POST /messages', '{}', 400],
  ['master', 'POST /messages', '{"message":1}', 400],
  ['master', 'POST /messages', '{"message":"a","W":1}', 400],
  ['master', 'POST /messages', '{"message":"a","w":0}', 400],
  ['master', 'POST /messages', '{"message":"a","w":1.5}', 400],
  ['master', 'POST /messages', '{"message":"a","w":"1"}', 400],
  ['master', 'POST /messages', '{"message":"a","w":4}', 400],
  ['master', 'POST /messages', JSON.stringify({ message: 'a'.repeat(MIB + 1) }), 413],
  ['master', 'GET /logs', null, 404],
  ['s1', 'POST /messages', '{"message":"a"}', 405],
  ['s1', 'PUT /faults', '{"delay":1}', 400],
  ['s1', 'PUT /faults', '{"delayMs":-1}', 400],
  ['s1', 'PUT /faults', '{"errorRate":2}', 400],
  ['s1', 'PUT /faults', '{"reorder":1}', 400],
];

const createMessages = (count: number) => Array.from({ length: count }, (_, at) => `Msg${at + 1}`);

async function assertLists(cluster: Cluster, ids: string[], messages: string[]): Promise<void> {
  for (const id of ids) assert.deepEqual(await cluster.list(id), messages, id);
}

export function describeRequirements(implementation: Implementation): void {
  describe(implementation.name, { concurrency: 2, timeout: 10 * DEADLINE_MS }, () => {
    it('passes the self-check, and logs each append', async (t) => {
      const cluster = await startCluster(t, implementation, { without: 's2' });
      assert.equal((await cluster.append('Msg1', 1)).seq, 1);
      const { seq, w, acked, pending } = await cluster.append('Msg2', 2);
      assert.deepEqual([seq, w, acked, pending], [2, 2, ['master', 's1'], ['s2']]);
      const third = await cluster.startAppend('Msg3', 3);
      assert.equal((await cluster.append('Msg4', 1)).seq, 4);
      await cluster.untilLists('s1', createMessages(4));
      assert(!third.hasEnded);

      await cluster.start('s2');
      assert.deepEqual((await third.response).acked, NODES);
      for (const id of NODES) await cluster.untilLists(id, createMessages(4));
      const appends = () => cluster.process('master').events('append');
      await waitFor('four appends in the log', () => appends().length === 4);
      assert.deepEqual(
        appends().map((line) => line.w),
        [1, 2, 3, 1],
      );
    });

    for (const secondaries of [[], ['s1', 's2', 's3']]) {
      it(`replicates to all of ${secondaries.length} secondaries by default`, async (t) => {
        const cluster = await startCluster(t, implementation, { secondaries });
        assert.equal((await cluster.append('Msg1')).w, secondaries.length + 1);
        await assertLists(cluster, ['master', ...secondaries], ['Msg1']);
      });
    }

    it('blocks only the appends that need a delayed secondary, which lags until then', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.setFaults('s2', { delayMs: NEVER_MS });
      const first = await cluster.startAppend('Msg1');
      assert.deepEqual((await cluster.append('Msg2', 2)).pending, ['s2']);
      await assertLists(cluster, ['master', 's1'], ['Msg1', 'Msg2']);
      await assertLists(cluster, ['s2'], []);
      assert(!first.hasEnded);

      await cluster.setFaults('s2', { delayMs: 0 });
      await first.response;
      await cluster.untilLists('s2', ['Msg1', 'Msg2']);
    });

    it('retries after errors, with a backoff that grows up to its limit', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.append('Msg1');
      await cluster.setFaults('s2', { errorRate: 1 });
      const second = await cluster.startAppend('Msg2');
      const retries = () => cluster.process('master').events('replication-failed');
      // The waits are random. Only a backoff that has doubled four times can exceed 40 ms.
      await waitFor('a long wait after 8 failures', () =>
        retries().some(
          ({ failures, retryInMs }) => Number(failures) >= 8 && Number(retryInMs) > 40,
        ),
      );
      for (const { failures, retryInMs } of retries())
        assert(Number(retryInMs) <= Math.min(80, 5 * 2 ** (Number(failures) - 1)));
      assert(!second.hasEnded);

      await cluster.setFaults('s2', { errorRate: 0 });
      await second.response;
      await assertLists(cluster, NODES, ['Msg1', 'Msg2']);
    });

    it('times out an attempt, but not the append, and stores the retried message once', async (t) => {
      const settings = { REPLICATION_TIMEOUT_MS: 300 };
      const cluster = await startCluster(t, implementation, { settings });
      await cluster.setFaults('s2', { delayMs: NEVER_MS });
      const first = await cluster.startAppend('Msg1');
      await waitFor('two timeouts', () => {
        const failures = cluster.process('master').events('replication-failed');
        const reasons = failures
          .filter((line) => line.secondary === 's2')
          .map((line) => line.reason);
        return reasons.filter((reason) => /timeout|no ack/.test(`${reason}`)).length >= 2;
      });
      assert(!first.hasEnded);

      await cluster.setFaults('s2', { delayMs: 0 });
      await first.response;
      await cluster.append('Msg2');
      await assertLists(cluster, NODES, ['Msg1', 'Msg2']);
    });

    it('stores a message once if its ack is lost, and two equal messages twice', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.setFaults('s2', { errorAfterApplyRate: 1 });
      await cluster.append('same');
      await cluster.append('same');
      await cluster.setFaults('s2', { errorAfterApplyRate: 0 });
      await cluster.append('last');
      await assertLists(cluster, NODES, ['same', 'same', 'last']);
    });

    it('does not list a message before its predecessor', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.append('Msg1');
      await cluster.setFaults('s2', { delayMs: NEVER_MS, reorder: true });
      await cluster.append('Msg2', 2);
      const third = await cluster.startAppend('Msg3');
      await waitFor('s2 to hold a message back', async () => (await cluster.health('s2')).held);
      await assertLists(cluster, ['s2'], ['Msg1']);
      assert(!third.hasEnded);

      await cluster.setFaults('s2', { delayMs: 0, reorder: false });
      await third.response;
      await assertLists(cluster, NODES, createMessages(3));
    });

    it('stores concurrent appends once and in one order, despite random errors', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.setFaults('s1', { errorRate: 0.3 });
      await cluster.setFaults('s2', { errorRate: 0.3, errorAfterApplyRate: 0.3 });
      const ordered: string[] = [];
      const appends = createMessages(50).map(async (message, at) => {
        const { seq = 0 } = await cluster.append(message, 1 + (at % 3));
        ordered[seq - 1] = message;
      });
      await Promise.all(appends);
      assert.deepEqual(ordered.toSorted(), createMessages(50).toSorted());
      for (const id of NODES) await cluster.untilLists(id, ordered);
    });

    it('sends the whole log to a restarted secondary, without a new append', async (t) => {
      const cluster = await startCluster(t, implementation);
      for (const message of createMessages(40)) await cluster.append(message);
      await cluster.kill('s2');
      await cluster.start('s2');
      await cluster.untilLists('s2', createMessages(40));
    });

    it('reports Suspected after a missed heartbeat, and still accepts appends', async (t) => {
      const settings = { UNHEALTHY_AFTER_MISSES: 1_000_000 };
      const cluster = await startCluster(t, implementation, { settings });
      await cluster.append('Msg1');
      await cluster.kill('s1', 's2');
      await cluster.untilHealth('degraded', ['Suspected', 'Suspected']);
      await cluster.append('Msg2', 1);
    });

    it('is read-only, and returns 503 with the reason, while a majority is Unhealthy', async (t) => {
      const cluster = await startCluster(t, implementation);
      await cluster.append('Msg1');
      await cluster.kill('s2');
      await cluster.untilHealth('degraded', ['Healthy', 'Unhealthy']);
      await cluster.kill('s1');
      await cluster.untilHealth('read-only', ['Unhealthy', 'Unhealthy']);
      const { status, body } = await cluster.post('rejected', 1);
      assert.deepEqual([status, body.type], [503, '/problems/read-only']);
      assert.match(body.detail ?? '', /need 2 available nodes.*available: 1/);
      await assertLists(cluster, ['master'], ['Msg1']);

      await cluster.start('s1');
      await cluster.untilHealth('degraded', ['Healthy', 'Unhealthy']);
      await cluster.append('Msg2', 2);
      await assertLists(cluster, ['master', 's1'], ['Msg1', 'Msg2']);
    });

    it('rejects invalid requests with a reason, and replicates the largest message', async (t) => {
      const cluster = await startCluster(t, implementation);
      for (const [id, route, json, expected] of INVALID_REQUESTS) {
        const { status, body } = await cluster.request(id, route, json);
        assert.equal(status, expected, `${route} ${json?.slice(0, 40)}`);
        assert(body.detail);
      }
      assert.equal((await cluster.post('a', 1, { 'content-type': 'text/plain' })).status, 415);
      // JSON escapes each of these characters with six bytes.
      const largest = '\u0001'.repeat(MIB);
      assert.equal((await cluster.append(largest)).seq, 1);
      assert((await cluster.list('s2'))[0] === largest);
    });

    it('returns 404 for faults unless FAULT_INJECTION is set', async (t) => {
      const options = { secondaries: ['s1'], settings: { FAULT_INJECTION: '' } };
      const cluster = await startCluster(t, implementation, options);
      assert.equal((await cluster.request('s1', 'PUT /faults', '{"delayMs":1}')).status, 404);
    });
  });
}
