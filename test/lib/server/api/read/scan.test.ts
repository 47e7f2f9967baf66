/** The scan of pages and tails, with a disk and a client whose pauses the test controls. */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimColdLog } from '../../../../../harness/simulator/world/sim-cold-log.ts';
import { range } from '../../../../../harness/support/range.ts';
import type { TagFilter } from '../../../../../src/lib/protocol/tags/tags.ts';
import { SEARCH_SLICE_MS } from '../../../../../src/lib/server/api/limits.ts';
import { LineEncoder } from '../../../../../src/lib/server/api/read/encoders.ts';
import { PREFETCH_BYTES } from '../../../../../src/lib/server/api/read/limits.ts';
import { ResponseWriter } from '../../../../../src/lib/server/api/read/response-writer.ts';
import {
  DISCARD,
  type Encoder,
  findLastMatchesStart,
  Scan,
  type ScanOptions,
} from '../../../../../src/lib/server/api/read/scan.ts';
import { createLogKeys } from '../../../../../src/lib/server/core/keys/log-keys.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import { parseFilterQuery } from '../../../../../src/lib/server/wire/tags.ts';

const BLOCK_ENTRIES = 4;
const COLD_LENGTH = 12;
const LENGTH = 16;
/** The second block has no tags, so it cannot match. */
const MATCHES = [1, 2, 4, 9, 12, 13, 15];
const filter = parseFilterQuery('tags=a') as TagFilter;

/** Writes each run as `from-to`, and each chunk as one string. Is full after `capacity` entries. */
class RunRecorder implements Encoder {
  readonly writer: ResponseWriter;
  readonly #capacity: number;
  #count = 0;

  constructor(writer: ResponseWriter, capacity: number) {
    this.writer = writer;
    this.#capacity = capacity;
  }

  get isFull(): boolean {
    return !this.writer.isEmpty && this.#count === this.#capacity;
  }

  add(from: number, to: number): number {
    if (this.writer.isEmpty) this.#count = 0;
    else this.writer.addText(' ');
    const last = Math.min(to, from + this.#capacity - this.#count - 1);
    this.writer.addText(from === last ? `${from}` : `${from}-${last}`);
    this.#count += last - from + 1;
    return last;
  }
}

class FakeResponse extends EventEmitter {
  readonly req = { socket: { destroyed: false } };
  readonly chunks: string[] = [];
  destroyed = false;
  writableNeedDrain = false;
  /** Called after each chunk. */
  onWrite = () => {};

  cork(): void {}
  uncork(): void {}
  destroy(): void {}

  write(chunk: Buffer, onWritten: () => void): void {
    this.chunks.push(chunk.toString());
    this.onWrite();
    onWritten();
  }
}

/** A log of three blocks on disk and four entries in memory. A prefetch loads one block. */
class Fixture {
  readonly cold = new SimColdLog(COLD_LENGTH, BLOCK_ENTRIES);
  readonly log = new Log(this.cold);
  readonly client = new FakeResponse();
  readonly res = this.client as unknown as ServerResponse;
  readonly writer = new ResponseWriter(this.res, this.log);
  /** The last seqs of the cached blocks. */
  readonly cached = new Set<number>();
  readonly loads: { from: number; bytesMax: number }[] = [];
  /** Called while a prefetch is in progress. */
  onLoad = () => {};

  constructor() {
    const { cold, log } = this;
    for (const _ of range(1, COLD_LENGTH)) this.append();
    this.seal();
    while (log.length < LENGTH) this.append();
    const endOfBlock = (seq: number) => Math.ceil(seq / BLOCK_ENTRIES) * BLOCK_ENTRIES;
    cold.describeBlock = (seq) => {
      const to = endOfBlock(seq);
      return { to, bytes: 1, isCached: this.cached.has(to) };
    };
    cold.prefetch = (from, to, bytesMax, onLoaded) => {
      this.loads.push({ from, bytesMax });
      setImmediate(() => {
        this.onLoad();
        this.cached.add(endOfBlock(from));
        onLoaded(Math.min(to, endOfBlock(from)));
      });
    };
  }

