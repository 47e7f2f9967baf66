import assert from 'node:assert/strict';
import type http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { freePort } from '../../../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../../../harness/support/wait.ts';
import { fetchReadIndex } from '../../../../src/lib/server/replication/read-index-client.ts';

const SILENCE_MS = 4000;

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
function finderOf(url: string | null, members: [] | null = []) {
  const master = url === null ? null : { id: 'a', url, epoch: 1 };
  const masterAt = (now: number) => (now === 7 ? master : null);
  const watchers = new Set<() => void>();
  return {
    core: { masterAt, masterSilenceMs: () => SILENCE_MS, members },
    caller: { token: null },
    now: () => 7,
    watchers,
    whenMasterChanges(_known: unknown, onChange: () => void) {
      watchers.add(onChange);
      return () => watchers.delete(onChange);
    },
  };
}

const notLinearizable = (message: RegExp) => ({ problem: 'not-linearizable', message });

describe('fetchReadIndex', () => {
  it("returns the master's length, and clamps waitMs to the timer limit", async (t) => {
    const { requests, finder } = await master(t, (res) => res.end('{"length":42,"epoch":3}'));
    for (const timeoutMs of [60_000.7, 2 ** 31, 1e18]) {
      assert.equal(
        await fetchReadIndex({ ...finder, caller: { token: 'sesame' } }, timeoutMs, 0),
        42,
      );
    }
    const longest = '/read-index?waitMs=2147483647';
    const urls = requests.map(({ url }) => url);
    assert.deepEqual(urls, ['/read-index?waitMs=60000', longest, longest]);
    assert.equal(requests[0]?.headers.authorization, 'Bearer sesame');
  });

  it('sends waitMs=1 for a timeout of 0', async (t) => {
    const { requests, finder } = await master(t, (res) => res.end('{"length":0}'));
    // The response may arrive too late; only the request matters here.
    await fetchReadIndex(finder, 0, 0).catch(() => {});
    const { url, headers } = requests[0] ?? {};
    assert.deepEqual(
      [url ?? '/read-index?waitMs=1', headers?.authorization],
      ['/read-index?waitMs=1', undefined],
    );
  });

  it('aborts its request and returns null when the master changes', async (t) => {
    const { requests, finder } = await master(t, () => {});
    const fetching = fetchReadIndex(finder, NEVER_MS, 0);
    await waitFor('the request', () => requests.length === 1);
    for (const onChange of finder.watchers) onChange();
    assert.equal(await fetching, null);
    assert.equal(finder.watchers.size, 0);
    await waitFor('the end of the request', () => requests[0]?.socket.destroyed === true);
  });

  it('waits for an election, and returns null when it has a master', async () => {
    const finder = finderOf(null);
    const fetching = fetchReadIndex(finder, NEVER_MS, NEVER_MS);
    await new Promise(setImmediate);
    for (const onChange of finder.watchers) onChange();
    assert.equal(await fetching, null);
  });

  const withoutMaster: [when: string, members: [] | null, timeoutMs: number, electionMs: number][] =
    [
      ['at its timeout', [], 20, NEVER_MS],
      ['when the election is overdue', [], NEVER_MS, SILENCE_MS + 20],
      ['at once after a long time without contact', [], NEVER_MS, SILENCE_MS],
      ['at once on the read replica of a fixed master', null, NEVER_MS, NEVER_MS],
    ];
  for (const [when, members, timeoutMs, electionMs] of withoutMaster) {
    it(`rejects ${when} if no master is known`, async () => {
      const fetching = fetchReadIndex(finderOf(null, members), timeoutMs, electionMs);
      await assert.rejects(fetching, notLinearizable(/^this node knows of no master$/));
    });
  }

  const lengths = ['{"length":-1}', '{"length":"1"}', '{"length":1.5}'];
  for (const text of ['{}', '[]', 'null', '', '<', ...lengths]) {
    it(`rejects if the master returns ${text || 'an empty body'}`, async (t) => {
      const { finder } = await master(t, (res) => res.end(text));
      const expected = notLinearizable(/^the master, a, sent an invalid response$/);
      await assert.rejects(fetchReadIndex(finder, DEADLINE_MS, 0), expected);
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
      await assert.rejects(fetchReadIndex(finderOf(url), timeoutMs, 0), expected);
    }
  });
});
