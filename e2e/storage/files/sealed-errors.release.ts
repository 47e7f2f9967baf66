/** I/O errors while sealed segments and their indexes are read, rebuilt and repaired. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { filterOf, searchAll, tagged } from '../../../harness/server/core/tags/support.ts';
import {
  fetchFrom,
  flipBit,
  indexPaths,
  repairAll,
  scrub,
  seqsOf,
} from '../../../harness/server/storage/sealed-support.ts';
import {
  FIRST,
  filesIn,
  logFiles,
  type Opened,
  openError,
  plain,
  using,
} from '../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { Replica } from '../../../src/lib/server/core/log/replica.ts';
import { EXIT_IO } from '../../../src/lib/server/storage/disk.ts';
import { type Call, WatchedDisk } from './watched-disk.ts';

const LENGTH = 130;
/** Every tenth key is hashed, and the others are in a range. */
const formatKey = (seq: number) =>
  seq % 10 === 0
    ? `key/${seq}`
    : `01234567-89ab-4cde-8f01-${(seq - Math.floor(seq / 10)).toString(16).padStart(12, '0')}`;
const noNode = () => Promise.reject(new Error('no node is up'));
const isIndex = ({ file }: Call) => file.startsWith('index');
const identify = (file: string) => [fs.statSync(file).ino, fs.readFileSync(file)];

function fill(replica: Replica, count: number): void {
  if (replica.logId === null) replica.begin('L');
  const { length } = replica.log;
  for (const seq of seqsOf(length + 1, length + count))
    assert.ok(replica.append(tagged([`id:${seq}`]), FIRST, [[seq, formatKey(seq)]]));
}

/** Writes a log with two sealed segments, and a copy in memory. */
async function sealedLog(t: TestContext) {
  const path = newDirectory(t);
  const watched = new WatchedDisk();
  const events: string[] = [];
  const logEvent = ({ event }: { event: string }) => events.push(event);
  const options = { segmentBytes: 6000, blockBytes: 2000, disk: watched.disk, logEvent };
  const run = <Result>(work: (opened: Opened) => Result | Promise<Result>) =>
    using(path, options, work);
  const twin = new Replica();
  fill(twin, LENGTH);
  await run(({ replica }) => fill(replica, LENGTH));
  const segment = join(path, logFiles(path)[0] as string);
  const index = indexPaths(path)[0] as string;
  const assertWhole = (replica: Replica) => {
    assert.deepEqual(plain(replica).entries, plain(twin).entries);
    for (const seq of seqsOf(twin.log.start, twin.log.length)) {
      assert.equal(replica.keys.find(formatKey(seq))?.seq, seq);
      assert.deepEqual(searchAll(replica.log, filterOf(`id:${seq}`)), [seq]);
    }
  };
  return { path, options, watched, events, run, twin, segment, index, assertWhole };
}

describe('a transient error', () => {
  it('while a start reads an index exits with 74, and rebuilds nothing', async (t) => {
    const { path, options, watched, events, run } = await sealedLog(t);
    const isOpen = (call: Call) => isIndex(call) && call.name === 'openSync';
    const removeLookups = () => {
      for (const name of filesIn(path)) if (name.startsWith('lookup')) fs.rmSync(join(path, name));
    };
    removeLookups();
    watched.calls = [];
    await run(() => {});
    for (const index of watched.calls.filter(isOpen).keys()) {
      removeLookups();
      watched.failOnce(index, 'EMFILE', isOpen);
      const { exitCode, message } = await openError(path, options);
      assert.deepEqual([exitCode, events], [EXIT_IO, []]);
      assert.match(message, /EMFILE/);
    }
  });

  it('in a lookup or in the scrub is not index damage', async (t) => {
    const { watched, events, run, assertWhole } = await sealedLog(t);
    await run(async ({ replica, storage: { repairer } }) => {
      watched.fail = (call) => isIndex(call) && 'EMFILE';
      assert.throws(() => replica.keys.find(formatKey(1)), { isTransient: true });
      await scrub(repairer);
      watched.fail = () => false;
      assertWhole(replica);
      assert.deepEqual([events, repairer.log.damagedSegments()], [[], []]);
    });
  });

  it('before the sync of a sealed segment only delays its index', async (t) => {
    const { path, watched, run } = await sealedLog(t);
    await run(({ replica }) => {
      fill(replica, 60);
      watched.failOnce(0, 'EMFILE', ({ name, file }) => name === 'openSync' && /^log/.test(file));
    });
    assert.equal(indexPaths(path).length, logFiles(path).length - 1);
  });

  const measures: Record<string, (replica: Replica) => number> = {
    'the size of the log': ({ log }) => log.bytes,
    'the size of a range': ({ log }) => log.sliceBytes(3, 25),
  };
  for (const [what, measure] of Object.entries(measures)) {
    it(`during a truncation and a trim leaves ${what} exact`, async (t) => {
      const { watched, run, twin } = await sealedLog(t);
      await run(({ replica }) => {
        watched.fail = ({ name, file }) =>
          name === 'openSync' && /^log-000001/.test(file) && 'EMFILE';
        for (const { log } of [replica, twin]) {
          log.truncate(25);
          log.trim(3);
        }
        assert.ok(replica.log.bytes > twin.log.bytes);
        watched.fail = () => false;
        assert.equal(measure(replica), measure(twin));
      });
    });
  }
});

