/** The Python client among nodes with different logs, as after a restore that has left a node out. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { fakeNode, json } from '../../harness/sdk/client/support.ts';
import { waitFor } from '../../harness/support/wait.ts';

const OLD = { logId: 'old', epoch: 7, length: 9000 };
const RESTORED = { logId: 'restored', epoch: 2, length: 1 };
const SURVIVOR = { ...OLD, stale: { reason: 'any' }, mismatch: 'node' };
const FOLLOW =
  'import random\nrandom.seed(1)\nfor event in Log(*nodes).follow(): print(event["logId"])';

/** A node whose tails get a reset with its log id, and then comments, at which the client compares nodes. */
function startNode(t: TestContext, state: typeof OLD & { mismatch?: string }, growth = 0) {
  const { mismatch, ...health } = state;
  const { logId } = health;
  return fakeNode(t, (res, { url }, index) => {
    if (mismatch) res.setHeader('log-mismatch', mismatch);
    if (url === '/health')
      return json(res, 200, { ...health, length: health.length + growth * index });
    res.writeHead(200, { 'content-type': 'text/event-stream' });
    res.write(
      `id: 0\nevent: reset\ndata: ${JSON.stringify({ from: 1, logId, reason: 'other-log' })}\n\n`,
    );
    const timer = setInterval(() => res.write(':\n\n'), 5);
    res.on('close', () => clearInterval(timer));
  });
}

/** The logs that a tail follows until it has checked each node several times. */
async function follow(t: TestContext, ...starting: ReturnType<typeof startNode>[]) {
  const nodes = await Promise.all(starting);
  const run = python(t, nodes, FOLLOW);
  await waitFor('the checks', () => nodes.every(({ seen }) => seen.length > 10));
  run.child.kill();
  return (await run.ended).output.trim().split('\n');
}

describe('the Python client after a restore', { skip, concurrency: 2 }, () => {
  for (const [role, health] of Object.entries({
    secondary: SURVIVOR,
    master: { ...OLD, mismatch: 'members' },
  })) {
    it(`moves a tail from a surviving ${role} to the idle restored log`, async (t) => {
      const logs = await follow(t, startNode(t, health), startNode(t, RESTORED));
      assert.deepEqual(logs, ['old', 'restored']);
    });
  }

  it('takes a mismatch from the Log-Mismatch header, whatever the wording', async (t) => {
    const program = `
from replicated_log import _Position
for health in {"reason": "any"}, {"stale": {"reason": "any"}}:
    print(*(_Position(health, header).has_mismatch for header in ("node", "members", None)))`;
    const output = await python(t, [], program).succeeded();
    assert.equal(output, 'True True False\nTrue False False\n');
  });

  it('keeps a tail at the restored log, although the old log is longer', async (t) => {
    const nodes = [RESTORED, SURVIVOR, OLD].map((health) => startNode(t, health));
    assert.deepEqual(await follow(t, ...nodes), ['restored']);
  });

  it('moves a tail to the log that grows, if no node reports a mismatch', async (t) => {
    const logs = await follow(t, startNode(t, OLD), startNode(t, RESTORED, 1));
    assert.deepEqual(logs, ['old', 'restored']);
  });

  it('skips a survivor when a tail leaves a node that lags', async (t) => {
    const nodes = [{ ...RESTORED, length: 0 }, SURVIVOR, RESTORED].map((health) =>
      startNode(t, health),
    );
    assert.deepEqual(await follow(t, ...nodes), ['restored', 'restored']);
  });

  it('returns to a node that was slow only if it has the restored log', async (t) => {
    const nodes = await Promise.all([RESTORED, SURVIVOR].map((health) => startNode(t, health)));
    const program = `
from replicated_log import _Detour
for slow, current in nodes, nodes[::-1]:
    detour = _Detour(slow)
    detour.has_responded = True
    print(detour.can_end(Log(*nodes), current))`;
    assert.equal(await python(t, nodes, program).succeeded(), 'True\nFalse\n');
  });
});
