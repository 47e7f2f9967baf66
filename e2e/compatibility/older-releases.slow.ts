/** Public behaviour of older releases that the newest release's own tests do not check. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  post,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../harness/support/http/raw.ts';
import {
  FAST,
  type Member,
  startCluster,
  startDegraded,
  startMembers,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('a second signal ends a graceful shutdown with exit code 1', async (t) => {
  const { master } = await processes.startDegraded(t);
  openRaw(t, master).send(rawAppend({ message: 'waits', w: 3 }));
  await untilHealth(master, { waiting: 1 });
  master.signal('SIGTERM');
  await waitFor('the shutdown to begin', () => master.events('stopping').length === 1);
  assert.equal(await master.stop('SIGTERM'), 1);
});

it('at MAX_WAITING, only an append that would wait gets 503, and is not stored', async (t) => {
  const { master } = await startDegraded(t, { MAX_WAITING: 1 });
  openRaw(t, master).send(rawAppend({ message: 'waits', w: 3 }));
  await untilHealth(master, { waiting: 1 });
  await assertStatus('503 overloaded', append(master, { message: 'rejected', w: 2 }));
  await mustAppend(master, { message: 'accepted', w: 1 });
  assert.deepEqual(await messages(master), ['waits', 'accepted']);
});

it('with QUORUM_APPEND=false, a master without a quorum is degraded, but ready', async (t) => {
  const master = await startRecovered(t, [await freePort()], { ...FAST, QUORUM_APPEND: false });
  await mustAppend(master, { message: 'a', w: 1 });
  assert.equal((await health(master)).status, 'degraded');
  assert.equal((await request(`${master.url}/readyz`)).status, 200);
});

it('GET /metrics returns 401 without API_TOKEN', async (t) => {
  const { url } = await startSecondary(t, { API_TOKEN: 'sesame' });
  assert.equal((await request(`${url}/metrics`)).status, 401);
  const headers = { authorization: 'Bearer sesame' };
  assert.equal((await request(`${url}/metrics`, { headers })).status, 200);
});

it('DELETE /messages returns 400 without a valid seq, and 405 at a secondary', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 1 });
  for (const [{ url }, query, expected] of [
    [master, '', 400],
    [master, '?before=0', 400],
    [master, '?before=x', 400],
    [master, '?after=3', 400],
    [s1, '?before=2', 405],
  ] as const) {
    const { status } = await request(`${url}/messages${query}`, { method: 'DELETE' });
    assert.equal(status, expected, query);
  }
});

it('POST /handover at a secondary returns 421, and names the master', async (t) => {
  const members = await startMembers(t);
  const master = await members.waitUntilHealthy();
  const [other] = members.others(master) as [Member];
  const problem = await assertStatus('421 not-master', post(`${other.url}/handover`, {}));
  assert.equal(problem.master.id, master.id);
});

for (const [setting, error] of [
  ['delayMs', RangeError],
  ['maxAttempts', RangeError],
  ['maxPerMinute', TypeError],
  ['maxPerKeyPerMinute', TypeError],
] as const) {
  it(`createConsumer rejects with a ${error.name} if ${setting} is not finite`, async (t) => {
    const client = clientOf([await startRecovered(t, [])]);
    for (const value of [Number.NaN, Number.POSITIVE_INFINITY])
      await assert.rejects(client.createConsumer('jobs', { [setting]: value }), error);
  });
}