describe('an index that is lost while the node runs', () => {
  const spoilers: Record<string, (file: string) => void> = {
    missing: (file) => fs.rmSync(file),
    damaged: (file) => flipBit(file, fs.statSync(file).size - 1),
  };
  for (const [state, spoil] of Object.entries(spoilers)) {
    it(`is rebuilt without rewriting its segment, if it is ${state}`, async (t) => {
      const { events, run, twin, segment, index, assertWhole } = await sealedLog(t);
      const before = [identify(segment), fs.readFileSync(index)];
      await run(async ({ replica, storage }) => {
        // The new index must cover these entries too, because a power failure may undo both.
        for (const it of [replica, twin]) assert.ok(it.truncate(40) && it.trim(25));
        spoil(index);
        assert.equal(await repairAll(storage.repairer, noNode), 1);
        assertWhole(replica);
      });
      assert.deepEqual([identify(segment), fs.readFileSync(index)], before);
      await run(({ replica }) => assertWhole(replica));
      assert.deepEqual(events, ['index-damaged']);
    });
  }

  it('is rewritten with its segment if a trimmed block is damaged too', async (t) => {
    const { run, twin, segment, index, assertWhole } = await sealedLog(t);
    await run(async ({ replica, storage }) => {
      for (const it of [replica, twin]) assert.ok(it.trim(40));
      flipBit(segment, 500);
      fs.rmSync(index);
      assert.equal(await repairAll(storage.repairer, noNode), 1);
    });
    await run(({ replica }) => assertWhole(replica));
  });
});

describe('a repair in which any one call fails', () => {
  for (const damage of ['block', 'index']) {
    for (const code of ['EMFILE', 'EIO', 'ENOSPC']) {
      it(`with ${code} leaves the log readable, and is retried: a damaged ${damage}`, async (t) => {
        const { path, watched, events, run, twin, segment, index, assertWhole } =
          await sealedLog(t);
        for (let call = 0, hasFailed = true; hasFailed; call += 1) {
          await run(async ({ replica, storage: { repairer } }) => {
            if (damage === 'block') flipBit(segment, 2500);
            else fs.rmSync(index);
            await scrub(repairer);
            const damaged = repairer.log.damagedSegments()[0] ?? assert.fail();
            const outcome = watched.failOnce(call, code, ({ file }) => !/^lookup/.test(file));
            const isRepaired = await repairer.repair(damaged, fetchFrom(twin)).then(
              () => true,
              () => false,
            );
            hasFailed = outcome.hasFailed;
            watched.fail = () => false;
            assert.equal(repairer.log.segments.includes(damaged), !isRepaired);
            await repairAll(repairer, fetchFrom(twin));
            assertWhole(replica);
          });
          assert.deepEqual([...watched.openFiles], []);
          assert.ok(fs.existsSync(index) && !filesIn(path).some((name) => name.endsWith('.new')));
        }
        await run(({ replica }) => assertWhole(replica));
        assert.ok(!events.includes('index-built'));
      });
    }
  }
});
