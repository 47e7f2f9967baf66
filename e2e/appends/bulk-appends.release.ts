/** Bulk requests: `POST /appends`, the client that coalesces appends into it, and members that forward them. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  post,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { startCluster, startElected, startMembers } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { range } from '../../harness/support/range.ts';
import { commandOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ProblemError } from '../../src/client.ts';
import { FORWARDED } from '../../src/lib/server/wire/forwarded.ts';

/** Sends a bulk request and returns the response lines, sorted by append index. */
async function linesOf({ url }: { readonly url: string }, body: object, headers = {}) {
  const { status, body: text } = await post(`${url}/appends`, body, headers);
  assert.equal(status, 200, JSON.stringify(text));
  const lines = (text as string)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  return lines.toSorted((a, b) => a.at - b.at);
}

const summarize = (lines: Awaited<ReturnType<typeof linesOf>>) =>
  lines.map(({ at, count, status, body }) => [at, count, status, body.type ?? body.seq]);

describe('POST /appends', () => {
  it('returns one receipt for consecutive appends and a separate line for each rejection', async (t) => {
    const { master } = await startCluster(t, { master: { MAX_MESSAGE_BYTES: 10 } });
    const first = await linesOf(master, { messages: ['a', 'b', 'c'], keys: ['1', '2', '3'], w: 3 });
    assert.deepEqual(summarize(first), [[0, 3, 201, 1]]);
    assert.deepEqual(first[0]?.body.acked, ['master', 's1', 's2']);
    const mixed = { messages: ['d', 'b', 'x', 'e', 'x'.repeat(11), 'f', 'f'] };
    const keys = ['4', '2', '3', '5', '6', '7', '7'];
    const responses = await linesOf(master, { ...mixed, keys, w: 1 });
    assert.deepEqual(summarize(responses), [
      [0, 1, 201, 4],
      [1, 1, 200, 2],
      [2, 1, 422, '/problems/idempotency-key-reused'],
      [3, 1, 201, 5],
      [4, 1, 413, '/problems/content-too-large'],
      [5, 1, 201, 6],
      [6, 1, 200, 6],
    ]);
    assert.deepEqual(await messages(master), ['a', 'b', 'c', 'd', 'e', 'f']);
  });

  it('streams finished results while other appends wait, after all have their seq', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a', w: 2 }, { 'idempotency-key': 'a' });
    await setFaults(s1, { errorRate: 1 });
    const body = JSON.stringify({ messages: ['a', 'b'], keys: ['a', 'b'], w: 2 });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${master.url}/appends`, { method: 'POST', headers, body });
    const reader = (response.body as ReadableStream<Uint8Array>).getReader();
    const read = async () => JSON.parse(new TextDecoder().decode((await reader.read()).value));
    assert.equal((await read()).status, 200);
    assert.deepEqual(await messages(master), ['a', 'b']);
    await setFaults(s1, { errorRate: 0 });
    assert.deepEqual((await read()).status, 201);
    const bounded = { messages: ['c'], keys: ['c'], w: 'all' };
    await setFaults(s1, { errorRate: 1 });
    assert.equal((await linesOf(master, bounded, { prefer: 'wait=0' }))[0]?.status, 202);
  });

  it('never returns 503 for an entry that it appended, even at MAX_WAITING', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { MAX_WAITING: 1 } });
    await mustAppend(master, { message: 'a' }, { 'idempotency-key': 'a' });
    await setFaults(s1, { errorRate: 1 });
    const all = (texts: string[]) => linesOf(master, { messages: texts, keys: texts });
    // The duplicate splits the request into two runs, and only one of them may wait.
    const first = all(['b', 'a', 'c']);
    await waitFor('one append to wait', async () => (await health(master)).waiting === 1);
    const statuses = (lines: { status: number }[]) => lines.map(({ status }) => status);
    assert.deepEqual(statuses(await all(['d', 'a', 'b'])), [503, 200, 503]);
    await setFaults(s1, { errorRate: 0 });
    assert.deepEqual(statuses(await first), [201, 200, 202]);
    assert.deepEqual(await messages(master), ['a', 'b', 'c']);
  });

  it('observes the duration of each append that waits beside a duplicate', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    await linesOf(master, { messages: ['a'], keys: ['a'] });
    await linesOf(master, { messages: ['b', 'c', 'a', 'd'], keys: ['b', 'c', 'a', 'd'] });
    const { body } = await request(`${master.url}/metrics`);
    assert.match(body, /^replicated_log_append_duration_seconds_count\{w="2"\} 5$/m);
  });

  it('treats messages with a single key as one batch', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    for (const status of [201, 200]) {
      const lines = await linesOf(master, { messages: ['a', 'b'], key: 'k' });
      assert.deepEqual([summarize(lines), lines[0]?.body.count], [[[0, 1, status, 1]], 2]);
    }
    const alone = await append(master, { messages: ['a', 'b'] }, { 'idempotency-key': 'k' });
    assert.equal(alone.status, 200);
  });

  it('returns 400 for a malformed request and appends nothing', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const rejections = [
      ['bad-idempotency-key', [{}, { keys: [] }, { keys: [1] }, { keys: ['1'], key: '1' }]],
      [
        'bad-request',
        [
          { messages: undefined, message: 'a', keys: ['1'] },
          { messages: [], keys: [] },
        ],
      ],
      ['w-exceeds-cluster', [{ keys: ['1'], w: 9 }]],
    ] as const;
    for (const [problem, bodies] of rejections) {
      for (const body of bodies)
        await assertStatus(
          `400 ${problem}`,
          post(`${master.url}/appends`, { messages: ['a'], ...body }),
        );
    }
    assert.deepEqual(await messages(master), []);
  });
});

/** Records the paths of the client's POST requests. Each is sent once `beforeSend` has resolved. */
function watchCalls(t: TestContext, beforeSend = (_path: string): unknown => null): string[] {
  const { fetch } = globalThis;
  const paths: string[] = [];
  t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
    if (init?.method === 'POST')
      await beforeSend(paths[paths.push(new URL(url).pathname) - 1] as string);
    return fetch(url, init);
  });
  return paths;
}

describe('concurrent append() calls', () => {
  it('are coalesced, and reach the log in call order', async (t) => {
    const { master } = await startCluster(t);
    const client = clientOf([master]);
    const calls = watchCalls(t);
    const texts = Array.from({ length: 25_000 }, (_, i) => `${i}`);
    // w=1, because an append that waits for other nodes may be retried.
    const receipts = await Promise.all(texts.map((text) => client.append(text, { w: 1 })));
    assert.deepEqual(
      receipts.map(({ seq }) => seq),
      texts.map((_, i) => i + 1),
    );
    assert.ok(
      receipts.every(({ status, count, w }) => status === 'acknowledged' && count === 1 && w === 1),
    );
    assert.equal(new Set(receipts.map(({ key }) => key)).size, texts.length);
    assert.deepEqual(await messages(master), texts);
    assert.ok(calls.length <= 5, `${calls}`);
    assert.equal(client.lastWritten, texts.length);
  });

  for (const rounds of [1, 50])
    it(`keep their own key, rejection, wait and signal, after ${rounds} sequential appends`, async (t) => {
      const { master, s1 } = await startCluster(t, { count: 1 });
      const client = clientOf([master]);
      await setFaults(s1, { errorRate: 1 });
      for (const _ of range(1, rounds)) await client.append('used', { key: 'used', w: 1 });
      const end = new AbortController();
      const waits = client.append('waits', { w: 2, signal: end.signal });
      const outcomes = await Promise.allSettled([
        client.append('one', { w: 1 }),
        client.append('other text', { key: 'used', w: 1 }),
        client.append('two', { w: 1, key: 'own' }),
        client.append('short', { w: 2, waitMs: 0 }),
        client.append('\ud800', { w: 1 }),
        client.append('three', { w: 1, signal: AbortSignal.abort(new Error('left')) }),
      ]);
      const results = outcomes.map((item) => {
        if (item.status === 'fulfilled') return item.value.status;
        return item.reason instanceof ProblemError ? item.reason.problem : item.reason.message;
      });
      const expected = ['acknowledged', 'idempotency-key-reused', 'acknowledged', 'pending'];
      assert.deepEqual(results, [...expected, 'bad-request', 'left']);
      end.abort(new Error('enough'));
      await assert.rejects(waits, /enough/);
      assert.deepEqual((await messages(master)).toSorted(), [
        'one',
        'short',
        'two',
        'used',
        'waits',
      ]);
    });
});

describe('pipelined append() calls', () => {
  it('do not overtake an append that was sent in its own request', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    let isDelayed = false;
    watchCalls(t, (path) => {
      if (path !== '/messages' || isDelayed) return null;
      isDelayed = true;
      return waitFor('the second append', async () => (await messages(master)).includes('b'));
    });
    const first = client.append('a');
    await waitFor('the first append to be in flight', () => isDelayed);
    const receipts = await Promise.all([first, client.append('b')]);
    assert.deepEqual(
      [receipts.map(({ seq }) => seq), await messages(master)],
      [
        [1, 2],
        ['a', 'b'],
      ],
    );
  });

  it('keep their order under load, with batches, large messages and rejected appends', async (t) => {
    const members = await startMembers(t);
    const client = clientOf(members.nodes);
    await client.append('used', { key: 'used' });
    const expected = ['used'];
    for (const round of range(1, 6)) {
      const singles = range(1, 600).map((i) => `${round} ${i}`);
      const all = [`${round}`.repeat(600_000), ['x', `${round}`], ...singles, ['y', 'z'], 'end'];
      const appends = all.map((item, index) => {
        if (index === 5) assert.rejects(client.append('other', { key: 'used' }), /key-reused/);
        if (index === 6) assert.rejects(client.append('bad', { w: 0 }), /bad-w/);
        return client.append(item);
      });
      for (const [index, { seq, count }] of (await Promise.all(appends)).entries()) {
        const texts = [all[index] as string | string[]].flat();
        assert.deepEqual([seq, count], [expected.length + 1, texts.length]);
        expected.push(...texts);
      }
    }
    assert.deepEqual((await client.read({ afterMyWrites: true })).messages, expected);
  });

  it('are not resent after cancellation, and call onSent if they may have been sent', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const end = new AbortController();
    let wasSent = false;
    const onSent = () => {
      wasSent = true;
    };
    watchCalls(t, async () => {
      if (end.signal.aborted) return;
      end.abort(new Error('enough'));
      throw new TypeError('fetch failed');
    });
    const cancelled = client.append('a', { signal: end.signal, onSent }).catch(() => wasSent);
    await client.append('b');
    assert.deepEqual([await cancelled, await messages(master)], [true, ['b']]);
  });

  it('report an unreachable node once and do not call onSent', async () => {
    const onRetry = ({ error }: { error: Error }) => {
      throw error;
    };
    const client = clientOf([{ url: `http://127.0.0.1:${await freePort()}` }], { onRetry });
    const onSent = () => assert.fail('no connection was made');
    const appends = ['a', 'b'].map((text) => client.append(text, { onSent }));
    await Promise.all(
      appends.map((item) => assert.rejects(item, /Error: no response from \S+ fetch/)),
    );
  });

  it('let the process exit when all are cancelled', async (t) => {
    const program = join(import.meta.dirname, './cancel-appends.ts');
    await new CommandRun(t, [...commandOf(program), `${await freePort()}`], {}).succeeded();
  });
});

