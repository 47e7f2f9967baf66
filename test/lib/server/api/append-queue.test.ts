/** Appends that need blocks from disk: their order, and that they do not hold up other clients. */

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/api/serve.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { SimColdLog } from '../../../../harness/simulator/world/sim-cold-log.ts';
import { append, post, request } from '../../../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../../../harness/support/http/raw.ts';
import { range } from '../../../../harness/support/range.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import { SLICE_STEPS_MAX } from '../../../../src/lib/server/core/append-queue.ts';
import { STEP_KEYS_MAX } from '../../../../src/lib/server/core/keys/key-lookup.ts';
import type { TieredKeys } from '../../../../src/lib/server/core/keys/log-keys.ts';
import { type Journal, MEMORY } from '../../../../src/lib/server/core/log/journal.ts';
import { memoryBudget } from '../../../../src/lib/server/http/memory-budget.ts';
import { Logger } from '../../../../src/lib/server/runtime/logging/logger.ts';
import { buildRole, parseConfig } from '../../../../src/lib/server/runtime/start.ts';

const NDJSON = { 'content-type': 'application/x-ndjson' };

/**
 * A single master with `a` and `b` on disk and `c` in memory, each with its text as its key. The
 * test decides when a block is loaded.
 */
async function startMaster(t: TestContext) {
  const cold = new SimColdLog(2, 1);
  const journal: Journal = { ...MEMORY, cold, sealIfFull: (...args) => cold.sealIfFull(...args) };
  const replica = new ConsumerReplica(journal);
  const logger = new Logger('m', 'error', 'json', (line) => assert.fail(line));
  const { driver, routes } = buildRole(parseConfig('master', {}), logger, replica);
  driver.start();
  t.after(() => driver.close());
  const url = await serve(t, routes);
  const send = (text: string, signal?: AbortSignal) =>
    append({ url }, { message: text }, { 'idempotency-key': text }, signal);
  for (const text of 'abc') assert.equal((await send(text)).status, 201);
  const untilLoading = () => waitFor('a prefetch', () => cold.prefetches.length > 0);
  /** Completes all prefetches until `isDone`. */
  const loadUntil = (isDone: () => boolean) =>
    waitFor('the appends to be placed', () => {
      while (cold.prefetches.length > 0) cold.completePrefetch(1);
      return isDone();
    });
  const lookups = (replica.keys as TieredKeys).sealListeners;
  return { url, cold, log: replica.log, lookups, send, untilLoading, loadUntil };
}

const bulkOf = (...texts: string[]) => ({ messages: texts, keys: texts });

describe('an append that waits for a block', () => {
  it('does not delay another connection, and finds what that one has appended', async (t) => {
    const { url, log, lookups, send, untilLoading, loadUntil } = await startMaster(t);
    const waiting = post(`${url}/appends`, bulkOf('x', 'a', 'y'));
    await untilLoading();
    assert.equal(memoryBudget.bodies.used, '"x","a","y",'.length);
    // These seal the segment with `x`.
    for (const text of 'xdef') assert.equal((await send(text)).status, 201);
    await loadUntil(() => log.length > 7);
    const results = (await waiting).body.trim().split('\n').map(JSON.parse);
    assert.deepEqual(
      results.map(({ status, body }: { status: number; body: { seq: number } }) => [
        status,
        body.seq,
      ]),
      [
        [200, 4],
        [200, 1],
        [201, 8],
      ],
    );
    assert.deepEqual([lookups.size, memoryBudget.bodies.used], [0, 0]);
  });

  it('is not overtaken by the later lines of its bulk stream', async (t) => {
    const { url, log, untilLoading, loadUntil } = await startMaster(t);
    // More than one chunk, so that the node pauses the stream and has to resume it.
    const large = range(1, 9).map((n) => ({ messages: ['.'.repeat(50_000)], keys: [`${n}`] }));
    const lines = [bulkOf('x', 'a'), bulkOf('y'), ...large, bulkOf('z')];
    const body = lines.map((line) => JSON.stringify(line)).join('\n');
    const response = request(`${url}/appends`, { method: 'POST', headers: NDJSON, body });
    await untilLoading();
    assert.equal(log.length, 3);
    await loadUntil(() => log.length === 15);
    assert.equal((await response).status, 200);
    assert.equal(
      messagesOf(log)
        .map(([first]) => first)
        .join(''),
      'abcxy.........z',
    );
  });

  it('is not overtaken by a request that is pipelined behind it', async (t) => {
    const { url, log, untilLoading, loadUntil } = await startMaster(t);
    const format = (body: string) =>
      `POST /appends HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    const bodies = [bulkOf('x', 'a'), bulkOf('y')];
    openRaw(t, { url }).send(bodies.map((body) => format(JSON.stringify(body))).join(''));
    await untilLoading();
    await loadUntil(() => log.length === 5);
    assert.deepEqual(messagesOf(log), [...'abcxy']);
  });

  it('is not overtaken while its condition is searched', async (t) => {
    const { url, log, untilLoading, loadUntil } = await startMaster(t);
    await append({ url }, { message: 'd', tags: ['old', 'one'] });
    await append({ url }, { message: 'e', tags: ['old', 'other'] });
    await append({ url }, { messages: ['f', 'g'] });
    await append({ url }, { message: 'h' });
    const bodies = [
      { message: 'x', unless: { tags: ['one', 'other'] } },
      { message: 'y', tags: ['one', 'other'] },
    ];
    openRaw(t, { url }).send(bodies.map((body) => rawAppend(body)).join(''));
    await untilLoading();
    await loadUntil(() => log.length === 10);
    assert.deepEqual(messagesOf(log).slice(-2), [...'xy']);
  });

  it('is dropped if its line is cancelled', async (t) => {
    const { url, log, lookups, loadUntil } = await startMaster(t);
    const lines = [bulkOf('x', 'a'), { left: 0 }, bulkOf('y')];
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
    const response = request(`${url}/appends`, { method: 'POST', headers: NDJSON, body });
    await loadUntil(() => log.length > 3);
    await response;
    assert.deepEqual([messagesOf(log), lookups.size], [[...'abcy'], 0]);
  });
});

it('the index lookups of all requests together are limited in each turn', async (t) => {
  const { url, cold, log } = await startMaster(t);
  // With a stopped clock, only the number of steps ends a slice.
  const now = performance.now();
  t.mock.method(performance, 'now', () => now);
  let inTurn = 0;
  let largest = 0;
  cold.blocksWithKey = () => {
    if (inTurn === 0)
      setImmediate(() => {
        inTurn = 0;
      });
    inTurn += 1;
    largest = Math.max(largest, inTurn);
    return [];
  };
  const lines = range(1, 5).map((line) => bulkOf(...range(1, 10_000).map((n) => `${line}.${n}`)));
  cold.sealIfFull = () => false;
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  await request(`${url}/appends`, { method: 'POST', headers: NDJSON, body });
  assert.equal(log.length, 50_003);
  assert.ok(largest <= 2 * SLICE_STEPS_MAX * STEP_KEYS_MAX, `${largest} lookups in one turn`);
});
