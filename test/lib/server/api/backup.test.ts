/** `GET /backup`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  acks,
  assertStatus,
  mustAppend,
  request,
  setFaults,
} from '../../../../harness/support/http/client.ts';
import { startCluster, startSecondary } from '../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { BACKUPS_MAX } from '../../../../src/lib/server/api/limits.ts';

describe('GET /backup', () => {
  it('sends a head and the committed entries, from the start or after a backup', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a' });
    await mustAppend(master, { message: 'b', tags: ['t'] }, { 'idempotency-key': 'k' });
    await setFaults(s1, { delayMs: 600_000 });
    await mustAppend(master, { message: 'not committed', w: 1 });
    const [head, frame, ...rest] = acks(await request(`${master.url}/backup`));
    assert.deepEqual([head?.committed, head?.messages, rest], [2, [], []]);
    const { messages, keys, tags, logId, writer } = frame as Record<string, unknown>;
    assert.deepEqual([messages, keys, tags], [['a', 'b'], { 2: 'k' }, { 2: 't' }]);

    const after = (query: string) => request(`${master.url}/backup?logId=${logId}&${query}`);
    assert.deepEqual(acks(await after(`from=2&epoch=1&writer=${writer}`))[1]?.messages, ['b']);
    await assertStatus('409 diverged', after('from=2&epoch=1&writer=other'));
    await assertStatus('503 not-ready', after('from=4&epoch=1'));
    await assertStatus('400 bad-range', after('from=2'));
    await assertStatus('400 bad-request', after('readConcern=local'));
    await assertStatus('409 log-mismatch', request(`${master.url}/backup?logId=other`));
    await assertStatus('400 bad-request', request(`${s1.url}/backup?readConcern=linearizable`));
    assert.equal((await request(`${master.url}/backup`, { method: 'HEAD' })).status, 200);
  });

  it('returns 503 on a node that has had no contact with a master', async (t) => {
    const { url } = await startSecondary(t);
    await assertStatus('503 not-ready', request(`${url}/backup`));
  });

  it('returns 503 beyond four requests at once, until their clients disconnect', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await setFaults(s1, { delayMs: 600_000 });
    await mustAppend(master, { message: 'not committed', w: 1 });
    const abort = new AbortController();
    const options = { headers: { prefer: 'wait=120' }, signal: abort.signal };
    const waiting = Array.from({ length: BACKUPS_MAX + 1 }, () =>
      request(`${master.url}/backup?readConcern=linearizable`, options),
    );
    await assertStatus('503 overloaded', Promise.race(waiting));
    abort.abort();
    await Promise.allSettled(waiting);
    await waitFor(
      'a free slot',
      async () => (await request(`${master.url}/backup`)).status === 200,
    );
  });
});
