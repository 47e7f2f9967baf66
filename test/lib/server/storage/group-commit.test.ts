import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import {
  append,
  diskWith,
  failure,
  open,
  SECOND,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { UNTRIMMED_BASE } from '../../../../src/lib/server/core/log/log.ts';

/** Opens a log whose asynchronous syncs finish only when the test calls `slow.end`. */
async function openSlow(t: TestContext) {
  const ends: ((error: Error | null) => void)[] = [];
  const fdatasync = (_fd: number, done: (typeof ends)[number]) => void ends.push(done);
  const end = (error: Error | null = null) =>
    (ends.shift() ?? assert.fail('no sync is running'))(error);
  const closeSync = t.mock.fn(fs.closeSync);
  const lengths: number[] = [];
  const failures: Error[] = [];
  const opened = await open(newDirectory(t), {
    fsync: 'always',
    disk: diskWith({ fdatasync: fdatasync as typeof fs.fdatasync, closeSync }),
    onSynced: () => lengths.push(opened.storage.journal.durableLength),
    onFailed: (error) => failures.push(error),
  });
  opened.replica.begin('L');
  return { ...opened, slow: { ends, end, closeSync }, lengths, failures };
}

/** Waits until all work scheduled in this event loop iteration has started. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
}

describe('group commit', () => {
  it('shares one sync per event loop iteration, and one among the appends made during a sync', async (t) => {
    const { replica, storage, slow, lengths } = await openSlow(t);
    const { journal } = storage;
    for (const text of ['a', 'b', 'c']) append(replica, [text]);
    assert.equal(slow.ends.length, 0, 'no sync starts before the iteration ends');
    await turn();
    assert.equal(slow.ends.length, 1);
    for (const text of ['d', 'e']) append(replica, [text]);
    await turn();
    assert.equal(slow.ends.length, 1, 'only one sync runs at a time');
    assert.equal(journal.durableLength, 0);
    slow.end();
    assert.equal(journal.durableLength, 3, 'a sync covers only the writes made before it started');
    assert.equal(slow.ends.length, 1);
    slow.end();
    assert.equal(journal.durableLength, 5);
    assert.equal(slow.ends.length, 0);
    assert.deepEqual(lengths, [3, 5]);
    append(replica, ['f']);
    await turn();
    slow.end();
    assert.deepEqual(lengths, [3, 5, 6]);
    await storage.close();
  });

  it('starts the sync of a lone writer at once, until appends arrive together again', async (t) => {
    const { replica, storage, slow, lengths } = await openSlow(t);
    const startedAtOnce: boolean[] = [];
    for (const texts of [['a'], ['b'], ['c', 'd'], ['e', 'f']]) {
      for (const text of texts) append(replica, [text]);
      startedAtOnce.push(slow.ends.length === 1);
      await turn();
      while (slow.ends.length > 0) slow.end();
    }
    assert.deepEqual(startedAtOnce, [false, true, true, false]);
    assert.deepEqual(lengths, [1, 2, 3, 4, 6]);
    await storage.close();
  });

  it('keeps a replaced segment open until its sync has finished', async (t) => {
    const { replica, storage, slow } = await openSlow(t);
    append(replica, ['a']);
    await turn();
    assert.ok(storage.journal.begin('M', SECOND, UNTRIMMED_BASE));
    const closed = slow.closeSync.mock.callCount();
    assert.equal(storage.journal.durableLength, 0);
    slow.end();
    assert.equal(slow.closeSync.mock.callCount(), closed + 1);
    assert.equal(storage.journal.durableLength, 0);
    await storage.close();
  });

  it('closes only after all writes have been synced', async (t) => {
    const { replica, storage, slow, lengths } = await openSlow(t);
    append(replica, ['a']);
    await turn();
    append(replica, ['b']);
    let isClosed = false;
    const closing = storage.close().then(() => {
      isClosed = true;
    });
    slow.end();
    await turn();
    assert.equal(isClosed, false);
    slow.end();
    await closing;
    assert.deepEqual(lengths, [1, 2]);
  });

  it('fails permanently after a failed sync: nothing more becomes durable or is accepted', async (t) => {
    const { replica, storage, slow, lengths, failures } = await openSlow(t);
    append(replica, ['a']);
    await turn();
    append(replica, ['b']);
    slow.end(failure('EIO'));
    assert.equal(failures.join(), 'Error: EIO');
    assert.deepEqual(lengths, []);
    assert.equal(storage.journal.durableLength, 0);
    assert.equal(append(replica, ['c']), false);
    assert.equal(storage.journal.promise(SECOND), false);
    assert.equal(storage.journal.begin('M', SECOND, UNTRIMMED_BASE), false);
    assert.equal(replica.truncate(1), false);
    assert.equal(failures.length, 1);
    await storage.close();
  });
});
