import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { preparing } from '../../../../../harness/server/support.ts';
import { readyForMore } from '../../../../../src/lib/server/http/inbound/request-context.ts';

describe('readyForMore', () => {
  const fakeResponse = (state: { writableNeedDrain: boolean; destroyed: boolean }) =>
    Object.assign(new EventEmitter(), state) as EventEmitter & ServerResponse;

  it('yields to the event loop even if the response drains immediately', async () => {
    const res = fakeResponse({ writableNeedDrain: true, destroyed: false });
    let hasYielded = false;
    setImmediate(() => {
      hasYielded = true;
    });
    process.nextTick(() => res.emit('drain'));
    await readyForMore(res);
    assert(hasYielded);
    assert.deepEqual(res.eventNames(), []);
  });

  it('does not wait for a client that has disconnected', async () => {
    await readyForMore(fakeResponse({ writableNeedDrain: false, destroyed: true }));
    const res = fakeResponse({ writableNeedDrain: true, destroyed: false });
    process.nextTick(() => res.emit('close'));
    await readyForMore(res);
    assert.deepEqual(res.eventNames(), []);
  });
});

describe('Log-Epoch', () => {
  it('is the epoch that wrote the log, so truncated entries were served under an older epoch', async (t) => {
    const { url, core, feed } = await serveSecondary(t);
    const old = { epoch: 1, writer: 'A', firstSeq: 1 };
    feed(1, 1, ['a', 'x'], { writer: 'A', epochs: [old] });
    core.heartbeat(preparing({ logId: 'L', epoch: 2, writer: 'B' }));
    const read = async () => {
      const response = await fetch(`${url}/messages`);
      return [response.headers.get('log-epoch'), await response.json()];
    };
    assert.deepEqual(await read(), ['1', ['a', 'x']]);
    const health = (await (await fetch(`${url}/health`)).json()) as { epoch: number };
    assert.equal(health.epoch, 2);
    feed(2, 2, ['b'], { writer: 'B', epochs: [old, { epoch: 2, writer: 'B', firstSeq: 2 }] });
    assert.deepEqual(await read(), ['2', ['a', 'b']]);
  });
});
