/** A backup that is killed at any point, or whose disk fails, leaves the previous one whole. */

import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { appendBatches, backUp, newBackupPath, startBackup } from '../../harness/backup/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { copyDirectory } from '../../harness/support/directory.ts';
import { messages } from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { ConsumerReplica } from '../../src/lib/server/consumers/table/replica.ts';
import { findFloor } from '../../src/lib/server/consumers/table/state.ts';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { containsLog } from '../../src/lib/server/storage/directory.ts';
import { openStorage } from '../../src/lib/server/storage/storage.ts';

const NODE_OPTIONS = `--import=${new URL('faulty-disk.mjs', import.meta.url).href}`;
/** How many points of a run each fault is tried at. The release check tries them all. */
const POINTS = { kill: 7, ENOSPC: 3, EIO: 3 };

/** What a restore would find in a copy of the directory. */
async function open(t: TestContext, path: string) {
  const copy = newBackupPath(t);
  copyDirectory(path, copy);
  const storage = await openStorage(copy, {
    isBackup: true,
    fsync: 'never',
    onSynced() {},
    onFailed: assert.ifError,
  });
  const {
    log,
    table: consumers,
    isComplete,
  } = new ConsumerReplica(storage.journal, storage.restored);
  const texts = Array.from({ length: log.length }, (_, at) =>
    JSON.parse(Buffer.from(log.textAt(at + 1)).toString()),
  );
  await storage.close();
  return { texts, isComplete, positions: Array.from(consumers.consumers.values(), findFloor) };
}

/** One random point from each of `count` equal parts of a run. */
function pickPoints(calls: number, count: number): number[] {
  if (isInDepth) return Array.from({ length: calls }, (_, at) => at + 1);
  const random = seededRandom(63);
  return Array.from(
    { length: count },
    (_, at) => 1 + Math.floor(((at + random()) * calls) / count),
  );
}

for (const [FAULT, count] of Object.entries(POINTS)) {
  it(`leaves the previous backup whole after ${FAULT}, and the next run continues`, async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await appendBatches(master, 'old', 2);
    const consumer = await new ConsumerAt(master).create();
    const previous = newBackupPath(t);
    const { length } = await backUp(t, [master], previous);
    await appendBatches(master, 'new', 16);
    await consumer.reset({ from: 'end' });
    const all = await messages(master);
    const runFromPrevious = async (variables: object) => {
      const path = newBackupPath(t);
      copyDirectory(previous, path);
      const run = startBackup(t, [master], [path], { NODE_OPTIONS, ...variables });
      return { path, ...(await run.ended) };
    };

    const calls = Number((await runFromPrevious({})).errors);
    assert(calls > count);
    const lengths = new Set<number>();
    for (const FAULT_AT of pickPoints(calls, count)) {
      const { path, code, signal, errors } = await runFromPrevious({ FAULT, FAULT_AT });
      const where = `at call ${FAULT_AT} of ${calls}: ${errors}`;
      const { texts, isComplete, positions } = await open(t, path);
      assert(signal === 'SIGKILL' || [0, 73, 74].includes(code as number), where);
      assert(texts.length >= (code === 0 ? all.length : length) && isComplete, where);
      assert.deepEqual(texts, all.slice(0, texts.length), where);
      const isNewTable = code === 0 || (positions[0] !== 1 && texts.length === all.length);
      assert.deepEqual(positions, [isNewTable ? all.length + 1 : 1], where);
      await runCommand(t, [], ['verify', path]).succeeded();
      lengths.add(texts.length);

      assert.equal((await backUp(t, [master], path)).added, all.length - texts.length, where);
      const finished = { texts: all, isComplete: true, positions: [all.length + 1] };
      assert.deepEqual(await open(t, path), finished, where);
      fs.rmSync(path, { recursive: true });
    }
    assert(lengths.size > 1, 'the faults have hit different phases');
  });
}

it('never passes a killed first backup for a whole one, and the next run continues', async (t) => {
  const { master } = await startCluster(t, { count: 0 });
  await appendBatches(master, 'a', 8);
  const all = await messages(master);
  const counted = await startBackup(t, [master], [newBackupPath(t)], { NODE_OPTIONS }).ended;
  for (const FAULT_AT of pickPoints(Number(counted.errors), 5)) {
    const path = newBackupPath(t);
    await startBackup(t, [master], [path], { NODE_OPTIONS, FAULT_AT }).ended;
    const hasMessages = containsLog(path) && (await open(t, path)).texts.length > 0;
    assert(!hasMessages || fs.existsSync(join(path, 'is-backup')), `at call ${FAULT_AT}`);
    const { code } = await runCommand(t, [], ['verify', path]).ended;
    if (code !== 0) await backUp(t, [master], path);
    const finished = { texts: all, isComplete: true, positions: [] };
    assert.deepEqual(await open(t, path), finished, `at call ${FAULT_AT}`);
  }
});
