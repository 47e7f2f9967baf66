import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { type Fsync, TestNode } from '../../../../harness/server/storage/io-workload.ts';
import { append, failure, openError, using } from '../../../../harness/server/storage/support.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { DIRECT_IO_FLAG } from '../../../../src/lib/platform/os.ts';
import { CHECKPOINT_NAME } from '../../../../src/lib/server/storage/checkpoint.ts';
import { RESERVE_BYTES, RESERVE_NAME } from '../../../../src/lib/server/storage/reserved-space.ts';

/** Fills a segment of `TestNode`, so that the next append starts a new one. */
const WHOLE_SEGMENT = 'x'.repeat(1000);
const ABOVE_RESERVE = 'x'.repeat(RESERVE_BYTES + 1);

async function store(node: TestNode, text: string): Promise<void> {
  assert.ok(append(node.replica, [text]));
  await node.untilDurable();
}

/** A stopped node that has stored these messages. */
async function stoppedNode(texts: readonly string[], fsync: Fsync = 'always'): Promise<TestNode> {
  const node = new TestNode(fsync);
  assert.ok(node.start());
  for (const text of texts) await store(node, text);
  await node.stop();
  return node;
}

/** Starts the node, and ends it with a failed sync of these messages. */
async function failSync(node: TestNode, texts: readonly string[]): Promise<void> {
  assert.ok(node.start());
  for (const text of texts) assert.ok(append(node.replica, [text]));
  node.files.failureRate = 1;
  await node.untilDurable();
  node.files.failureRate = 0;
  assert.equal(node.exit?.message, 'EIO');
}

function startOnFullDisk(node: TestNode): boolean {
  node.files.freeBytes = 0;
  return node.start();
}

/** Makes room, stores a message, and loses power. The log must then have all these messages. */
async function assertSurvivesPowerLoss(node: TestNode, texts: readonly string[]): Promise<void> {
  node.files.freeBytes = Number.POSITIVE_INFINITY;
  await store(node, 'later');
  node.files.crash(false);
  assert.ok(node.start(), node.exit?.message);
  assert.deepEqual(messagesOf(node.replica.log), [...texts, 'later']);
}

