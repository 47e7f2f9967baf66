/** A linearizable read of the Python client starts at the master, wherever that is listed. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { startFakeMembers } from '../../harness/sdk/client/fake-members.ts';
import { fakeNode, json, rejectWith } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

/** The search does not give up on a slow machine. */
const SETUP = `
import replicated_log
replicated_log._retries._READ_SEARCH_S = 600
log = Log(*nodes[:3])
`;

function run(t: TestContext, nodes: readonly { url: string }[], program: string) {
  return python(t, nodes, SETUP + program).succeeded();
}

describe('a linearizable Python read', { skip, concurrency: 2 }, () => {
  it('starts at the master, and leaves other reads at the first node', async (t) => {
    const { nodes, readsAt } = await startFakeMembers(t);
    await run(t, nodes, 'log.read(); log.read("readConcern=local"); log.read()');
    assert.deepEqual(readsAt, ['c', 'a', 'c']);
  });

  it('starts at a fixed master', async (t) => {
    const secondary = await fakeNode(t, rejectWith(400, 'bad-request'));
    await run(t, [secondary, await startRecovered(t, [])], 'log.read()');
    assert.deepEqual(new Set(secondary.seen.map(({ url }) => url)), new Set(['/health']));
  });

  it('follows a new master after one read at the former one', async (t) => {
    const members = await startFakeMembers(t);
    const election = await fakeNode(t, (res) => {
      members.elect('b');
      json(res, 200, {});
    });
    const elect = 'import urllib.request; urllib.request.urlopen(nodes[3]).close()';
    const program = `log.read(); log.read()\n${elect}\nlog.read(); log.read(); log.read()`;
    await run(t, [...members.nodes, election], program);
    assert.deepEqual(members.readsAt, ['c', 'c', 'c', 'b', 'b']);
  });

  it('stops starting at a master that fails, until the epoch changes', async (t) => {
    const { nodes, readsAt } = await startFakeMembers(t);
    const failing = await fakeNode(t, (res, { url }) =>
      url === '/health'
        ? json(res, 200, { role: 'master', epoch: 1 })
        : rejectWith(503, 'not-linearizable')(res),
    );
    await run(t, [...nodes.slice(0, 2), failing], 'for _ in range(5): log.read()');
    assert.deepEqual(readsAt, ['a', 'a', 'a', 'a', 'a']);
    const attempts = failing.seen.filter(({ url }) => url !== '/health');
    assert.equal(attempts.length, 2, 'once after each search');
  });
});
