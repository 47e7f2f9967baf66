/** The `/health` event stream and the master's fault forwarding, as the web UI uses them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  assertStatus,
  type HasUrl,
  mustAppend,
  put,
  request,
} from '../../harness/support/http/client.ts';
import { type EventReader, watch } from '../../harness/support/http/events.ts';
import {
  FAST,
  startCluster,
  startMaster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests inspect bodies of any shape
const snapshots = (reader: EventReader): any[] => reader.events.map(({ data }) => JSON.parse(data));

describe('GET /health as events', () => {
  it('sends the current state immediately, and then every change', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    const watched = await watch(t, `${master.url}/health`).until(1);
    const last = () => snapshots(watched).at(-1);
    await waitFor('status ok', () => last().status === 'ok');
    await mustAppend(master, { message: 'a' });
    await waitFor('the append', () => last().length === 1 && last().secondaries[1].length === 1);
    assert.deepEqual([last().secondaries[0].sent, last().secondaries[0].held], [1, 0]);
    await s2.stop('SIGKILL');
    await waitFor('status degraded', () => last().status === 'degraded');
    await waitFor('s2 to be Unhealthy', () => last().secondaries[1].status === 'Unhealthy');
    const own = await watch(t, `${s1.url}/health`).until(1);
    assert.equal(snapshots(own)[0].length, 1);
  });

  it('reports a late heartbeat before the status changes', async (t) => {
    const misses = { SUSPECTED_AFTER_MISSES: 1000, UNHEALTHY_AFTER_MISSES: 1000 };
    const own = { HEARTBEAT_TIMEOUT_MS: 200, ...misses };
    const { master, s1 } = await startCluster(t, { count: 1, master: own });
    const watched = await watch(t, `${master.url}/health`).until(1);
    const last = () => snapshots(watched).at(-1).secondaries[0];
    s1.pause();
    await waitFor('the heartbeat to be late', () => last().lastSeenMsAgo > 700);
    assert.equal(last().status, 'Healthy');
  });
});

describe('/secondaries/{id}/faults on the master', () => {
  const NONE = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

  it('forwards the request to the secondary and returns its response', async (t) => {
    const { master, s1, s2 } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const url = `${master.url}/secondaries/s2/faults`;
    assert.deepEqual((await request(url)).body, NONE);
    const direct = async (node: HasUrl) => (await request(`${node.url}/faults`)).body;
    const set = { ...NONE, delayMs: 70, errorRate: 0.25 };
    // `reorder` is included only while it is on.
    const steps = [
      [{}, NONE],
      [{ reorder: true }, { ...NONE, reorder: true }],
      [
        { delayMs: 70, errorRate: 0.25 },
        { ...set, reorder: true },
      ],
      [{ reorder: false }, set],
    ] as const;
    for (const [changes, faults] of steps) {
      const { status, body } = await put(url, changes);
      assert.deepEqual([status, body, await direct(s2)], [200, faults, faults]);
    }
    assert.deepEqual(await direct(s1), NONE);
    for (const at of [url, `${s1.url}/faults`])
      await assertStatus('400 bad-request', put(at, { speed: 1 }));
    const wrong = await assertStatus(
      '404 not-found',
      request(`${master.url}/secondaries/s3/faults`),
    );
    assert.match(wrong.detail, /s1, s2/);
    assert.equal((await request(`${master.url}/secondaries/%E0/faults`)).status, 404);
    const posted = await request(url, { method: 'POST', body: '{}' });
    assert.deepEqual([posted.status, posted.headers.get('allow')], [405, 'GET, HEAD, PUT']);
  });

  it('returns 404 if the secondary has no fault injection, and 503 if it is down', async (t) => {
    const plain = await startSecondary(t, { NODE_ID: 's1' });
    const master = await startRecovered(t, [plain.port, await freePort()], {
      ...FAST,
      FAULT_INJECTION: true,
    });
    const none = await assertStatus(
      '404 not-found',
      request(`${master.url}/secondaries/s1/faults`),
    );
    assert.match(none.detail, /FAULT_INJECTION=true/);
    await assertStatus('503 no-answer', put(`${master.url}/secondaries/s2/faults`, { delayMs: 1 }));
  });

  it('requires API_TOKEN and forwards it', async (t) => {
    const secret = { API_TOKEN: 'sesame', FAULT_INJECTION: true };
    const s = await startSecondary(t, secret);
    const master = await startMaster(t, [s.port], { ...FAST, ...secret });
    const url = `${master.url}/secondaries/s1/faults`;
    assert.equal((await request(url)).status, 401);
    const headers = { authorization: 'Bearer sesame' };
    assert.deepEqual((await request(url, { headers })).body, NONE);
  });
});