describe('a start on a full copy-on-write disk', () => {
  for (const [place, stored, unsynced] of [
    ['in the synced segment', ['one'], ['two']],
    ['before a new segment', ['one'], [WHOLE_SEGMENT, 'three']],
  ] as const) {
    it(`uses the reserve to rewrite what a failed sync has left ${place}`, async () => {
      const node = await stoppedNode(stored);
      await failSync(node, unsynced);
      assert.ok(startOnFullDisk(node), node.exit?.message);
      assert.equal(append(node.replica, ['rejected']), false, 'entries must not use the reserve');
      await assertSurvivesPowerLoss(node, [...stored, ...unsynced]);
    });
  }

  it('rewrites a segment after the synced one from its first byte', async () => {
    const stored = ['x'.repeat(500), WHOLE_SEGMENT, 'three'] as const;
    const node = await stoppedNode([stored[0]]);
    const checkpoint = node.files.contentOf(CHECKPOINT_NAME);
    assert.ok(node.start());
    for (const text of stored.slice(1)) await store(node, text);
    await node.stop();
    await failSync(node, ['four']);
    // A full disk can reject the checkpoint's updates.
    node.files.overwrite(CHECKPOINT_NAME, checkpoint);
    assert.ok(startOnFullDisk(node), node.exit?.message);
    await assertSurvivesPowerLoss(node, [...stored, 'four']);
  });

  it('rewrites the whole segment if there is no checkpoint', async () => {
    const node = await stoppedNode(['one']);
    await failSync(node, ['two']);
    node.files.remove(CHECKPOINT_NAME);
    assert.ok(startOnFullDisk(node), node.exit?.message);
    await assertSurvivesPowerLoss(node, ['one', 'two']);
  });

  for (const [cause, text, hasReserve] of [
    ['the reserve is too small', ABOVE_RESERVE, true],
    ['the reserve is gone', 'two', false],
  ] as const) {
    it(`exits with 73 if ${cause} for the rewrite, and succeeds once there is room`, async () => {
      const node = await stoppedNode(['one']);
      await failSync(node, [text]);
      if (!hasReserve) node.files.remove(RESERVE_NAME);
      assert.equal(startOnFullDisk(node), false);
      assert.equal(node.exit?.exitCode, 73);
      assert.match(String(node.exit?.message), /too full to rewrite .*; enlarge the disk/);
      assert.ok(node.start());
      await assertSurvivesPowerLoss(node, ['one', text]);
    });
  }

  it('exits with 73 if the rewrite does not reach the disk', {
    skip: DIRECT_IO_FLAG === null,
  }, async () => {
    const node = await stoppedNode(['one']);
    await failSync(node, ['two']);
    node.files.canFillHoles = false;
    assert.equal(startOnFullDisk(node), false);
    assert.equal(node.exit?.exitCode, 73);
    assert.match(String(node.exit?.message), /needs a whole copy/);
    assert.ok(node.start());
    await assertSurvivesPowerLoss(node, ['one', 'two']);
  });

  it('does not take a checkpoint of FSYNC=never for a sync', async () => {
    const { files } = await stoppedNode(['one'], 'never');
    files.remove(RESERVE_NAME);
    const node = new TestNode('always', files);
    assert.equal(startOnFullDisk(node), false);
    assert.match(String(node.exit?.message), /too full to rewrite/);
  });

  for (const fsync of ['always', 'never'] as const) {
    it(`keeps the reserve for a trim after a clean stop, FSYNC=${fsync}`, async () => {
      const node = await stoppedNode(['one', 'two'], fsync);
      assert.ok(startOnFullDisk(node), node.exit?.message);
      assert.ok(node.files.files.includes(RESERVE_NAME));
      assert.ok(node.replica.trim(2));
    });
  }

  it("uses the reserve for a member's new disk id", async () => {
    const node = await stoppedNode(['one']);
    node.files.remove('disk.json');
    assert.ok(startOnFullDisk(node), node.exit?.message);
  });
});

/** Like a full XFS, the disk cannot create the lock's socket, or its owner file, while `isFull`. */
const LOCK_FAULTS = {
  socket(t: TestContext, isFull: () => boolean): void {
    const { listen } = Server.prototype;
    t.mock.method(Server.prototype, 'listen', function (this: Server, options: object) {
      if (!isFull()) return listen.call(this, options);
      process.nextTick(() => this.emit('error', failure('ENOSPC')));
      return this;
    });
  },
  'owner file'(t: TestContext, isFull: () => boolean): void {
    const { openSync } = fs;
    fs.openSync = (path, flags, mode) => {
      if (/owner-\w+$/.test(String(path)) && flags === 'w' && isFull()) throw failure('ENOSPC');
      return openSync(path, flags, mode);
    };
    syncBuiltinESMExports();
    t.after(() => {
      fs.openSync = openSync;
      syncBuiltinESMExports();
    });
  },
};

describe('a start on a disk that is too full for the lock', () => {
  for (const [file, failWhile] of Object.entries(LOCK_FAULTS)) {
    it(`uses the reserve for the ${file}`, async (t) => {
      const path = newDirectory(t);
      await using(path, ({ replica }) => append(replica, ['one']));
      failWhile(t, () => fs.existsSync(join(path, RESERVE_NAME)));
      await using(path, ({ replica }) => assert.deepEqual(messagesOf(replica.log), ['one']));
    });

    it(`exits with 73, and leaves no lock, if the ${file} still does not fit`, async (t) => {
      const path = newDirectory(t);
      failWhile(t, () => true);
      const { exitCode, message } = await openError(path);
      assert.deepEqual([exitCode, fs.readdirSync(path)], [73, []]);
      assert.match(message, /ENOSPC/);
    });
  }

  it('exits with 75, and leaves the reserve of a running node', async (t) => {
    const path = newDirectory(t);
    await using(path, async () => {
      LOCK_FAULTS.socket(t, () => true);
      assert.equal((await openError(path)).exitCode, 75);
      assert.ok(fs.existsSync(join(path, RESERVE_NAME)));
    });
  });
});
