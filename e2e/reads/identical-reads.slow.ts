/**
 * Reads are byte-for-byte identical on every node: the master, a secondary that received the log
 * frame by frame, a secondary restarted from its disk, and a master that recovered the log from
 * that secondary. This holds for any sequence of appends, masters and truncations.
 */

import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import * as fc from 'fast-check';
import { serve } from '../../harness/server/api/serve.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import type { LogView, NodePort } from '../../src/lib/server/api/ports.ts';
import { listRoute } from '../../src/lib/server/api/read/messages.ts';
import { ConsumerReplica } from '../../src/lib/server/consumers/table/replica.ts';
import type { LogKeys } from '../../src/lib/server/core/keys/log-keys.ts';
import { Applier } from '../../src/lib/server/core/log/apply.ts';
import type { Log } from '../../src/lib/server/core/log/log.ts';
import { frameEnd } from '../../src/lib/server/core/replication/frame-end.ts';
import { type FrameResponse, Secondary } from '../../src/lib/server/core/secondary.ts';
import { openStorage, type Storage } from '../../src/lib/server/storage/storage.ts';
import { readAppend } from '../../src/lib/server/wire/append-body.ts';
import { encodeFrame, readFrame } from '../../src/lib/server/wire/frame.ts';

/** Small, so that most epoch lists are split into parts. */
const FRAME_EPOCHS = 2;
const FORMS = ['application/json', 'application/x-ndjson'];

interface LogState {
  readonly log: Log;
  readonly keys: LogKeys;
}

const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 12 }).map((value) => JSON.stringify(value.toWellFormed())),
  fc.constantFrom(
    ...'"" "\\u0041" "\\/" "\\ud83d\\ude00" "\u007f" "\u2028" "[\\"a\\"]"'.split(' '),
  ),
  fc.integer({ min: 0, max: 3000 }).map((length) => `"${'ї'.repeat(length)}"`),
);
const appending = fc.record({
  texts: fc.array(text, { minLength: 1, maxLength: 5 }),
  comma: fc.constantFrom(',', ', ', ' ,\n'),
  isKeyed: fc.boolean(),
});
/**
 * One master: how much of the previous log it keeps, what it appends, and how much it replicates.
 */
const masterLifetime = fc.record({
  restored: fc.double({ min: 0, max: 1, noNaN: true }),
  appends: fc.array(appending, { maxLength: 6 }),
  sent: fc.oneof(fc.constant(1), fc.double({ min: 0, max: 1, noNaN: true })),
  frameBytes: fc.integer({ min: 1, max: 200 }),
});
const paging = fc.record({
  from: fc.integer({ min: 1, max: 60 }),
  limit: fc.oneof(fc.constant(null), fc.integer({ min: 1, max: 60 })),
  form: fc.constantFrom(...FORMS),
});

/** The frames of the entries `from..to`, as lines. The first frames carry the epoch list. */
function* encodeFrames(
  { log, keys }: LogState,
  origin: Origin,
  from: number,
  to: number,
  bytesMax: number,
) {
  const { epochs } = log;
  let offset = 0;
  const encode = (first: number, last: number, isFirst: boolean, hasMore: boolean) => {
    const starts = epochs.slice(offset, hasMore ? offset + FRAME_EPOCHS : undefined);
    const epochList = isFirst ? starts : null;
    const part = { offset, hasMore };
    const frame = { ...origin, log, keys, from: first, to: last, epochs: epochList, part };
    return Buffer.concat(encodeFrame(frame)).subarray(0, -1);
  };
  for (; epochs.length - offset > FRAME_EPOCHS; offset += FRAME_EPOCHS) {
    yield encode(from, from - 1, true, true);
  }
  yield encode(from, from - 1, true, false);
  for (let seq = from; seq <= to;) {
    const end = frameEnd(log, keys, seq, to, bytesMax);
    yield encode(seq, end, false, false);
    seq = end + 1;
  }
}

type Origin = { readonly logId: string; readonly epoch: number; readonly writer: string };

/** Starts `count` servers, each of which serves the log at its index in `views`. */
async function serveViews(t: TestContext, count: number) {
  const views: LogView[] = [];
  const urls: string[] = [];
  for (let index = 0; index < count; index += 1) {
    const port = {
      get core() {
        return views[index] as LogView;
      },
      now: () => 0,
      staleness: () => null,
    } as unknown as NodePort;
    urls.push(await serve(t, [listRoute(port)]));
  }
  return { views, urls };
}

