import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it } from 'node:test';
import { callbackify } from 'node:util';
import {
  append,
  diskWith,
  FIRST,
  failing,
  failure,
  logFiles,
  SECOND,
  using,
} from '../../../../harness/server/storage/support.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';

describe('a full disk', () => {
  it('still accepts trims, promises and epochs, and accepts entries again once there is space', async (t) => {
    const path = newDirectory(t);
    let freeBytes = Number.POSITIVE_INFINITY;
    const disk = diskWith({
      writeSync: ((fd: number, bytes: Uint8Array, offset: number, length: number, at: number) => {
        if (freeBytes === 0) throw failure('ENOSPC');
        const written = fs.writeSync(fd, bytes, offset, Math.min(length, freeBytes), at);
        freeBytes -= written;
        return written;
      }) as typeof fs.writeSync,
      unlinkSync: (file) => {
        freeBytes += fs.statSync(file).size;
        fs.unlinkSync(file);
      },
    });
    await using(path, { disk }, ({ replica }) => {
      append(replica, ['one', 'two']);
      freeBytes = 0;
      assert.equal(append(replica, ['three']), false);
      assert.ok(replica.promise(SECOND) && replica.beginEpoch(SECOND) && replica.trim(2));
      assert.equal(append(replica, ['three']), false, 'entries must not use the reserved space');
      freeBytes = Number.POSITIVE_INFINITY;
      assert.ok(append(replica, ['three'], SECOND));
    });
    await using(path, ({ replica }) => {
      assert.deepEqual([replica.log.start, replica.log.length, replica.ballot], [2, 3, SECOND]);
    });
  });

  for (const fsync of ['always', 'never'] as const) {
    it(`rolls to a new segment only after truncating a partial record, FSYNC=${fsync}`, async (t) => {
      const path = newDirectory(t);
      let isBroken = false;
      const disk = diskWith({
        writeSync: ((fd: number, bytes: Uint8Array, offset: number, length: number, at: number) => {
          if (isBroken && at > 0 && offset > 0) throw failure('ENOSPC');
          return fs.writeSync(fd, bytes, offset, isBroken ? length - 1 : length, at);
        }) as typeof fs.writeSync,
        ftruncateSync: (fd, length) => {
          if (isBroken) throw failure('ENOSPC');
          fs.ftruncateSync(fd, length);
        },
      });
      await using(path, { disk, fsync }, ({ replica }) => {
        append(replica, ['one', 'two']);
        isBroken = true;
        assert.equal(append(replica, ['three']), false);
        isBroken = false;
        assert.ok(replica.truncate(1));
        assert.ok(append(replica, ['zwei']));
      });
      await using(path, { fsync }, ({ replica }) => {
        assert.deepEqual(messagesOf(replica.log), ['one', 'zwei']);
      });
    });
  }

  it('keeps segments under their old names if renames fail, and archives the old log at the next startup', async (t) => {
    const path = newDirectory(t);
    const failFull = failing('ENOSPC');
    const disk = diskWith({ linkSync: failFull, renameSync: failFull });
    await using(path, { disk, fsync: 'always' }, ({ replica }) => {
      append(replica, ['of the old log']);
      assert.ok(replica.begin('M'));
      append(replica, ['of the new one']);
    });
    assert.deepEqual(logFiles(path), [
      'log-000001-from-1.ndjson.unsynced',
      'log-000002-from-1.ndjson.unsynced',
    ]);
    await using(path, { fsync: 'always' }, ({ replica }) => assert.equal(replica.logId, 'M'));
    assert.deepEqual(logFiles(path), ['log-000002-from-1.ndjson']);
    const archived = fs.readFileSync(`${path}/discarded-L-1.ndjson`, 'utf8');
    assert.match(archived, /"message":"of the old log"/);
  });

  it('accepts a trim after a restart if it is reported only at sync time (NFS, quotas)', async (t) => {
    const path = newDirectory(t);
    const quota = 1024 * 1024;
    const synced = new Map<number, number>();
    // Another thread deletes trimmed segments, so a listed file may be missing.
    const readSize = (name: string) =>
      fs.statSync(`${path}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
    /** Over the quota, the sync fails and unsynced data is lost. */
    const sync = (fd: number) => {
      const { ino, size } = fs.fstatSync(fd);
      const sizes = fs.readdirSync(path).map(readSize);
      if (sizes.reduce((sum, fileSize) => sum + fileSize, 0) > quota) {
        fs.ftruncateSync(fd, Math.min(size, synced.get(ino) ?? 0));
        throw failure('EDQUOT');
      }
      synced.set(ino, size);
    };
    const disk = diskWith({
      fdatasyncSync: sync,
      fsyncSync: (fd) => (fs.fstatSync(fd).isFile() ? sync(fd) : fs.fsyncSync(fd)),
      fdatasync: callbackify(async (fd: number) => sync(fd)) as typeof fs.fdatasync,
    });
    const options = { disk, fsync: 'always', segmentBytes: 64 * 1024 } as const;
    const message = 'x'.repeat(10_000);
    let durable = 0;
    const reasons: string[] = [];
    const onFailed = ({ message: reason }: Error) => void reasons.push(reason);
    await using(path, { ...options, onFailed }, async ({ replica }) => {
      const hasSyncEnded = () => reasons.length > 0 || replica.durableLength === replica.log.length;
      while (reasons.length === 0 && append(replica, [message])) {
        // Otherwise a slow sync could lose so many entries that the disk is no longer full.
        await waitFor('the sync', hasSyncEnded);
      }
      durable = replica.durableLength;
    });
    assert.deepEqual(reasons, ['EDQUOT']);
    await using(path, options, async ({ replica }) => {
      const { length } = replica.log;
      assert.ok(
        length >= durable,
        `${durable} entries were durable, but only ${length} were restored`,
      );
      assert.equal(append(replica, [message]), false, 'entries must not use the reserved space');
      assert.ok(replica.promise(SECOND) && replica.beginEpoch(SECOND) && replica.trim(length));
      await waitFor('free space', () => append(replica, [message], SECOND));
      await waitFor('the entry to be durable', () => replica.durableLength === length + 1);
    });
  });

  it('is reported until a probe finds space again, without any further append', async (t) => {
    let isFull = false;
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const writeSync = (...args: Parameters<typeof fs.writeSync>) => {
      if (isFull) throw failure('ENOSPC');
      return fs.writeSync(...args);
    };
    const disk = diskWith({ writeSync: writeSync as typeof fs.writeSync });
    await using(newDirectory(t), { disk }, ({ replica }) => {
      assert.deepEqual([append(replica, ['one']), replica.isDiskFull()], [true, false]);
      isFull = true;
      assert.deepEqual([append(replica, ['two']), replica.isDiskFull()], [false, true]);
      now += 1000;
      assert.equal(replica.isDiskFull(), true);
      isFull = false;
      now += 1000;
      assert.equal(replica.isDiskFull(), false);
    });
  });

  it('keeps the time of an entry that it has rejected before', async (t) => {
    const path = newDirectory(t);
    let isFull = false;
    const writeSync = (...args: Parameters<typeof fs.writeSync>) => {
      if (isFull) throw failure('ENOSPC');
      return fs.writeSync(...args);
    };
    const disk = diskWith({ writeSync: writeSync as typeof fs.writeSync });
    await using(path, { disk }, ({ replica }) => {
      const appendAt = (time: number) =>
        replica.append({ ...packMessages(['text']), times: [[0, time]] }, FIRST, []);
      assert.ok(replica.begin('L') && appendAt(1000));
      isFull = true;
      assert.equal(appendAt(2000), false);
      isFull = false;
      assert.ok(appendAt(2000));
    });
    await using(path, ({ replica }) => assert.equal(replica.log.timeAt(2), 2000));
  });

  it('is logged once, however many appends it rejects', async (t) => {
    let isFull = false;
    const events: string[] = [];
    const logEvent = ({ event }: { event: string }) => events.push(event);
    const disk = diskWith({
      writeSync: ((...args: Parameters<typeof fs.writeSync>) => {
        if (isFull) throw failure('ENOSPC');
        return fs.writeSync(...args);
      }) as typeof fs.writeSync,
    });
    await using(newDirectory(t), { disk, logEvent }, ({ replica }) => {
      assert.ok(append(replica, ['one']));
      isFull = true;
      for (const text of ['two', 'three']) assert.equal(append(replica, [text]), false);
      assert.deepEqual(events, ['disk-full']);
    });
  });

  it('is detected from a write of zero bytes without an error', async (t) => {
    const disk = diskWith({ writeSync: (() => 0) as typeof fs.writeSync });
    await using(newDirectory(t), { disk }, ({ replica }) =>
      assert.equal(replica.begin('L'), false),
    );
  });
});
