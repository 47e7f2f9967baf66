/**
 * Rolling restarts, as by Kubernetes or a shell loop: each node is replaced as soon as `/readyz` of
 * the previous one succeeds.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isInDepth } from '../../../harness/support/depth.ts';
import {
  health,
  messages,
  mustAppend,
  request,
  setFaults,
} from '../../../harness/support/http/client.ts';
import {
  FAST,
  type RunningNode,
  startCluster,
  startMaster,
  startSecondary,
  waitForSameLog,
} from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';

/**
 * Why the node is not ready, or null if it is. The first request may hit a connection to the
 * previous incarnation.
 */
async function notReadyReason({ url }: { url: string }): Promise<string | null> {
  const response = await request(`${url}/readyz`).catch(() => null);
  return response?.status === 200 ? null : response?.body.detail;
}

const untilReady = (node: { url: string }) =>
  waitFor('the node to be ready', async () => (await notReadyReason(node)) === null);

describe('a rolling restart of in-memory nodes', () => {
  it('keeps every w=all append, because a node is ready only once it has caught up', async (t) => {
    const { master, secondaries } = await startCluster(t);
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 'all' });
    const replaced: RunningNode[] = [];
    for (const [index, node] of secondaries.entries()) {
      await node.stop();
      const identity = { NODE_ID: `s${index + 1}`, PORT: node.port };
      const rejecting = { FAULT_INJECTION: true, FAULT_ERROR_RATE: 1 };
      const next = await startSecondary(t, { ...identity, ...rejecting });
      await waitFor('the node to learn the length of the log', async () => {
        return (await notReadyReason(next)) === 'this node has 0 of 3 messages';
      });
      await setFaults(next, { errorRate: 0 });
      await untilReady(next);
      replaced.push(next);
    }
    await master.stop();
    const ports = replaced.map(({ port }) => port);
    const next = await startMaster(t, ports, { ...FAST, PORT: master.port });
    await untilReady(next);
    assert.deepEqual(await messages(next), ['a', 'b', 'c']);
    await waitForSameLog(next, ...replaced);
  });
});

if (isInDepth) {
  describe('a rolling restart of members that lose their disks', () => {
    it('keeps the log and the ability to elect a master', async (t) => {
      const members = await processes.startMembers(t);
      await mustAppend(await members.master(), { messages: ['a', 'b', 'c'], w: 'all' });
      for (const member of members.nodes) {
        await member.stop();
        member.wipe();
        await member.start();
        await untilReady(member);
        assert.equal(
          (await health(member)).complete,
          true,
          'it can vote again, so the next member may be replaced',
        );
      }
      await (await members.master()).kill();
      assert.deepEqual(await messages(await members.master()), ['a', 'b', 'c']);
    });
  });
}
