import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../lib/replication/serve.ts';
import { Dice } from '../../lib/support.ts';
import { FAULTS, type Fault } from './faults.ts';
import type { NodeControl } from './node-control.ts';

/** A fake node that drops some requests or responses, and records the requests it receives. */
async function flakyNode(
  t: TestContext,
  isMissed: (request: number) => 'lost' | 'unanswered' | null,
) {
  const received: unknown[] = [];
  let requests = 0;
  const url = await serve(t, async (req, res) => {
    requests += 1;
    const missed = isMissed(requests);
    if (missed !== 'lost') received.push(await json(req));
    if (missed === null) res.end('{}');
    else req.socket.destroy();
  });
  const cluster = { url: () => url };
  const injected = FAULTS.find(({ name }) => name === 'injected') as Fault;
  const params = { variant: 'errors', dice: new Dice(1) };
  return {
    taken: received,
    begin: () => injected.begin({ cluster } as unknown as NodeControl, ['s1'], params),
  };
}

const NONE = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

describe('injected faults', () => {
  it('are cleared even if the node is unreachable at first', async (t) => {
    const isMissed = (request: number) => (request > 1 && request < 5 ? 'lost' : null);
    const { taken: received, begin } = await flakyNode(t, isMissed);
    const end = await begin();
    await end?.();
    assert.equal(received.length, 2);
    assert.deepEqual(received[1], NONE);
  });

  it('are cleared if the node applied them but the response was lost', async (t) => {
    const { taken: received, begin } = await flakyNode(t, (request) =>
      request === 1 ? 'unanswered' : null,
    );
    assert.equal(await begin(), null);
    assert.deepEqual(received.at(-1), NONE);
  });
});
