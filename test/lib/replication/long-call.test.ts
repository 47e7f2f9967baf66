/** When a long call is used, and when it is given up. What travels on it is tested with members and with the client. */
import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { type LongCall, LongCalls } from '../../../src/lib/replication/long-call.ts';
import { range } from '../../support/range.ts';
import { DEADLINE_MS, waitFor } from '../../support/wait.ts';
import { serve } from './serve.ts';

async function callsTo(t: TestContext, node: RequestListener, silenceMs = DEADLINE_MS) {
  const url = await serve(t, node);
  const calls = new LongCalls({ fetch, restMs: DEADLINE_MS, silenceMs });
  return (token = 'a') => calls.to(url, token);
}

const opens: RequestListener = (_, res) => res.write('\n');

describe('a long call', () => {
  it('is not used, nor made again at once, where it is refused or not answered', async (t) => {
    const nodes: RequestListener[] = [
      (_, res) => res.writeHead(404).end('\n'),
      (_, res) => res.end('{"seq":1}\n'),
      () => {},
    ];
    for (const node of nodes) {
      let isOver = false;
      const to = await callsTo(
        t,
        (req, res) => {
          res.on('close', () => {
            isOver = true;
          });
          node(req, res);
        },
        1000,
      );
      const call = to() as LongCall;
      await waitFor('its end', () => isOver);
      await call.opening;
      assert.deepEqual([call.isOpen, to()], [false, call]);
    }
  });

  it('loses what a silent node has got', async (t) => {
    const call = (await callsTo(t, opens, 2000))() as LongCall;
    await waitFor('it to be open', () => call.isOpen);
    const error = await new Promise((lose) => {
      call.send(Buffer.from('{}\n'), { count: 1, take: assert.fail as () => void, lose });
    });
    assert.match(`${error}`, /nothing came within/);
    assert.equal(call.isOpen, false);
  });

  it('is made for a limited number of tokens', async (t) => {
    const to = await callsTo(t, opens);
    assert.equal(range(1, 9).filter((token) => to(`${token}`) !== null).length, 8);
  });
});
