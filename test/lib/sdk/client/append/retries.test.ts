/** Appends share requests and backoffs, but each has its own retry budget, wait and write concern. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type Fault, startLossyProxy } from '../../../../../harness/sdk/client/lossy-proxy.ts';
import {
  accept,
  clientOf,
  fakeNode,
  type Handler,
  inTurn,
  json,
  RECEIPT,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { append, health, messages } from '../../../../../harness/support/http/client.ts';
import { startDegraded, startMaster } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';
import type { ProblemError, Retry } from '../../../../../src/client.ts';

const reset: Handler = (res) => res.destroy();
const pending: Handler = (res) => json(res, 202, { ...RECEIPT, w: 2, pending: ['s1'] });

/** Stops `performance.now`. The result moves it forward. */
function stopClock(t: TestContext): (ms: number) => void {
  let nowMs = Math.ceil(performance.now());
  t.mock.method(performance, 'now', () => nowMs);
  return (ms) => {
    nowMs += ms;
  };
}

/** Calls `work`, and then responds. */
function after(work: () => void, respond: Handler): Handler {
  return (...request) => {
    work();
    respond(...request);
  };
}

describe('onRetry of pending appends', () => {
  it('counts the failures of each append from its own call', async (t) => {
    const counts: number[] = [];
    let later: Promise<unknown> | undefined;
    const onRetry = ({ failures, error }: Retry) => {
      counts.push(failures);
      if (failures === 3) throw error;
      later ??= assert.rejects(client.append('b'));
    };
    const { client } = await fakeNode(t, reset, { onRetry });
    await assert.rejects(client.append('a'));
    await later;
    assert.deepEqual(counts, [1, 2, 3, 2, 3]);
  });

  it('counts failingMs from the last poll that got a response', async (t) => {
    const advance = stopClock(t);
    const times: number[] = [];
    const slowPoll = after(() => advance(60_000), pending);
    const respond = inTurn(
      pending,
      slowPoll,
      after(() => advance(7), reset),
      accept,
    );
    const onRetry = ({ failingMs }: Retry) => times.push(failingMs);
    await (await fakeNode(t, respond, { onRetry })).client.append('a');
    assert.deepEqual(times, [7]);
  });

  it('is called once for appends of the same tick and write concern, which a throw rejects together', async (t) => {
    let calls = 0;
    const onRetry = ({ error }: Retry) => {
      calls += 1;
      if (calls === 1) throw error;
    };
    const { client } = await fakeNode(t, inTurn(reset, accept), { onRetry });
    const outcomes = await Promise.allSettled([2, 2, 1].map((w) => client.append('a', { w })));
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      ['rejected', 'rejected', 'fulfilled'],
    );
  });

  it('is called once per backoff and once per rejection, with 100,000 appends', async (t) => {
    let calls = 0;
    const onRetry = ({ failures, error }: Retry) => {
      calls += 1;
      if (failures === 3) throw error;
    };
    const { client, seen } = await fakeNode(t, reset, { onRetry });
    const appends = range(1, 100_000).map((index) => client.append('a', { w: 1 + (index % 2) }));
    assert((await Promise.allSettled(appends)).every(({ status }) => status === 'rejected'));
    assert.deepEqual([calls, seen.length], [2 + 100_000, 3]);
  });
});

describe('waitMs of an append', () => {
  /** No stall warning, which the jumps of the clock would trigger. */
  const SILENT = { onRetry: () => {} };

  /** The `Prefer` of each request of one append, if the first attempt takes 1 s and fails so. */
  async function recordWaits(t: TestContext, failure: Handler, waitMs: number): Promise<unknown[]> {
    const advance = stopClock(t);
    const respond = inTurn(
      after(() => advance(1000), failure),
      pending,
    );
    const { client, seen } = await fakeNode(t, respond, SILENT);
    assert.equal((await client.append('a', { waitMs })).status, 'pending');
    return seen.map(({ headers }) => headers.prefer);
  }

  it('starts again when a master responds after an outage', async (t) => {
    assert.deepEqual(await recordWaits(t, reset, 1000), ['wait=1', 'wait=0', 'wait=1']);
  });

  it('does not start again if it is 0', async (t) => {
    assert.deepEqual(await recordWaits(t, reset, 0), ['wait=0', 'wait=0']);
  });

  it('does not start again after a rejection by a master that stays', async (t) => {
    const readOnly = rejectWith(503, 'read-only');
    assert.deepEqual(await recordWaits(t, readOnly, 1000), ['wait=1', 'wait=0']);
  });

  it('starts again when a poll finds that a new master lacks the append', async (t) => {
    const advance = stopClock(t);
    const lost = after(() => advance(1000), rejectWith(412, 'out-of-order'));
    const respond = inTurn(
      after(() => advance(2000), pending),
      lost,
      pending,
      accept,
    );
    const { client } = await fakeNode(t, respond, SILENT);
    assert.equal((await client.append('a', { waitMs: 3000 })).status, 'acknowledged');
  });

  it('starts again at most three times, behind a proxy that closes every long poll', async (t) => {
    const advance = stopClock(t);
    const respond: Handler = (res, request, index) => {
      const isLong = request.headers.prefer !== 'wait=0';
      (isLong ? after(() => advance(1000), reset) : pending)(res, request, index);
    };
    const { client, seen } = await fakeNode(t, respond, SILENT);
    assert.equal((await client.append('a', { waitMs: 1000 })).status, 'pending');
    assert.equal(seen.length, 8);
  });
});

