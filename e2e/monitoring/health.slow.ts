import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  messages,
  mustAppend,
} from '../../harness/support/http/client.ts';
import { FakeSecondary } from '../../harness/support/http/fake-secondary.ts';
import {
  FAST,
  startCluster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Waits until the master reports these statuses for its secondaries. */
const untilStatuses = (master: HasUrl, statuses: string) =>
  waitFor(statuses, async () => {
    const { secondaries } = await health(master);
    return secondaries.map(({ status }: { status: string }) => status).join() === statuses;
  });

describe('heartbeats and quorum, on real processes', () => {
  it('goes Healthy, Suspected, Unhealthy, Healthy; is read-only without a quorum, and serves reads', async (t) => {
    const { master, s1, s2 } = await startCluster(t, {
      master: { UNHEALTHY_AFTER_MISSES: 2 },
    });
    await mustAppend(master, { message: 'a' });
    const known = await health(master);
    assert.deepEqual(known.quorum, { required: 2, available: 3, nodes: 3 });
    assert.equal(known.secondaries[0].lag, 0);
    assert(known.secondaries[0].lastSeenMsAgo >= 0);
    const { port } = s2;
    await s2.stop();
    await untilStatuses(master, 'Healthy,Unhealthy');
    assert.equal((await health(master)).status, 'degraded');
    assert.equal((await append(master, { message: 'b', w: 2 })).status, 201);
    s1.pause();
    await waitFor(
      'the master to be read-only',
      async () => (await health(master)).status === 'read-only',
    );
    const rejected = await append(master, { message: 'refused', w: 1 });
    assert.equal(rejected.status, 503);
    assert.deepEqual(rejected.body.missing, ['s1', 's2']);
    assert.deepEqual(await messages(master), ['a', 'b']);
    s1.resume();
    const again = await startSecondary(t, { NODE_ID: 's2', PORT: port });
    await untilStatuses(master, 'Healthy,Healthy');
    assert.equal((await append(master, { message: 'c' })).body.seq, 3);
    assert.deepEqual(await messages(again), ['a', 'b', 'c']);
    const transitions = master
      .events('secondary-status')
      .filter(({ secondary }) => secondary === 's2')
      .map(({ to }) => to);
    assert.deepEqual(transitions, ['Healthy', 'Suspected', 'Unhealthy', 'Healthy']);
  });

  it('does not suspect its peers after its own pause', async (t) => {
    // Long enough for a busy machine, so that every miss is due to the pause.
    const { master } = await processes.startCluster(t, { master: { HEARTBEAT_TIMEOUT_MS: 2000 } });
    const begin = performance.now();
    master.pause();
    await waitFor(
      'a pause longer than the heartbeat timeout',
      () => performance.now() - begin > 3000,
    );
    master.resume();
    for (let i = 0; i < 20; i += 1) await mustAppend(master, { message: `m${i}` });
    await waitFor('heartbeat responses from both secondaries', async () => {
      const { secondaries } = await health(master);
      return secondaries.every(
        (secondary: { lastSeenMsAgo: number }) => secondary.lastSeenMsAgo < 1000,
      );
    });
    const transitions = master.events('secondary-status').map(({ to }) => to);
    assert.deepEqual(transitions, ['Healthy', 'Healthy']);
  });

  it('does not speed up heartbeats to a node whose incarnation keeps changing', async (t) => {
    let incarnations = 0;
    const fake = new FakeSecondary({
      heartbeat: (res) => {
        incarnations += 1;
        fake.bootId = `incarnation-${incarnations}`;
        res.end(JSON.stringify(fake.heartbeatResponse()));
      },
      frame: (_, res) => res.writeHead(500).end(),
    });
    await fake.listen(t);
    const environment = { ...FAST, QUORUM_APPEND: false, BACKOFF_MAX_MS: 200 };
    const master = await startRecovered(t, [fake.port], environment);
    await mustAppend(master, { message: 'm', w: 1 });
    const begin = performance.now();
    const heartbeatsBefore = fake.heartbeats;
    const failures = async () => (await health(master)).secondaries[0].failures;
    await waitFor('eight consecutive failures', async () => (await failures()) >= 8);
    const intervals = (performance.now() - begin) / FAST.HEARTBEAT_INTERVAL_MS;
    // One heartbeat per interval, plus one after the first of the consecutive failures.
    assert(
      fake.heartbeats - heartbeatsBefore <= intervals + 3,
      `${fake.heartbeats - heartbeatsBefore} heartbeats`,
    );
  });

  it('is fenced by a stale-epoch response that has no epoch', async (t) => {
    const problem = '{"type":"/problems/stale-epoch","detail":"a newer one"}';
    const fake = new FakeSecondary({ frame: (_, res) => res.writeHead(409).end(problem) });
    const master = await startRecovered(t, [(await fake.listen(t)).port], FAST);
    await assertStatus('503 fenced', append(master, { message: 'a', w: 2 }));
    assert.deepEqual((await health(master)).fenced, { byEpoch: null });
  });
});
