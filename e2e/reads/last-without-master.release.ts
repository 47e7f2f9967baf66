/** `last=N` while the master is down or read-only: a complete node serves it, and a deposed master does not. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../harness/server/replication/secondary-server.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  mustAppend,
  request,
  untilHealth,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import { isClusterHealthy, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

const LOG = ['a', 'b', 'c'];

async function assertServesNewest(t: TestContext, node: HasUrl): Promise<void> {
  const tail = follow(t, node, '', '?last=2&limit=2');
  assert.deepEqual((await request(`${node.url}/messages?last=2`)).body, ['b', 'c']);
  assert.deepEqual((await tail.closed()).messages, ['b', 'c']);
}

describe('last=N with a fixed master', () => {
  it('is served by the master before and after it becomes read-only', async (t) => {
    const { master, secondaries } = await processes.startCluster(t);
    await append(master, { messages: LOG, w: 3 });
    await Promise.all(secondaries.map((node) => node.stop('SIGKILL')));
    await assertServesNewest(t, master);
    await untilHealth(master, { status: 'read-only' });
    await assertServesNewest(t, master);
  });

  it('is served by a secondary or a master that restarts alone from its disk', async (t) => {
    const [first, second] = [{ DATA_DIR: newDirectory(t) }, { DATA_DIR: newDirectory(t) }];
    const s1 = await processes.startSecondary(t, { NODE_ID: 's1', ...second });
    const s2 = await processes.startSecondary(t, { NODE_ID: 's2' });
    const ports = [s1.port, s2.port];
    const master = await processes.startMaster(t, ports, first);
    await waitFor('a complete cluster', () => isClusterHealthy(master));
    await append(master, { messages: LOG, w: 3 });
    await Promise.all([master, s1, s2].map((node) => node.stop('SIGKILL')));
    // On another port, where the master cannot find it.
    const secondary = await processes.startSecondary(t, { NODE_ID: 's1', ...second });
    const recovering = await processes.startMaster(t, ports, first);
    await Promise.all([secondary, recovering].map((node) => assertServesNewest(t, node)));
    const next = follow(t, secondary, '', '?last=0&readConcern=majority');
    await waitFor('the position', () => next.lastId !== '');
    assert.match(next.lastId, /^3-/);
  });

  it('is served by a lagging secondary once its master is unresponsive', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, LOG, { epochs: [{ epoch: 1, writer: '', firstSeq: 1 }], committed: 3 });
    node.feed(1, 4, [], { committed: 5 });
    assert.deepEqual(await (await fetch(`${node.url}/messages?last=2`)).json(), ['b', 'c']);
    await assertServesNewest(t, node);
    const next = follow(t, node, '', '?last=0');
    await waitFor('the position', () => next.lastId !== '');
    assert.equal(next.lastId, '5');
  });

  it('returns 503 at a master that was paused and replaced', async (t) => {
    const { master: old, s1, s2 } = await processes.startCluster(t);
    await append(old, { message: 'a', w: 3 });
    old.pause();
    const next = await processes.startMaster(t, [s1.port, s2.port]);
    await untilHealth(next, { status: 'ok' });
    await mustAppend(next, { messages: ['b', 'c'], w: 3 });
    const response = request(`${old.url}/messages?last=2`);
    old.resume();
    await assertStatus('503 fenced', response);
  });
});

describe('last=N with elected masters', () => {
  for (const survivor of ['master', 'secondary']) {
    it(`is served by the ${survivor} after the two other members crash`, async (t) => {
      const [members, master, secondary] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
      await mustAppend(master, { messages: LOG, w: 3 });
      await waitForMessages(members.nodes, LOG);
      const node = survivor === 'master' ? master : secondary;
      await Promise.all(members.others(node).map((member) => member.kill()));
      await waitFor('the loss of the master', async () => {
        return (await request(`${node.url}/health`)).body.master === null;
      });
      await assertServesNewest(t, node);
    });
  }

  it('returns 503 at a master that was paused and replaced, also if it finds no successor', async (t) => {
    const [members, old] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(old, { message: 'a', w: 3 });
    old.pause();
    await mustAppend(await members.master(), { messages: ['b', 'c'] });
    await Promise.all(members.others(old).map((member) => member.kill()));
    const response = request(`${old.url}/messages?last=2`);
    old.resume();
    const { status, body } = await response;
    // The frames of its successor may be waiting in its socket buffers.
    if (status === 200) assert.deepEqual(body, ['b', 'c']);
    else assert.deepEqual([status, body.type], [503, '/problems/not-caught-up']);
  });
});
