/** The queues in which the searching requests of a consumer wait for their turn. */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { range } from '../../../../../harness/support/range.ts';
import { RequestQueues } from '../../../../../src/lib/server/api/consumers/request-queues.ts';
import { QUEUED_REQUESTS_MAX } from '../../../../../src/lib/server/api/limits.ts';

function createQueues() {
  const queues = new RequestQueues();
  const started: string[] = [];
  const send = (name: string, { consumer = 'c', mayBypass = (): boolean => false } = {}) => {
    const res = Object.assign(new EventEmitter(), { destroyed: false, req: { socket: {} } });
    let end = (_?: Promise<void>) => {};
    const serve = () => {
      started.push(name);
      return new Promise<void>((resolve) => (end = resolve));
    };
    const ended = queues.run(consumer, res as unknown as ServerResponse, serve, mayBypass);
    return {
      problem: ended.catch((error) => error.problem),
      finish(result?: Promise<void>) {
        end(result);
        return nextTurn();
      },
      disconnect() {
        Object.assign(res, { destroyed: true }).emit('close');
        return nextTurn();
      },
    };
  };
  return { send, started };
}

describe('RequestQueues', () => {
  it("runs one request of each consumer at a time, in order, also after a request's error", async () => {
    const { send, started } = createQueues();
    const [a, b] = [send('a'), send('b'), send('c'), send('other', { consumer: 'other' })];
    await a.finish();
    assert.deepEqual(started, ['a', 'other', 'b']);
    await b.finish(Promise.reject(new Error()));
    assert.deepEqual(started, ['a', 'other', 'b', 'c']);
  });

  it('drops a waiting request whose client has disconnected', async () => {
    const { send, started } = createQueues();
    const [a, b] = [send('a'), send('b'), send('c')];
    await b.disconnect();
    await a.finish();
    assert.deepEqual(started, ['a', 'c']);
  });

  it('keeps the turn of a running request whose client has disconnected', async () => {
    const { send, started } = createQueues();
    const [a] = [send('a'), send('b')];
    await a.disconnect();
    assert.deepEqual(started, ['a']);
  });

  it('starts a request at once when it no longer needs a search', async () => {
    const { send, started } = createQueues();
    let isApplied = false;
    const [a] = [send('a'), send('b'), send('c'), send('retry', { mayBypass: () => isApplied })];
    isApplied = true;
    await a.finish();
    assert.deepEqual(started, ['a', 'retry', 'b']);
  });

  it('rejects with 503 while 1,000 requests wait, and counts no disconnected one', async () => {
    const { send } = createQueues();
    const all = range(0, QUEUED_REQUESTS_MAX).map(() => send('a'));
    assert.equal(await send('b').problem, 'overloaded');
    await all[1]?.disconnect();
    assert.equal(await Promise.race([send('c').problem, nextTurn('waits')]), 'waits');
  });
});
