/** A Python tail at a node that reports that it has no master. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { fakeNode, json } from '../../harness/sdk/client/support.ts';

const HEALTH = { logId: 'L', epoch: 1, length: 0 };
const ENTRY = 'id: 1\ndata: {"seq":1,"message":"a"}\n\n';
const EVENTS = { 'content-type': 'text/event-stream' };
const FOLLOW = 'print(next(Log(*nodes).follow())["message"])';

describe('a Python tail at a node without a master', { skip, concurrency: 2 }, () => {
  it('moves to a node that is ahead', async (t) => {
    const stale = await fakeNode(t, (res, { url }) => {
      if (url === '/health') return json(res, 200, HEALTH);
      res.writeHead(200, EVENTS);
      const timer = setInterval(() => res.write(':stale\n\n'), 10);
      res.on('close', () => clearInterval(timer));
    });
    const ahead = await fakeNode(t, (res, { url }) => {
      if (url === '/health') json(res, 200, { ...HEALTH, length: 1 });
      else res.writeHead(200, EVENTS).write(ENTRY);
    });
    const program = `import random\nrandom.seed(0)\n${FOLLOW}`;
    assert.equal(await python(t, [stale, ahead], program).succeeded(), 'a\n');
  });

  it('compares nodes once for comments that have queued up', async (t) => {
    const node = await fakeNode(t, (res, { url }) => {
      if (url === '/health') json(res, 200, HEALTH);
      else res.writeHead(200, EVENTS).write(':stale\n\n'.repeat(100) + ENTRY);
    });
    const program = `import replicated_log\nreplicated_log._STALE_PAUSE_S = 600\n${FOLLOW}`;
    assert.equal(await python(t, [node], program).succeeded(), 'a\n');
    assert.equal(node.seen.filter(({ url }) => url === '/health').length, 2);
  });
});