  append(): void {
    const seq = this.log.length + 1;
    const messages = { ...packMessages([`${seq}`]), tags: [MATCHES.includes(seq) ? 'a' : ''] };
    this.log.append(messages, { epoch: 1, writer: '' });
  }

  seal(): void {
    this.cold.seal(this.log, createLogKeys(this.log));
    this.log.evict();
  }

  get loadedSeqs(): number[] {
    return this.loads.map(({ from }) => from);
  }

  createScan(options: ScanOptions = {}): Scan {
    return new Scan(this.res, this.log, { from: 1, to: LENGTH }, options);
  }

  /** Writes the log in chunks of at most `capacity` entries. */
  async write(options: ScanOptions = {}, capacity = 3): Promise<Scan> {
    const scan = this.createScan(options);
    await scan.write(new RunRecorder(this.writer, capacity));
    return scan;
  }
}

describe('a scan without a filter', () => {
  it('yields runs that end with a prefetch or a chunk, and loads each block once', async () => {
    const fixture = new Fixture();
    const scan = await fixture.write();
    assert.deepEqual(fixture.client.chunks, ['1-3', '4 5-6', '7-8 9', '10-12', '13-15', '16']);
    assert.deepEqual(fixture.loadedSeqs, [1, 5, 9]);
    assert.deepEqual([scan.isDone, scan.isInterrupted, scan.scannedTo], [true, false, LENGTH]);
  });

  it('ends at its limit', async () => {
    const fixture = new Fixture();
    const scan = await fixture.write({ limit: 5 });
    assert.deepEqual(fixture.client.chunks, ['1-3', '4 5']);
    assert.deepEqual([scan.remaining, scan.scannedTo, scan.lastYielded], [0, 5, 5]);
  });

  it('prefetches again if its block was evicted while it waited for the client', async () => {
    const fixture = new Fixture();
    fixture.client.onWrite = () => fixture.cached.clear();
    await fixture.write({ limit: 4 }, 2);
    assert.deepEqual(fixture.loadedSeqs, [1, 3]);
  });

  it('prefetches half as much after the log has grown', async () => {
    const fixture = new Fixture();
    fixture.onLoad = () => fixture.loads.length === 1 && fixture.append();
    await fixture.write();
    assert.deepEqual(
      fixture.loads.map(({ bytesMax }) => bytesMax / PREFETCH_BYTES),
      [1, 0.5, 1],
    );
  });

  it('prefetches entries that were sealed after it began', async () => {
    const fixture = new Fixture();
    fixture.onLoad = () => fixture.loads.length === 1 && fixture.seal();
    await fixture.write();
    assert.deepEqual(fixture.loadedSeqs, [1, 5, 9, 13]);
  });
});

describe('a scan with a filter', () => {
  it('yields each match, and loads only the blocks that may have one', async () => {
    const fixture = new Fixture();
    const scan = await fixture.write({ filter }, 100);
    assert.deepEqual(fixture.client.chunks, [MATCHES.join(' ')]);
    assert.deepEqual(fixture.loadedSeqs, [1, 9]);
    assert.deepEqual([scan.scannedTo, scan.lastYielded], [LENGTH, 15]);
  });

  it('continues within a block after a full chunk, in both directions', async () => {
    for (const [isBackward, chunks] of [
      [false, ['1 2', '4 9', '12 13', '15']],
      [true, ['15 13', '12 9', '4 2', '1']],
    ] as const) {
      const fixture = new Fixture();
      await fixture.write({ filter, isBackward }, 2);
      assert.deepEqual(fixture.client.chunks, chunks);
    }
  });

  it('searches a block once, however many chunks its matches fill', async (t) => {
    const fixture = new Fixture();
    const { mock } = t.mock.method(filter, 'matches');
    await fixture.write({ filter }, 1);
    assert.deepEqual(fixture.client.chunks, MATCHES.map(String));
    assert.equal(mock.callCount(), MATCHES.length);
  });

  it('counts matches towards its limit, and ends at the last one', async () => {
    const scan = new Fixture().createScan({ filter, limit: 4 });
    await scan.fill(DISCARD);
    assert.deepEqual([scan.isDone, scan.scannedTo, scan.lastYielded], [true, 9, 9]);
  });

  it('lets other requests run after each time slice', async (t) => {
    const fixture = new Fixture();
    t.mock.method(fixture.log, 'findTagSpan', (seq: number) => ({ from: seq, to: seq }));
    let now = 0;
    t.mock.method(performance, 'now', () => (now += SEARCH_SLICE_MS));
    const scan = fixture.createScan({ filter });
    const filled = scan.fill(DISCARD);
    assert.equal(scan.scannedTo, 1);
    await nextTurn();
    assert.equal(scan.scannedTo, 2);
    await filled;
  });

  it('finds where the last N matches begin', async () => {
    const { res, log } = new Fixture();
    const find = (end: number, count: number) => findLastMatchesStart(res, log, filter, end, count);
    assert.deepEqual([await find(16, 3), await find(8, 1), await find(16, 99)], [12, 4, 1]);
    assert.equal(await find(16, 0), 17);
  });

  it('ends a backward search at the new start after a trim, but fails after a truncation', async () => {
    const fixture = new Fixture();
    const find = () => findLastMatchesStart(fixture.res, fixture.log, filter, LENGTH, 99);
    fixture.onLoad = () => fixture.log.trim(10);
    assert.equal(await find(), 12);
    fixture.cached.clear();
    fixture.onLoad = () => fixture.log.truncate(14);
    assert.equal(await find(), null);
  });
});

for (const { name, options, firstChunk } of [
  { name: 'without a filter', options: {}, firstChunk: '1-3' },
  { name: 'with a filter', options: { filter }, firstChunk: '1 2 4' },
]) {
  describe(`the pauses of a scan ${name}`, () => {
    const interruptions: Record<string, (fixture: Fixture) => void> = {
      'a truncation, even beyond its position': ({ log }) => log.truncate(LENGTH - 1),
      'a trim of its next entry': ({ log }) => log.trim(6),
      'a disconnect': ({ client }) => {
        client.destroyed = true;
      },
    };
    for (const [cause, interrupt] of Object.entries(interruptions)) {
      it(`stops after ${cause}, during a prefetch or a wait for the client`, async () => {
        const loading = new Fixture();
        loading.onLoad = () => interrupt(loading);
        const writing = new Fixture();
        writing.client.onWrite = () => interrupt(writing);
        for (const scan of [await loading.write(options), await writing.write(options)])
          assert.deepEqual([scan.isInterrupted, scan.isDone], [true, false]);
        assert.deepEqual([loading.client.chunks, writing.client.chunks], [[], [firstChunk]]);
      });
    }

    it('continues after a trim of entries that it has yielded', async () => {
      const fixture = new Fixture();
      fixture.client.onWrite = () => fixture.log.trim(4);
      const scan = await fixture.write(options);
      assert.deepEqual([scan.isInterrupted, scan.scannedTo], [false, LENGTH]);
    });

    it('loads and writes nothing more until the client has drained a chunk', async () => {
      const fixture = new Fixture();
      const { client } = fixture;
      client.writableNeedDrain = true;
      const written = fixture.write(options);
      for (const _ of range(1, 20)) await nextTurn();
      assert.deepEqual([client.chunks, fixture.loadedSeqs], [[firstChunk], [1]]);
      client.writableNeedDrain = false;
      client.emit('drain');
      assert.equal((await written).isDone, true);
    });

    it('rejects at a damaged block', async () => {
      const fixture = new Fixture();
      fixture.cold.corrupt(9);
      const scan = fixture.createScan(options);
      await assert.rejects(scan.write(new LineEncoder(fixture.writer)), DamagedError);
      assert.equal(scan.scannedTo, 8);
    });
  });
}
