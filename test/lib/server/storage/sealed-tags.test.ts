/** Tags in sealed segments: what a search reads, and that a damaged index never hides a match. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { filterOf, searchAll, tagged } from '../../../../harness/server/core/tags/support.ts';
import {
  fetchFrom,
  flipBit,
  indexPaths,
  quickDisk,
  removeIndexes,
  repairAll,
  seqsOf,
} from '../../../../harness/server/storage/sealed-support.ts';
import { FIRST, logFiles, using } from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { DamagedError } from '../../../../src/lib/server/core/log/cold-log.ts';
import type { Log } from '../../../../src/lib/server/core/log/log.ts';
import { Condition } from '../../../../src/lib/server/core/tags/condition.ts';

const OPTIONS = { segmentBytes: 8000, blockBytes: 1000, disk: quickDisk() };
const SEQS = seqsOf(1, 300);
const tagsOf = (seq: number) => `id:${seq},${seq % 2 === 0 ? 'even' : 'ödd'}`;

async function taggedLog(t: TestContext): Promise<string> {
  const path = newDirectory(t);
  await using(path, OPTIONS, ({ replica }) => {
    replica.begin('L');
    for (const seq of SEQS) assert.ok(replica.append(tagged([tagsOf(seq)]), FIRST, []));
  });
  return path;
}

function assertFindsAll(log: Log): void {
  assert.ok(log.coldLength > 150);
  for (const seq of SEQS) assert.deepEqual(searchAll(log, filterOf(tagsOf(seq))), [seq]);
  assert.equal(searchAll(log, filterOf('ödd'), { isBackward: true }).length, 150);
}

describe('a search in sealed segments', () => {
  it('reads only the blocks that have a match', async (t) => {
    await using(await taggedLog(t), OPTIONS, ({ replica: { log }, storage }) => {
      const loads = t.mock.method(storage.repairer.log.reader, 'load');
      const blocksRead = (...alternatives: string[]) => {
        loads.mock.resetCalls();
        searchAll(log, filterOf(...alternatives));
        return new Set(loads.mock.calls.map(({ result }) => result?.chunk.firstSeq)).size;
      };
      const counts = [blocksRead('absent'), blocksRead('id:1,id:99'), blocksRead('id:1', 'id:99')];
      assert.deepEqual(counts, [0, 0, 2]);
    });
  });

  it('finds every tag after a restart, and after the indexes are rebuilt', async (t) => {
    const path = await taggedLog(t);
    await using(path, OPTIONS, ({ replica }) => assertFindsAll(replica.log));
    removeIndexes(path);
    for (const _ of [1, 2])
      await using(path, OPTIONS, ({ replica }) => assertFindsAll(replica.log));
  });

  it('finds every tag if the tags of an index are damaged, and after its repair', async (t) => {
    const path = await taggedLog(t);
    await using(path, OPTIONS, async ({ replica, storage: { repairer } }) => {
      const { offset, length } = repairer.log.segments[0]?.extents.tags ?? assert.fail();
      flipBit(indexPaths(path)[0] as string, offset + length - 8);
      assertFindsAll(replica.log);
      assert.equal(await repairAll(repairer, fetchFrom(replica)), 1);
      assertFindsAll(replica.log);
    });
  });

  it('fails for a condition whose match may be in a damaged block, and for no other', async (t) => {
    const path = await taggedLog(t);
    const file = `${path}/${logFiles(path)[0]}`;
    flipBit(file, fs.readFileSync(file).indexOf('"id:30,') + 2);
    await using(path, OPTIONS, ({ replica: { log } }) => {
      const check = (tag: string) => new Condition(filterOf(tag), null).check(log, 'L');
      assert.throws(() => check('id:30'), DamagedError);
      assert.equal(check('absent'), null);
    });
  });
});
