/** How consumer requests share the turns of the event loop, on real sealed segments. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { append, diskWith, using, watched } from '../../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import { ConsumerTurns } from '../../../../../src/lib/server/api/consumers/turns.ts';
import {
  type MeteredLog,
  WORK_MAX,
} from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';

describe('ConsumerTurns', () => {
  it('serves long steps in rotation, and a short step before they end', async () => {
    const turns = new ConsumerTurns(new Log());
    const order: string[] = [];
    const run = (name: string, count: number) => {
      let left = count;
      return turns.run((log) => {
        for (; left > 0; left -= 1) {
          log.spend(WORK_MAX);
          order.push(name);
        }
      });
    };
    const all = [run('a', 4), run('b', 3), run('c', 1)];
    assert.deepEqual(order, ['a']);
    await Promise.all(all);
    assert.equal(order.join(''), 'aabcabab');
  });

  it('rejects with the error of a step', async () => {
    const step = () => assert.fail('defect');
    await assert.rejects(new ConsumerTurns(new Log()).run(step), /defect/);
  });

  it('loads no block synchronously', async (t) => {
    let syncReads = 0;
    const { readSync } = diskWith({});
    const disk = diskWith({
      readSync: ((...call: Parameters<typeof readSync>) => {
        syncReads += 1;
        return readSync(...call);
      }) as typeof readSync,
    });
    const path = newDirectory(t);
    await using(path, { segmentBytes: 4096 }, ({ replica }) => {
      for (let i = 0; i < 200; i += 1) append(replica, [`${i}`.padEnd(100)]);
    });
    const { replica } = await watched(t, path, { disk });
    const { coldLength } = replica.log;
    assert.ok(coldLength > 100);
    syncReads = 0;
    let seq = 1;
    const readAll = (log: MeteredLog) => {
      for (; seq <= coldLength; seq += 1) log.access(seq).textAt(seq);
    };
    await new ConsumerTurns(replica.log).run(readAll);
    assert.deepEqual([seq, syncReads], [coldLength + 1, 0]);
  });
});
