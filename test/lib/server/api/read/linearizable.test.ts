/**
 * `readConcern=linearizable` and `GET /read-index`: when they respond, and how they are rejected.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveRoutes } from '../../../../../harness/server/api/served-routes.ts';
import { assertStatus } from '../../../../../harness/support/http/client.ts';
import type { ReadEnd } from '../../../../../src/lib/server/core/concerns/read-barrier.ts';
import type { ConfirmEnd } from '../../../../../src/lib/server/core/concerns/read-index.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import type { Rejection } from '../../../../../src/lib/server/core/rejection.ts';

/** A fake master with the messages A to E, of which A to C are initially committed. */
class FakePort {
  readonly core;
  /** The timeout of each requested leadership check, in ms. */
  readonly timeouts: number[] = [];
  confirmation: ConfirmEnd | Rejection = 'confirmed';
  /** How many more messages each wait commits, and how that wait ends. */
  committing: readonly [count: number, end: ReadEnd] = [1, 'acked'];
  stopping = new AbortController().signal;
  #now = 100;

  constructor() {
    const log = new Log();
    log.append(packMessages(['A', 'B', 'C', 'D', 'E']), { epoch: 1, writer: 'w' });
    const logState = { logId: 'L', logEpoch: 1, epoch: 1, length: 5, committed: 3 };
    const confirmRead: unknown = this.confirmRead.bind(this);
    const activeMaster = { confirmRead, cancelRead: () => {}, holders: () => ({}) };
    this.core = { ...logState, log, role: 'master', activeMaster };
  }

  now(): number {
    return this.#now;
  }

  confirmRead(deadline: number, _now: number, onEnd: (end: ConfirmEnd) => void): object {
    this.timeouts.push(deadline - this.#now);
    const { confirmation } = this;
    if (typeof confirmation !== 'string') return confirmation;
    setImmediate(onEnd, confirmation);
    return {};
  }

  awaitVisible(_seq: number, deadline: number, onEnd: (end: ReadEnd) => void): object {
    const [count, end] = this.committing;
    this.core.committed += count;
    if (end === 'timeout') this.#now = deadline;
    setImmediate(onEnd, end);
    return {};
  }

  cancelRead(): void {}
  after(): void {}
}

async function serve(t: TestContext) {
  const port = new FakePort();
  return {
    port,
    ask: await serveRoutes(t, port, () => assert.fail('the master must not fetch a read index')),
  };
}

const LIST = '/messages?readConcern=linearizable';

describe('readConcern=linearizable on the master', () => {
  it('returns every entry that existed at the time of the request, once it is committed', async (t) => {
    const { port, ask: call } = await serve(t);
    const { status, body, headers } = await call(LIST);
    assert.deepEqual([status, body], [200, ['A', 'B', 'C', 'D', 'E']]);
    assert.equal(headers.get('log-committed'), '5');
    assert.deepEqual(port.timeouts, [5000]);
    assert.deepEqual((await call(`${LIST}&from=4&limit=1`)).body, ['D']);
    assert.equal((await call('/messages/6?readConcern=linearizable')).status, 404);
  });

  const rejections: [end: ConfirmEnd | Rejection, status: number, problem: string][] = [
    ['timeout', 503, 'not-linearizable'],
    ['fenced', 503, 'not-linearizable'],
    ['stopping', 503, 'shutting-down'],
    [{ kind: 'rejected', problem: 'recovering', reason: null }, 503, 'recovering'],
    [{ kind: 'rejected', problem: 'fenced', epoch: 4 }, 503, 'fenced'],
    [{ kind: 'rejected', problem: 'overloaded', limit: 9 }, 503, 'overloaded'],
  ];
  for (const [end, status, problem] of rejections) {
    it(`is rejected with ${problem} after ${JSON.stringify(end)}`, async (t) => {
      const { port, ask: call } = await serve(t);
      port.confirmation = end;
      for (const path of [LIST, '/messages/1?readConcern=linearizable', '/read-index']) {
        await assertStatus(`${status} ${problem}`, call(path));
      }
    });
  }

  it('gets 503 if the entries are not committed in time, or the node stops', async (t) => {
    const { port, ask: call } = await serve(t);
    port.committing = [1, 'timeout'];
    const body = await assertStatus('503 not-linearizable', call(LIST));
    assert.match(body.detail, /commit index is 4, and has not reached the read index 5 yet$/);
    port.committing = [0, 'stopping'];
    await assertStatus('503 shutting-down', call(LIST));
  });
});

describe('readConcern=linearizable on a member whose master changes', () => {
  async function serveMember(t: TestContext, onFetch: (port: FakePort) => number | null) {
    const port = new FakePort();
    port.core.role = 'secondary';
    return serveRoutes(t, port, async () => onFetch(port));
  }

  it('fetches the read index again', async (t) => {
    const lengths = [null, 3];
    const call = await serveMember(t, () => lengths.shift() ?? null);
    assert.deepEqual((await call(LIST)).body, ['A', 'B', 'C']);
  });

  it('is confirmed by the member itself once that is the master', async (t) => {
    const call = await serveMember(t, (port) => {
      port.core.role = 'master';
      return null;
    });
    assert.deepEqual((await call(LIST)).body, ['A', 'B', 'C', 'D', 'E']);
  });

  it('gets 503 if the member stops', async (t) => {
    const call = await serveMember(t, (port) => {
      port.stopping = AbortSignal.abort();
      return null;
    });
    await assertStatus('503 shutting-down', call(LIST));
  });
});

describe('GET /read-index', () => {
  it('returns the length at the time of the request, and the epoch', async (t) => {
    const { port, ask: call } = await serve(t);
    assert.deepEqual((await call('/read-index')).body, { length: 5, epoch: 1 });
    assert.equal((await call('/read-index?waitMs=70')).status, 200);
    assert.deepEqual(port.timeouts, [5000, 70]);
  });
});