describe('append() that the master rejects', () => {
  it('does not stop later appends from being coalesced', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const rejected = await Promise.allSettled(
      ['a', 'b'].map((text) => client.append(text, { w: 9 })),
    );
    for (const item of rejected) {
      assert.equal(item.status === 'rejected' && item.reason.problem, 'w-exceeds-cluster');
    }
    const calls = watchCalls(t);
    await Promise.all(['c', 'd'].map((text) => client.append(text)));
    assert.deepEqual(calls, ['/appends']);
  });
});

it('members that forward appends', async (t) => {
  const [, master, other] = await startElected(t);

  await t.test(
    'get one 421 for the whole bulk request from a node that is not the master',
    async () => {
      await mustAppend(master, { message: 'a', w: 'all' }, { 'idempotency-key': 'a' });
      // The member knows the first key, but must not handle the appends separately.
      const body = { messages: ['a', 'b'], keys: ['a', 'b'] };
      await assertStatus(
        '421 not-master',
        post(`${other.url}/appends`, body, { [FORWARDED]: '1' }),
      );
    },
  );

  await t.test('forward an NDJSON line, even without a final newline', async () => {
    const { length } = await health(master);
    const lines = [
      { messages: ['a', 'b'], key: 'batch' },
      { messages: ['c', 'd'], keys: ['c', 'd'], w: 1 },
    ];
    for (const [index, line] of lines.entries()) {
      const headers = { 'content-type': 'application/x-ndjson' };
      const { body } = await request(`${other.url}/appends`, {
        method: 'POST',
        headers,
        body: JSON.stringify(line),
      });
      assert.deepEqual(summarize([JSON.parse(body)]), [
        [0, index + 1, 201, length + 2 * index + 1],
      ]);
    }
    assert.deepEqual((await messages(master)).slice(length), ['a', 'b', 'c', 'd']);
  });

  await t.test('keep the write concern of an append with If-Match: *', async () => {
    const { status, body } = await append(other, { message: 'a', w: 1 }, { 'if-match': '*' });
    assert.deepEqual([status, body.w], [201, 1]);
  });

  await t.test('coalesce concurrent appends and respond to each client', async () => {
    const { length } = await health(master);
    const keyed = (i: number) => ({ 'idempotency-key': `key ${i}` });
    const appends = Array.from({ length: 100 }, (_, i) =>
      append(other, { message: `${i}` }, keyed(i)),
    );
    const responses = await Promise.all([...appends, append(other, { message: 'x' }, keyed(0))]);
    const statuses = responses.map(({ status }) => status);
    assert.equal(statuses.filter((status) => status === 201).length, 100);
    assert.equal(statuses.filter((status) => status === 422).length, 1);
    const log = (await messages(master)).slice(length);
    for (const { status, body, headers } of responses) {
      if (status !== 201) continue;
      assert.equal(headers.get('location'), `/messages/${body.seq}`);
      assert.equal(body.duplicate, undefined);
    }
    assert.equal(new Set(log).size, 100);
    const lines = await linesOf(other, { messages: ['y', 'z'], keys: ['y', 'z'] });
    assert.deepEqual(summarize(lines), [[0, 2, 201, length + 101]]);
  });
});
