/** Starts on real file systems that are full. XFS then creates no file, and btrfs overwrites none. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { append, SECOND, using } from '../../harness/server/storage/support.ts';
import { messagesOf } from '../../harness/server/support.ts';
import { fillDisk, newLoopDisk, takeSpace } from '../../harness/support/disk/loop-disk.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { CHECKPOINT_NAME } from '../../src/lib/server/storage/checkpoint.ts';
import type { StorageError } from '../../src/lib/server/storage/disk.ts';

const MIB = 1024 * 1024;

describe('a node that has filled its disk', () => {
  for (const type of ['ext4', 'xfs', 'btrfs'] as const) {
    for (const fsync of ['always', 'never'] as const) {
      it(`restarts repeatedly on ${type}, and has room after a trim, FSYNC=${fsync}`, async (t) => {
        const disk = newLoopDisk(t, type);
        if (disk === null) return;
        const path = join(disk.path, 'data');
        const options = { fsync, members: 'a=http://a:1', segmentBytes: 2 * MIB };
        takeSpace(join(disk.path, 'other'), 12 * MIB);
        const length = await using(path, options, async ({ replica }) => {
          for (const bytes of [200_000, 20_000, 1000]) {
            while (append(replica, ['x'.repeat(bytes)]))
              await waitFor('the sync', () => replica.durableLength === replica.log.length);
          }
          assert.ok(replica.isDiskFull());
          return replica.log.length;
        });
        // With FSYNC=never, a member writes a new disk id after each reboot.
        for (const machineRun of ['second boot', 'third boot'])
          await using(path, { ...options, machineRun }, () => {});
        await using(path, options, async ({ replica }) => {
          assert.equal(replica.log.length, length);
          assert.ok(replica.promise(SECOND) && replica.beginEpoch(SECOND) && replica.trim(length));
          await waitFor('room', () => append(replica, ['x'.repeat(MIB)], SECOND));
        });
      });
    }
  }
});

describe('a start without room for a copy, and without a checkpoint', () => {
  for (const type of ['ext4', 'xfs'] as const) {
    it(`rewrites an intact segment in place on ${type}`, async (t) => {
      const disk = newLoopDisk(t, type);
      if (disk === null) return;
      const path = join(disk.path, 'data');
      const options = { fsync: 'always' } as const;
      await using(path, options, ({ replica }) => append(replica, ['x'.repeat(MIB), 'two']));
      fs.rmSync(join(path, CHECKPOINT_NAME));
      fillDisk(join(disk.path, 'other'));
      await using(path, options, ({ replica }) => assert.equal(replica.log.length, 2));
    });
  }
});

describe('a node whose sync has failed, and whose disk has then filled', () => {
  for (const type of ['ext4', 'btrfs'] as const) {
    it(`acknowledges nothing behind a hole on ${type}`, async (t) => {
      const disk = newLoopDisk(t, type);
      if (disk === null) return;
      const path = join(disk.path, 'data');
      const filler = join(disk.path, 'other');
      const options = { fsync: 'always' } as const;
      const [synced, unsynced] = ['s'.repeat(MIB), 'u'.repeat(MIB)] as const;
      const failures: Error[] = [];
      const onFailed = (error: Error) => void failures.push(error);
      await using(path, { ...options, onFailed }, async ({ replica }) => {
        append(replica, [synced]);
        await waitFor('the sync', () => replica.durableLength === 1);
        await disk.failWrites(async () => {
          const hasSyncEnded = () =>
            failures.length > 0 || replica.durableLength === replica.log.length;
          // Writes to the blocks that the file system has preallocated still succeed.
          while (failures.length === 0) {
            assert.ok(append(replica, [unsynced]) || failures.length > 0);
            await waitFor('the sync to end', hasSyncEnded);
          }
        });
      });
      fillDisk(filler);
      const appendWithRoom = () =>
        using(path, options, async ({ replica }) => {
          fs.rmSync(filler, { force: true });
          await waitFor('room', () => append(replica, ['later']));
          await waitFor('the sync', () => replica.durableLength === replica.log.length);
          return messagesOf(replica.log);
        });
      // Whether a rewrite in place succeeds depends on the kernel.
      const acknowledged = await appendWithRoom().catch((error: StorageError) => {
        assert.equal(error.exitCode, 73, error.message);
        fs.rmSync(filler);
        return appendWithRoom();
      });
      disk.remount();
      const found = await using(path, options, ({ replica }) => messagesOf(replica.log));
      assert.ok(isDeepStrictEqual(found, acknowledged), 'the log has changed');
    });
  }
});