function openDisk(path: string): Promise<Storage> {
  return openStorage(path, {
    fsync: 'never',
    onSynced: () => {},
    onFailed: (error) => {
      throw error;
    },
  });
}

function createSecondary({ journal, restored }: Storage): Secondary {
  const faults = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };
  const config = { nodeId: 's', bootId: 'B', faults };
  return new Secondary(config, () => {}, new ConsumerReplica(journal, restored));
}

function createView({ log }: LogState, logEpoch: number): LogView {
  const { length } = log;
  return { log, length, logId: 'L', logEpoch, committed: length } as LogView;
}

describe('GET /messages on every node', () => {
  it('returns identical bytes for any history, key, message and page', async (t) => {
    const { views, urls } = await serveViews(t, 4);
    const directory = newDirectory(t);
    let runs = 0;
    let truncations = 0;

    const incarnations = fc.array(masterLifetime, { minLength: 1, maxLength: 6 });
    const pages = fc.array(paging, { minLength: 4, maxLength: 8 });
    await fc.assert(
      fc.property(incarnations, pages, async (masters, requests) => {
        runs += 1;
        const path = join(directory, String(runs));
        const storage = await openDisk(path);
        const secondary = createSecondary(storage);
        const master = new ConsumerReplica();
        master.begin('L');
        let keys = 0;
        for (const [index, { restored, appends, sent, frameBytes }] of masters.entries()) {
          const origin = { logId: 'L', epoch: index + 1, writer: `w${index}` };
          master.truncate(Math.floor(restored * master.log.length));
          master.promise(origin);
          master.beginEpoch(origin);
          for (const { texts, comma, isKeyed } of appends) {
            const body = Buffer.from(`{"messages":[${texts.join(comma)}]}`);
            const { messages } = readAppend(body, 100_000);
            const first = master.log.length + 1;
            keys += 1;
            const key = `"\\key ${keys}`;
            const keyed = messages.ends.map((_, i) => [first + i, key] as const);
            assert(master.append(messages, origin, isKeyed ? keyed : []));
          }
          const isLast = index === masters.length - 1;
          const to = isLast ? master.log.length : Math.floor(sent * master.log.length);
          push(
            secondary,
            encodeFrames(master, origin, 1, master.keys.runStart(to + 1) - 1, frameBytes),
          );
        }
        truncations += secondary.discarded > 0 ? 1 : 0;
        await storage.close();
        const opened = await openDisk(path);
        const restarted = createSecondary(opened);
        const recovered = new ConsumerReplica();
        const applier = new Applier(recovered, 'B', () => {});
        const origin = { logId: 'L', epoch: 99, writer: 'next' };
        for (const line of encodeFrames(restarted, origin, 1, restarted.length, 50)) {
          assert.equal(applier.applyFrame(readFrame(line)), null);
        }
        for (const [index, node] of [master, secondary, restarted, recovered].entries()) {
          assert.deepEqual(node.keys.within(1, 1000), master.keys.within(1, 1000));
          views[index] = createView(node, masters.length);
        }
        for (const page of requests) await assertSame(urls, page);
        await opened.close();
        fs.rmSync(path, { recursive: true });
      }),
      { numRuns: 60, seed: 7 },
    );
    assert(truncations > 5, `only ${truncations} histories had a truncation`);
  });
});

function push(secondary: Secondary, lines: Iterable<Uint8Array>): void {
  for (const line of lines) {
    const results: FrameResponse[] = [];
    secondary.receive(readFrame(line), [0.5, 0.5], 0, (result) => results.push(result));
    assert.equal(results[0]?.kind, 'ack', JSON.stringify(results));
  }
}

async function assertSame(
  urls: readonly string[],
  { from, limit, form }: { from: number; limit: number | null; form: string },
): Promise<void> {
  const query = `?from=${from}${limit === null ? '' : `&limit=${limit}`}`;
  const results = await Promise.all(
    urls.map(async (url) => {
      const response = await fetch(`${url}/messages${query}`, { headers: { accept: form } });
      const names = ['etag', 'log-length', 'log-epoch', 'log-id', 'content-length'];
      const headers = names.map((name) => response.headers.get(name));
      const bytes = Buffer.from(await response.arrayBuffer());
      return { status: response.status, headers, bytes: bytes.toString('latin1') };
    }),
  );
  assert.equal(results[0]?.status, 200);
  for (const result of results) assert.deepEqual(result, results[0]);
}
