/** The scrub across restarts, and both background loops on a failing disk. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { flipBit, indexPaths, quickDisk } from '../../harness/server/storage/sealed-support.ts';
import {
  append,
  failure,
  logFiles,
  type Opened,
  using,
} from '../../harness/server/storage/support.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import type { Role } from '../../src/lib/server/core/role.ts';
import {
  FIRST_SCRUB_MS,
  PAUSE_MIN_MS,
  REPAIR_POLL_MS,
  Scrubber,
} from '../../src/lib/server/runtime/disk/scrubber.ts';
import { Logger } from '../../src/lib/server/runtime/logging/logger.ts';
import type { Disk } from '../../src/lib/server/storage/disk.ts';

/** Two sealed segments of two entries each. An entry is one block, and takes one read. */
async function writeLog(t: TestContext, entryBytes = 1024 * 1024): Promise<string> {
  const path = newDirectory(t);
  const options = { segmentBytes: 2 * entryBytes, blockBytes: entryBytes, disk: quickDisk() };
  await using(path, options, ({ replica }) => {
    for (let i = 0; i < 4; i += 1) append(replica, ['x'.repeat(entryBytes)]);
    append(replica, ['open']);
  });
  return path;
}

/** Runs a scrubber without delays and without other nodes. Returns the names of its log events. */
async function runScrubber(
  { storage, replica }: Opened,
  mayContinue: (pauseMs: number) => boolean,
): Promise<string[]> {
  const logger = new Logger('n', 'error', 'json');
  const events: string[] = [];
  logger.log = (_, event) => void events.push(event);
  await new Scrubber(storage.repairer, {
    core: replica as unknown as Role,
    caller: { token: null },
    sources: async () => [],
    logger,
    stopping: new AbortController().signal,
    pause: (ms) => setImmediate(mayContinue(ms)),
  }).start();
  return events;
}

const isRead = (pauseMs: number) => pauseMs < REPAIR_POLL_MS;

/** Starts a node that stops after one read of its scrub. Returns the damage that it has found. */
async function scrubBriefly(path: string): Promise<string> {
  const found: string[] = [];
  const logEvent = ({ event, fields }: { event: string; fields: Record<string, unknown> }) => {
    found.push(event === 'segment-damaged' ? `seq ${fields.from}` : event);
  };
  await using(path, { logEvent, disk: quickDisk() }, (opened) =>
    runScrubber(opened, (ms) => ms === FIRST_SCRUB_MS),
  );
  return found.join();
}

function damageEveryEntry(path: string): void {
  for (const name of logFiles(path).slice(0, 2)) {
    const file = join(path, name);
    const { size } = fs.statSync(file);
    for (const share of [0.25, 0.75]) flipBit(file, Math.floor(share * size));
  }
}

describe('the scrub', () => {
  it('reaches every block in turn although the node restarts after each read', async (t) => {
    const path = await writeLog(t);
    damageEveryEntry(path);
    const found: string[] = [];
    for (let start = 0; start < 6; start += 1) found.push(await scrubBriefly(path));
    assert.deepEqual(found, ['seq 1', 'seq 2', 'seq 3', 'seq 4', 'seq 1', 'seq 2']);
  });

  it('verifies the index of a segment whose last read preceded a restart', async (t) => {
    const path = await writeLog(t, 1000);
    await scrubBriefly(path);
    const events: string[] = [];
    const logEvent = ({ event }: { event: string }) => events.push(event);
    await using(path, { logEvent, disk: quickDisk() }, (opened) => {
      fs.truncateSync(indexPaths(path)[0] as string);
      return runScrubber(opened, (ms) => ms === FIRST_SCRUB_MS);
    });
    assert.deepEqual(events, ['index-damaged']);
  });

  it('does not verify an interrupted lookup file again before the later segments', async (t) => {
    const path = await writeLog(t, 1000);
    await scrubBriefly(path);
    await using(path, { disk: quickDisk() }, async (opened) => {
      const { lookups, reader } = opened.storage.repairer.log;
      t.mock.method(lookups, 'verify', async function* () {
        yield* [1, 1];
      });
      const { mock } = t.mock.method(reader, 'verify');
      await runScrubber(opened, (ms) => ms === FIRST_SCRUB_MS);
      const verified = mock.calls.map(({ arguments: [segment] }) => segment.firstSeq);
      assert.deepEqual(verified, [3]);
    });
  });

  it('writes no file for a log that takes one read', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => append(replica, ['one', 'two']) && replica.truncate(1));
    await using(path, (opened) => runScrubber(opened, (ms) => ms === FIRST_SCRUB_MS || isRead(ms)));
    assert.ok(!fs.existsSync(join(path, 'scrub.json')));
  });

  it('begins at the oldest block if its position is damaged or beyond the log', async (t) => {
    const path = await writeLog(t);
    damageEveryEntry(path);
    const withNext = (next: unknown) => JSON.stringify({ format: 'replicated-log-scrub/1', next });
    const otherFormat = '{"format":"replicated-log-scrub/2","next":3}';
    for (const text of ['', 'null', '\0'.repeat(200), otherFormat, ...['3', 99].map(withNext)]) {
      fs.writeFileSync(join(path, 'scrub.json'), text);
      assert.deepEqual([await scrubBriefly(path), await scrubBriefly(path)], ['seq 1', 'seq 2']);
    }
  });

  it('logs a segment whose verification throws, and continues with the next', async (t) => {
    await using(await writeLog(t, 1000), { disk: quickDisk() }, async (opened) => {
      t.mock.method(opened.storage.repairer.log.reader, 'verify', async () => {
        throw failure('EIO');
      });
      const events = await runScrubber(opened, (ms) => ms === FIRST_SCRUB_MS);
      assert.deepEqual(events, ['scrub-failed', 'scrub-failed']);
    });
  });
});

describe('the scrub and the repair', () => {
  for (const code of ['EMFILE', 'EIO']) {
    it(`keep running if any one file-system call fails with ${code}`, async (t) => {
      const original = await writeLog(t, 1000);
      for (let failAt = 1, hasFailed = true; hasFailed; failAt += 1) {
        const path = newDirectory(t);
        fs.cpSync(original, path, { recursive: true });
        let calls = Number.NEGATIVE_INFINITY;
        const disk = failingWhen(code, () => {
          calls += 1;
          return calls === failAt;
        });
        await using(path, { disk, onFailed: () => {} }, async (opened) => {
          fs.truncateSync(indexPaths(path)[0] as string);
          calls = 0;
          let passes = 0;
          let hasPolledLast = false;
          await runScrubber(opened, (ms) => {
            if (ms >= PAUSE_MIN_MS) passes += 1;
            else if (ms === REPAIR_POLL_MS) hasPolledLast = passes === 2;
            return passes < 2 || isRead(ms);
          });
          hasFailed = calls >= failAt;
          calls = Number.NEGATIVE_INFINITY;
          assert.ok(hasPolledLast, `a loop has ended after call ${failAt} failed`);
        });
      }
    });
  }
});

/** A disk whose calls fail with `code` whenever `shouldFail` returns true. */
function failingWhen(code: string, shouldFail: () => boolean): Disk {
  return new Proxy(quickDisk(), {
    get:
      (disk, name: keyof Disk) =>
      (...args: unknown[]) => {
        if (!shouldFail()) return Reflect.apply(disk[name], disk, args);
        if (name.endsWith('Sync')) throw failure(code);
        process.nextTick(args.at(-1) as (error: Error) => void, failure(code));
      },
  });
}
