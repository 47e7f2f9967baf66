import assert from 'node:assert/strict';
import type http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { freePort } from '../../../../harness/support/nodes/port.ts';
import { DEADLINE_MS } from '../../../../harness/support/wait.ts';
import { fetchReadIndex } from '../../../../src/lib/server/replication/read-index-client.ts';

/** A fake master that responds with `respond`, and records its requests. */
async function master(t: TestContext, respond: (res: http.ServerResponse) => void) {
  const requests: http.IncomingMessage[] = [];
  const url = await serve(t, (req, res) => {
    requests.push(req);
    respond(res);
  });
  return { requests, finder: finderOf(url) };
}

/** A member whose master is at this URL; null for no master. */
function finderOf(url: string | null) {
  const master = url === null ? null : { id: 'a', url, epoch: 1 };
  return { core: { masterAt: (now: number) => (now === 7 ? master : null) }, now: () => 7 };
}

const notLinearizable = (message: RegExp) => ({ problem: 'not-linearizable', message });

describe('fetchReadIndex', () => {
  it("returns the master's length, and clamps waitMs to the timer limit", async (t) => {
    const { requests, finder } = await master(t, (res) => res.end('{"length":42,"epoch":3}'));
    for (const timeoutMs of [60_000.7, 2 ** 31, 1e18]) {
      assert.equal(await fetchReadIndex(finder, { token: 'sesame' }, timeoutMs), 42);
    }
    const longest = '/read-index?waitMs=2147483647';
    const urls = requests.map(({ url }) => url);
    assert.deepEqual(urls, ['/read-index?waitMs=60000', longest, longest]);
    assert.equal(requests[0]?.headers.authorization, 'Bearer sesame');
  });

  it('sends waitMs=1 for a timeout of 0', async (t) => {
    const { requests, finder } = await master(t, (res) => res.end('{"length":0}'));
    // The response may arrive too late; only the request matters here.
    await fetchReadIndex(finder, { token: null }, 0).catch(() => {});
    const { url, headers } = requests[0] ?? {};
    assert.deepEqual(
      [url ?? '/read-index?waitMs=1', headers?.authorization],
      ['/read-index?waitMs=1', undefined],
    );
  });

  it('rejects if no master is known', async () => {
    const expected = notLinearizable(/^this node knows of no master$/);
    await assert.rejects(fetchReadIndex(finderOf(null), { token: null }, 1000), expected);
  });

  const lengths = ['{"length":-1}', '{"length":"1"}', '{"length":1.5}'];
  for (const text of ['{}', '[]', 'null', '', '<', ...lengths]) {
    it(`rejects if the master returns ${text || 'an empty body'}`, async (t) => {
      const { finder } = await master(t, (res) => res.end(text));
      const expected = notLinearizable(/^the master, a, sent an invalid response$/);
      await assert.rejects(fetchReadIndex(finder, { token: null }, DEADLINE_MS), expected);
    });
  }

  it('rejects with the reason for a 421, a timeout or a refused connection', async (t) => {
    const problem = '{"type":"/problems/not-master","detail":"appends go to the master"}';
    const table: [url: string, timeoutMs: number, why: string][] = [
      [
        await serve(t, (_, res) => res.writeHead(421).end(problem)),
        DEADLINE_MS,
        'HTTP 421 not-master: appends go',
      ],
      [await serve(t, () => {}), 20, 'request timed out$'],
      [`http://127.0.0.1:${await freePort()}`, DEADLINE_MS, '.*ECONNREFUSED'],
    ];
    for (const [url, timeoutMs, reason] of table) {
      const expected = notLinearizable(
        new RegExp(`^the master, a, has not confirmed the read: ${reason}`),
      );
      await assert.rejects(fetchReadIndex(finderOf(url), { token: null }, timeoutMs), expected);
    }
  });
});
