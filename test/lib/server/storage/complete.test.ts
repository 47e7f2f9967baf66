/**
 * The `complete` flag is persisted. With `FSYNC=never` it is valid only until the machine reboots.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  append,
  diskWith,
  FIRST,
  failing,
  logPath,
  openError,
  readLines,
  using,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { machineRun, type StorageOptions } from '../../../../src/lib/server/storage/storage.ts';

/** Parses storage options written as `<FSYNC> in <OS boot id>`. */
function optionsOf(start: string): Partial<StorageOptions> {
  const [fsync, run] = start.split(' in ') as [StorageOptions['fsync'], string];
  return { fsync, machineRun: run };
}

/** The `machineRun` of each `complete` record in the active segment. */
function records(path: string): (string | null)[] {
  return readLines(logPath(path))
    .map((line) => JSON.parse(line))
    .filter(({ complete }) => complete)
    .map(({ machineRun }) => machineRun);
}

/** Creates a directory with one entry and a `complete` record. */
async function completed(t: TestContext, start: string): Promise<string> {
  const path = newDirectory(t);
  await using(path, optionsOf(start), ({ replica }) => {
    replica.begin('L');
    replica.promise(FIRST);
    append(replica, ['a']);
    assert.equal(replica.isComplete, false);
    assert.ok(replica.becomeComplete());
  });
  return path;
}

const isComplete = (path: string, start: string) =>
  using(path, optionsOf(start), ({ replica }) => replica.isComplete);

describe('the complete flag', () => {
  for (const fsync of ['always', 'never'] as const) {
    it(`is synced together with all earlier records before the call returns, FSYNC=${fsync}`, async (t) => {
      const path = newDirectory(t);
      let syncedSize = 0;
      const disk = diskWith({
        fdatasyncSync: (fd) => {
          fs.fdatasyncSync(fd);
          syncedSize = fs.fstatSync(fd).size;
        },
      });
      await using(path, { fsync, disk }, ({ replica }) => {
        append(replica, ['a', 'b']);
        assert.ok(replica.becomeComplete());
        assert.equal(syncedSize, fs.statSync(logPath(path)).size);
      });
    });
  }
});

describe('the complete flag across reboots', () => {
  const table: [written: string, read: string, isIt: boolean, then: (string | null)[]][] = [
    ['always in one', 'always in one', true, [null]],
    ['always in one', 'always in two', true, [null]],
    ['never in one', 'never in one', true, ['one']],
    ['never in one', 'never in two', false, ['one']],
    // `FSYNC` has changed, so a new record with the right validity is written.
    ['always in one', 'never in one', true, [null, 'one']],
    ['always in one', 'never in two', true, [null, 'two']],
    ['never in one', 'always in one', true, ['one', null]],
    ['never in one', 'always in two', false, ['one']],
  ];
  for (const [written, read, expected, then] of table) {
    it(`is ${expected} when written with ${written}, read with ${read}`, async (t) => {
      const path = await completed(t, written);
      assert.equal(await isComplete(path, read), expected);
      assert.deepEqual(records(path), then);
      // Open again: the record written by the previous open now applies.
      assert.equal(await isComplete(path, read), expected);
      assert.deepEqual(records(path), then);
    });
  }

  it('is lost if the machine reboots after a run with FSYNC=never', async (t) => {
    const path = await completed(t, 'always in one');
    await using(path, optionsOf('never in one'), ({ replica }) => append(replica, ['b']));
    assert.equal(await isComplete(path, 'never in two'), false);
    assert.equal(await isComplete(path, 'always in two'), false);
    assert.equal(await isComplete(path, 'always in one'), true, 'the boot id is unchanged');
  });

  it('can be set again after a reboot', async (t) => {
    const path = await completed(t, 'never in one');
    const later = 'never in two';
    await using(path, optionsOf(later), ({ replica }) => assert.ok(replica.becomeComplete()));
    assert.deepEqual(records(path), ['one', 'two']);
    assert.equal(await isComplete(path, later), true);
    assert.equal(await isComplete(path, 'never in one'), false);
  });

  it('fails startup with exit code 73 and releases the lock if the record cannot be rewritten', async (t) => {
    const path = await completed(t, 'always in one');
    const disk = diskWith({ writeSync: failing('ENOSPC') });
    const { exitCode, message } = await openError(path, {
      fsync: 'never',
      disk,
      machineRun: 'one',
    });
    assert.equal(exitCode, 73);
    assert.match(message, /node-\S+: cannot be used: ENOSPC/);
    assert.equal(await isComplete(path, 'never in one'), true);
  });
});

describe('machineRun', () => {
  it('returns the trimmed contents of the boot id file', (t) => {
    const path = join(newDirectory(t), 'boot_id');
    fs.writeFileSync(path, 'this run\n');
    assert.equal(machineRun(path), 'this run');
    if (process.platform === 'linux') assert.equal(machineRun(), machineRun());
  });

  it('returns a new random id on each call if the file is missing or empty', (t) => {
    const path = join(newDirectory(t), 'boot_id');
    assert.notEqual(machineRun(path), machineRun(path));
    fs.writeFileSync(path, '\n');
    assert.match(machineRun(path), /^[0-9a-f-]{36}$/);
    assert.notEqual(machineRun(path), machineRun(path));
  });
});
