/** `replicated-log health` with slow nodes and short outages. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../harness/server/replication/serve.ts';
import { runCommand } from '../../harness/support/command.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Longer than a round of requests, and shorter than the 5 s of retries. */
const SLOW_MS = 1500;
const MASTER = {
  nodeId: 'a',
  role: 'master',
  status: 'ok',
  epoch: 1,
  length: 0,
  quorum: { available: 2, nodes: 3, required: 2 },
  secondaries: [],
};
const CANDIDATE = { nodeId: 'a', role: 'secondary', status: 'ok', epoch: 1, length: 0 };
const MEMBER_LIST = { epoch: 1, version: 0, members: [{ id: 'a' }], readers: [] };

/** A fake node that sends these states in turn, and then repeats the last. Null resets the connection. */
async function serveStates(t: TestContext, states: readonly (object | null)[], delayMs = 0) {
  const node = { url: '', requests: 0 };
  node.url = await serve(t, (req, res) => {
    if (req.url === '/members') return void res.end(JSON.stringify(MEMBER_LIST));
    const state = states[Math.min(node.requests, states.length - 1)];
    node.requests += 1;
    if (state === null) req.socket.destroy();
    else setTimeout(() => res.end(JSON.stringify(state)), delayMs);
  });
  return node;
}

const serveHung = async (t: TestContext) => ({ url: await serve(t, () => {}) });

describe('health', { concurrency: 2 }, () => {
  it('exits with 0 if the only node needs more than 1 s', async (t) => {
    const node = await serveStates(t, [MASTER], SLOW_MS);
    assert.match(await runCommand(t, [node], ['health']).succeeded(), /^ok: /m);
  });

  it('warns of an injected partition', async (t) => {
    const partitionedUntil = '2030-01-01T00:00:00.000Z';
    const node = await serveStates(t, [{ ...MASTER, partitionedUntil }]);
    const output = await runCommand(t, [node], ['health']).succeeded();
    assert.match(output, /^warning: a is partitioned .* until 2030-01-01T00:00:00.000Z$/m);
  });

  for (const [gap, state] of Object.entries({
    'an election': CANDIDATE,
    'a restart': null,
    'a recovery': { ...MASTER, status: 'recovering' },
    'a lost quorum': { ...MASTER, status: 'read-only' },
  })) {
    it(`exits with 0 after ${gap} that ends within 5 s`, async (t) => {
      const node = await serveStates(t, [state, state, MASTER]);
      assert.match(await runCommand(t, [node], ['health']).succeeded(), /^ok: /m);
    });
  }

  it('finds the new master while the old one hangs', async (t) => {
    const nodes = [await serveHung(t), await serveStates(t, [CANDIDATE, CANDIDATE, MASTER])];
    assert.match(await runCommand(t, nodes, ['health']).succeeded(), /no answer.*^ok: /ms);
  });

  it('exits with 69 if the master hangs, although a member still follows it at first', async (t) => {
    const follower = { ...CANDIDATE, master: { id: 'b', url: '', epoch: 1 } };
    const nodes = [await serveHung(t), await serveStates(t, [follower, CANDIDATE])];
    assert.equal((await runCommand(t, nodes, ['health']).ended).code, 69);
  });

  it('does not retry if appends are possible, although other nodes are down', async (t) => {
    const master = await serveStates(t, [MASTER]);
    const nodes = [master, await serveStates(t, [null]), await serveHung(t)];
    await runCommand(t, nodes, ['health']).succeeded();
    assert.equal(master.requests, 1);
  });

  it('exits with 69 without a retry if the disk of the master is full', async (t) => {
    const master = await serveStates(t, [{ ...MASTER, diskFull: true }]);
    const { code } = await runCommand(t, [master], ['health']).ended;
    assert.deepEqual([code, master.requests], [69, 1]);
  });

  it('exits with 69 after 5 s of an outage, and prints only the last state', async (t) => {
    const node = await serveStates(t, [CANDIDATE, { ...CANDIDATE, reason: 'b is missing' }]);
    const beginMs = performance.now();
    const { code, output } = await runCommand(t, [node], ['health', '--json']).ended;
    assert(performance.now() - beginMs >= 5000);
    assert.equal(code, 69);
    assert.match(JSON.parse(output).summary, /b is missing$/);
  });

  it('shows a short outage with --watch, but not a slow response', async (t) => {
    const node = await serveStates(t, [MASTER, CANDIDATE, MASTER], SLOW_MS);
    const watch = runCommand(t, [node], ['health', '--watch']);
    await waitFor('the outage', () => /^ok: .*^no-master: /ms.test(watch.output));
    assert.doesNotMatch(watch.output, /no answer/);
  });
});

describe('members', () => {
  it('shows the role and status of a master that needs more than 1 s', async (t) => {
    const node = await serveStates(t, [MASTER], SLOW_MS);
    assert.match(await runCommand(t, [node], ['members']).succeeded(), /^a +master +ok /m);
  });
});