describe('at a master that has no room for another waiter', () => {
  async function startFull(t: TestContext, onRetry: (retry: Retry) => void) {
    const { master, startSecond } = await startDegraded(t, { MAX_WAITING: 1 });
    append(master, { message: 'waiter', w: 3 }).catch(() => {});
    await waitFor('a waiter', async () => (await health(master)).waiting === 1);
    const client = clientOf([master], { onRetry, signal: AbortSignal.timeout(DEADLINE_MS) });
    return { master, client, startSecond };
  }

  it('appends that hold up no other are not stored', async (t) => {
    const { master, client } = await startFull(t, ({ failures, error }) => {
      if (failures === 2) throw error;
    });
    const appends = ['a', 'b'].map((text) => client.append(text, { w: 3 }));
    for (const call of appends) await assert.rejects(call, { problem: 'overloaded' });
    assert.deepEqual(await messages(master), ['waiter']);
  });

  it('a throw from onRetry rejects the blocked append unstored, and not the one behind it', async (t) => {
    const { master, client } = await startFull(t, ({ error }) => {
      throw error;
    });
    await client.append('a', { w: 1 });
    const blocked = assert.rejects(client.append('b', { w: 3 }), { problem: 'overloaded' });
    await Promise.all([blocked, client.append('c', { w: 1 })]);
    assert.deepEqual(await messages(master), ['waiter', 'a', 'c']);
  });

  it('a stored append is still limited by onRetry, and by its waitMs', async (t) => {
    let isLimited = false;
    const { master, client } = await startFull(t, ({ error }) => {
      if (isLimited) throw error;
    });
    const blocked = client.append('a', { w: 3 });
    assert.equal((await client.append('b', { w: 3, waitMs: 1000 })).status, 'pending');
    isLimited = true;
    await assert.rejects(blocked, ({ fields }: ProblemError) => fields.appended === true);
    assert.deepEqual(await messages(master), ['waiter', 'a', 'b']);
  });

  it('a busy client keeps its order, and only its w=3 appends wait', async (t) => {
    const { master, client, startSecond } = await startFull(t, () => {});
    const blocked = [];
    const texts = range(1, 120).map(String);
    for (const [index, text] of texts.entries()) {
      if (index % 3 === 0) blocked.push(client.append(text, { w: 3 }));
      else await client.append(text, { w: 1 });
    }
    await startSecond();
    for (const { acked } of await Promise.all(blocked)) assert.equal(acked.length, 3);
    assert.deepEqual(await messages(master), ['waiter', ...texts]);
  });
});

it('an overloaded append that did not ask to wait is retried only after Retry-After', async (t) => {
  const overloaded = rejectWith(503, 'overloaded', {}, { 'retry-after': '1' });
  const { client, seen } = await fakeNode(t, inTurn(overloaded, accept));
  await Promise.all([client.append('a', { w: 3, waitMs: 0 }), client.append('b', { w: 1 })]);
  const [first, second] = seen.map(({ at }) => at) as [number, number];
  assert(second - first >= 999, `${second - first} ms`);
});

it('the retries of one append do not open a bulk stream', async (t) => {
  const master = await startMaster(t, []);
  let failuresLeft = 0;
  const fault = (): Fault => (failuresLeft-- > 0 ? 'reset' : null);
  const proxy = await startLossyProxy(t, { target: () => master.url, fault });
  const client = clientOf([proxy], { onRetry: () => {} });
  await client.append('before the outage');
  failuresLeft = 20;
  await client.append('during the outage');
  assert.deepEqual([...new Set(proxy.requests.map(({ path }) => path))], ['/messages']);
});
