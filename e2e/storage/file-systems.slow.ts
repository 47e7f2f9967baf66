/** Starts on real file systems that are full. XFS then creates no file, and btrfs overwrites none. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  append,
  diskWith,
  failure,
  openError,
  SECOND,
  using,
} from '../../harness/server/storage/support.ts';
import { fillDisk, newLoopDisk, takeSpace } from '../../harness/support/disk/loop-disk.ts';
import { waitFor } from '../../harness/support/wait.ts';

const MIB = 1024 * 1024;

describe('a node that has filled its disk', () => {
  for (const type of ['xfs', 'btrfs'] as const) {
    for (const fsync of ['always', 'never'] as const) {
      it(`restarts repeatedly on ${type}, and has room after a trim, FSYNC=${fsync}`, async (t) => {
        const disk = newLoopDisk(t, type);
        if (disk === null) return;
        const path = join(disk, 'data');
        const options = { fsync, members: 'a=http://a:1', segmentBytes: 2 * MIB };
        takeSpace(join(disk, 'other'), 12 * MIB);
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

describe('a node whose sync has failed', () => {
  it('exits with 73 while btrfs has no room to rewrite the unsynced entries', async (t) => {
    const disk = newLoopDisk(t, 'btrfs');
    if (disk === null) return;
    const path = join(disk, 'data');
    const fsync = 'always';
    await using(path, { fsync }, ({ replica }) => append(replica, ['one']));
    const fdatasync = (_fd: number, done: fs.NoParamCallback) => setImmediate(done, failure('EIO'));
    const failingDisk = diskWith({ fdatasync: fdatasync as unknown as typeof fs.fdatasync });
    await using(path, { fsync, disk: failingDisk, onFailed: () => {} }, ({ replica }) =>
      append(replica, ['x'.repeat(MIB), 'x'.repeat(MIB)]),
    );
    // As after a failed sync, the pages are clean, so a write to them needs new space.
    execFileSync('sync', ['-f', disk]);
    fillDisk(join(disk, 'other'));
    const { exitCode, message } = await openError(path, { fsync });
    assert.equal(exitCode, 73);
    assert.match(message, /too full to rewrite/);
    fs.rmSync(join(disk, 'other'));
    await using(path, { fsync }, ({ replica }) => assert.equal(replica.log.length, 3));
  });
});
