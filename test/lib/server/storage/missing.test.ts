import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import {
  append,
  diskWith,
  failure,
  logPath,
  type Opened,
  SECOND,
  watched,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { StorageOptions } from '../../../../src/lib/server/storage/storage.ts';

/** Opens a log with one durable entry, and records the failures reported from then on. */
async function openWithEntry(t: TestContext, options: Partial<StorageOptions>) {
  const opened = await watched(t, `${newDirectory(t)}/d`, options);
  assert.ok(append(opened.replica, ['a']));
  await waitFor('the entry to be durable', () => opened.storage.journal.durableLength === 1);
  await setImmediate();
  return opened;
}

/** A disk that calls `before` on every stat. */
function diskWithStatHook(before: () => void) {
  const statSync = (path: string, options: fs.StatSyncOptions) => {
    before();
    return fs.statSync(path, options);
  };
  return diskWith({ statSync: statSync as typeof fs.statSync });
}

const REMOVED = /log-000001-from-1\.ndjson\S*: was removed or moved away \(ENOENT\)/;
const REPLACED = /log-000001-from-1\.ndjson\S*: was replaced by another file/;
const SHORTENED = /log-000001-from-1\.ndjson\S*: was shortened or overwritten/;

/** Ways to tamper with a running node's directory, each with the expected error. */
const ACCIDENTS: readonly [string, (path: string) => void, RegExp][] = [
  ['it is removed', (path) => fs.rmSync(path, { recursive: true }), REMOVED],
  ['it is renamed', (path) => fs.renameSync(path, `${path}.old`), REMOVED],
  ['it is replaced by a copy', replaceDirectory, REPLACED],
  ['its segment is removed', (path) => fs.unlinkSync(logPath(path)), REMOVED],
  ['its segment is replaced', replaceLog, REPLACED],
  ['its segment is emptied', (path) => fs.truncateSync(logPath(path)), SHORTENED],
  ['its segment loses its last byte', shortenLog, SHORTENED],
];

function shortenLog(path: string): void {
  fs.truncateSync(logPath(path), fs.statSync(logPath(path)).size - 1);
}

function replaceDirectory(path: string): void {
  fs.cpSync(path, `${path}.copy`, { recursive: true, filter: (name) => !/sock/.test(name) });
  fs.renameSync(path, `${path}.old`);
  fs.renameSync(`${path}.copy`, path);
}

function replaceLog(path: string): void {
  fs.copyFileSync(logPath(path), `${path}/copy`);
  fs.renameSync(`${path}/copy`, logPath(path));
}

describe('the data directory of a running node', () => {
  for (const fsync of ['always', 'never'] as const) {
    for (const [what, tamper, reason] of ACCIDENTS) {
      it(`accepts no more writes once ${what}, FSYNC=${fsync}`, async (t) => {
        const { replica, storage, path, failures } = await openWithEntry(t, { fsync });
        tamper(path);
        append(replica, ['b']);
        await waitFor('the failure to be reported', () => failures.length > 0);
        assert.match(failures.join(), reason);
        assert.equal(append(replica, ['c']), false);
        assert.equal(storage.journal.durableLength, 1, 'the second entry never becomes durable');
        assert.equal(failures.length, 1, 'the failure is reported once');

        const steps: ((opened: Opened) => boolean)[] = [
          (opened) => opened.storage.journal.promise(SECOND),
          (opened) => opened.storage.journal.beginEpoch(SECOND),
          (opened) => opened.storage.journal.markComplete(),
          (opened) => opened.replica.truncate(0),
          (opened) => opened.replica.begin('M'),
        ];
        for (const step of steps) {
          const opened = await openWithEntry(t, { fsync });
          tamper(opened.path);
          assert.equal(step(opened), false);
          assert.match(opened.failures.join(), reason);
        }
      });
    }

    it(`is not written to if it is replaced before the log is created, FSYNC=${fsync}`, async (t) => {
      const { replica, path, failures } = await watched(t, `${newDirectory(t)}/d`, { fsync });
      fs.renameSync(path, `${path}.old`);
      fs.mkdirSync(path);
      fs.writeFileSync(logPath(path), 'of somebody else');
      assert.equal(replica.begin('L'), false);
      assert.match(failures.join(), /d: was replaced by another directory/);
      assert.equal(fs.readFileSync(logPath(path), 'utf8'), 'of somebody else');
    });
  }

  it('is checked once per event loop iteration with FSYNC=never', async (t) => {
    let stats = 0;
    const { replica } = await openWithEntry(t, { disk: diskWithStatHook(() => stats++) });
    const before = stats;
    for (let i = 0; i < 100; i += 1) append(replica, ['a']);
    assert.equal(stats - before, 1);
    await setImmediate();
    append(replica, ['a']);
    assert.equal(stats - before, 2);
  });

  it('may be on a file system that changes the inode number of an open file', async (t) => {
    let shift = 0;
    const shifted = ({ dev, ino }: fs.Stats) => ({ dev, ino: ino + shift }) as fs.Stats;
    const disk = diskWith({
      statSync: ((path: string) => shifted(fs.statSync(path))) as typeof fs.statSync,
      fstatSync: ((fd: number) => shifted(fs.fstatSync(fd))) as typeof fs.fstatSync,
    });
    const { storage, replica } = await openWithEntry(t, { disk });
    shift = 1;
    assert.ok(append(replica, ['a']));
    assert.equal(storage.journal.durableLength, 2);
  });

  it('is probed by a health check, so that an idle node notices a read-only disk', async (t) => {
    const open = (_path: string, _flags: string, done: (error: Error) => void) =>
      void setImmediate().then(() => done(failure('EROFS')));
    const disk = diskWith({ open: open as unknown as typeof fs.open });
    const { replica, failures } = await openWithEntry(t, { disk });
    assert.equal(replica.isDiskFull(), false);
    assert.match(`${await waitFor('the failure', () => failures[0])}`, /EROFS/);
  });

  it('accepts no more writes if stat fails', async (t) => {
    let isHidden = false;
    const disk = diskWithStatHook(() => {
      if (isHidden) throw failure('EIO');
    });
    const { replica, failures } = await openWithEntry(t, { disk });
    isHidden = true;
    assert.equal(append(replica, ['a']), false);
    assert.match(failures.join(), /log-000001-from-1\.ndjson\S*: .*\(EIO\)/);
  });
});
