import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it } from 'node:test';
import {
  append,
  diskWith,
  FIRST,
  filesIn,
  logFiles,
  logPath,
  type Opened,
  plain,
  SECOND,
  using,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { Disk } from '../../../../src/lib/server/storage/disk.ts';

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

    for (const isRestarted of [false, true]) {
      const when = isRestarted ? 'after a restart' : 'at once';
      it(`include the open segment of an idle log ${when}, which loses no other state`, async (t) => {
        const path = newDirectory(t);
        const captureState = ({ replica }: Opened) => {
          const { epochs, newestTime } = replica.log;
          return { ...plain(replica), epochs, newestTime };
        };
        const sealTrimmed = async ({ replica }: Opened) => {
          await waitFor('the trim', () => replica.log.start === 2);
          replica.sealTrimmed(0);
          await waitFor('the removal', () => String(firstSeqs(path)) === '2');
        };
        const state = await using(path, options, async (log) => {
          const { replica } = log;
          replica.begin('L');
          assert.ok(replica.append({ ...packMessages(['secret']), times: [[0, 7]] }, FIRST, []));
          assert.ok(replica.promise(SECOND) && replica.beginEpoch(SECOND));
          assert.ok(replica.becomeComplete() && replica.trim(2));
          await waitFor('the trim', () => replica.log.start === 2);
          if (!isRestarted) await sealTrimmed(log);
          return captureState(log);
        });
        if (isRestarted) await using(path, options, sealTrimmed);
        assert.deepEqual(filesIn(path), logFiles(path));
        assert.doesNotMatch(fs.readFileSync(logPath(path), 'utf8'), /secret/);
        assert.deepEqual(await using(path, options, captureState), state);
      });
    }

    it('include a partly trimmed open segment once its other entries are trimmed', async (t) => {
      const path = newDirectory(t);
      await using(path, options, async ({ replica }) => {
        assert.ok(append(replica, ['one', 'two']) && replica.trim(2));
        await waitFor('the trim', () => replica.log.start === 2);
        replica.sealTrimmed(0);
      });
      assert.deepEqual(firstSeqs(path), [1, 3]);
      await using(path, options, ({ replica }) => {
        assert.deepEqual(plain(replica).entries, [{ text: 'two', key: null, epoch: 1 }]);
        assert.ok(append(replica, ['three']) && replica.trim(3));
      });
      assert.deepEqual(firstSeqs(path), [3]);
    });
  });
}
