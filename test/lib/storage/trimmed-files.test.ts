import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Disk } from '../../../src/lib/storage/disk.ts';
import { newDirectory } from '../../support/directory.ts';
import { waitFor } from '../../support/wait.ts';
import { append, diskWith, logFiles, type Opened, plain, using } from './support.ts';

/** Each entry fills a segment file, so the next append starts a new file. */
const segmentBytes = 1000;
const ENTRY = 'x'.repeat(segmentBytes);

async function appendEntries({ replica }: Opened, count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) assert.ok(append(replica, [ENTRY]));
  await waitFor('the sync', () => replica.durableLength === replica.log.length);
}

/** The first seq of each segment file in a directory. */
function firstSeqs(path: string): number[] {
  return logFiles(path).map((name) => Number(/-from-(\d+)/.exec(name)?.[1]));
}

const MODES = ['never', 'always'] as const;

for (const fsync of MODES) {
  describe(`trimmed segment files with FSYNC=${fsync}`, () => {
    const options = { fsync, segmentBytes };

    for (const earlier of MODES) {
      it(`are removed after a restart, also those written with FSYNC=${earlier}`, async (t) => {
        const path = newDirectory(t);
        await using(path, { segmentBytes, fsync: earlier }, (log) => appendEntries(log, 4));
        await using(path, options, ({ replica }) => assert.ok(replica.trim(3)));
        assert.deepEqual(firstSeqs(path), [3, 4]);
        await using(path, options, async (log) => {
          await appendEntries(log, 3);
          assert.ok(log.replica.trim(6));
        });
        assert.deepEqual(firstSeqs(path), [6, 7]);
        const { start, entries } = await using(path, options, ({ replica }) => plain(replica));
        assert.deepEqual([start, entries.length], [6, 2]);
      });
    }

    it('are removed at startup if the process died before it removed them', async (t) => {
      const path = newDirectory(t);
      const unlink = (_: string, done: () => void) => done();
      const disk = diskWith({ unlink: unlink as Disk['unlink'] });
      await using(path, { ...options, disk }, async (log) => {
        await appendEntries(log, 4);
        assert.ok(log.replica.trim(3));
      });
      assert.deepEqual(firstSeqs(path), [1, 2, 3, 4]);
      await using(path, options, () => {});
      assert.deepEqual(firstSeqs(path), [3, 4]);
      const { start, entries } = await using(path, options, ({ replica }) => plain(replica));
      assert.deepEqual([start, entries.length], [3, 2]);
    });

    it('include the last file of a fully trimmed log once a new file follows it', async (t) => {
      const path = newDirectory(t);
      await using(path, options, async (log) => {
        await appendEntries(log, 2);
        assert.ok(log.replica.trim(3));
        await waitFor('the removal', () => logFiles(path).length === 1);
        await appendEntries(log, 1);
      });
      assert.deepEqual(firstSeqs(path), [3]);
      const { start, entries } = await using(path, options, ({ replica }) => plain(replica));
      assert.deepEqual([start, entries.length], [3, 1]);
    });
  });
}
