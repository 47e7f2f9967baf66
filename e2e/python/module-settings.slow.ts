/** The settings of the module that docs/reference/python.md lets a program assign to. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { fakeNode, json, rejectWith } from '../../harness/sdk/client/support.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('a program that assigns to a setting of the Python client', {
  skip,
  concurrency: true,
}, () => {
  it('reconnects an idle tail after TAIL_IDLE_S', async (t) => {
    const node = await fakeNode(t, (res) => res.writeHead(200).flushHeaders());
    python(t, [node], 'import log\nlog.TAIL_IDLE_S /= 400\nnext(Log(*nodes).follow())');
    await waitFor('five connections', () => node.seen.length >= 5);
  });

  it('tries the next node after a status in WRONG_NODE', async (t) => {
    const limited = await fakeNode(t, rejectWith(429, 'limited'));
    const next = await fakeNode(t, (res) => json(res, 200, ['a']));
    const program = 'import log\nlog.WRONG_NODE += (429,)\nprint(Log(*nodes).read())';
    assert.equal(await python(t, [limited, next], program).succeeded(), "['a']\n");
  });

  it('lets an append wait for WAIT_S', async (t) => {
    const node = await fakeNode(t, (res) => json(res, 201, { seq: 1 }));
    await python(t, [node], 'import log\nlog.WAIT_S = 20\nLog(*nodes * 2).append("a")').succeeded();
    assert.equal(node.seen[0]?.headers.prefer, 'wait=20');
  });
});
