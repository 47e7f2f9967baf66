/** Appends that a node defers or rejects. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serveRoutes } from '../../../../harness/server/api/served-routes.ts';
import { textOf } from '../../../../harness/server/support.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { AppendRequest } from '../../../../src/lib/server/core/appends.ts';

const headers = { 'content-type': 'application/json' };

describe('an append at a read replica', () => {
  for (const [cluster, core, status, problem] of [
    ['a fixed master', { members: null, hasSeenMaster: true }, 405, 'method-not-allowed'],
    [
      'a master that has not contacted it yet',
      { members: null, hasSeenMaster: false },
      503,
      'no-master',
    ],
    ['a cluster without a master', { members: [], hasSeenMaster: true }, 503, 'no-master'],
  ] as const) {
    it(`of ${cluster} gets ${status} ${problem}`, async (t) => {
      const port = {
        core: { role: 'reader', ...core },
        now: () => 0,
        whenHandedOver: () => false,
        append: () => ({ kind: 'rejected', problem: 'no-master', reason: null }),
      };
      const call = await serveRoutes(t, port);
      const response = await call('/messages', {
        method: 'POST',
        headers,
        body: '{"message":"a"}',
      });
      assert.deepEqual([response.status, response.body.type], [status, `/problems/${problem}`]);
    });
  }
});

describe('appends during a leadership transfer', () => {
  it('are appended with their original messages if this node stays the master', async (t) => {
    const [waiting, appended]: [(() => void)[], string[]] = [[], []];
    const port = {
      core: { role: 'master', members: [], hasSeenMaster: true, isHandingOver: true },
      now: () => 0,
      whenHandedOver: (onEnd: () => void): boolean =>
        port.core.isHandingOver && waiting.push(onEnd) > 0,
      append: ({ messages }: AppendRequest) => {
        appended.push(textOf(messages.bytes));
        return { kind: 'rejected', problem: 'shutting-down' };
      },
    };
    const call = await serveRoutes(t, port);
    // Large enough that their request buffers are reused.
    const bodies = ['a', 'b'].map((letter) => Array<string>(300).fill(letter.repeat(900)));
    const responses = bodies.map(async (messages, index) => {
      await waitFor('the previous append', () => waiting.length === index);
      const init = { method: 'POST', headers, body: JSON.stringify({ messages }) };
      return call('/messages', init);
    });
    await waitFor('both appends to wait', () => waiting.length === 2);
    port.core.isHandingOver = false;
    for (const onEnd of waiting) onEnd();
    await Promise.all(responses);
    const texts = bodies.map((messages) => `${JSON.stringify(messages).slice(1, -1)},`);
    assert(
      appended[0] === texts[0] && appended[1] === texts[1],
      'each append has its own messages',
    );
  });
});
