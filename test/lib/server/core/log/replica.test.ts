import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ManualDisk } from '../../../../../harness/server/core/log/manual-disk.ts';
import { withoutMemory } from '../../../../../harness/server/core/log/out-of-memory.ts';
import { messagesOf } from '../../../../../harness/server/support.ts';
import { NO_BALLOT } from '../../../../../src/lib/server/core/ballot.ts';
import { MEMORY } from '../../../../../src/lib/server/core/log/journal.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../../src/lib/server/core/log/replica.ts';
import { Role } from '../../../../../src/lib/server/core/role.ts';

const A1 = { epoch: 1, writer: 'A' };
const B2 = { epoch: 2, writer: 'B' };

/** A replica of log L with a and b under 1/A, c under 2/B, and keys at seqs 2 and 3. */
function sampleReplica(disk = new ManualDisk()): { replica: Replica; disk: ManualDisk } {
  const replica = new Replica(disk);
  replica.begin('L');
  replica.promise(A1);
  replica.append(packMessages(['a', 'b']), A1, [[2, 'k']]);
  replica.promise(B2);
  replica.append(packMessages(['c']), B2, [[3, 'l']]);
  return { replica, disk };
}

function stateOf(replica: Replica): unknown {
  const { logId, ballot, log, keys, discarded } = replica;
  return [logId, ballot, messagesOf(log), log.epochs, keys.within(1, 9), discarded];
}

describe('Replica', () => {
  it('starts empty: no log, no ballot, no entries', () => {
    const replica = new Replica();
    assert.deepEqual([replica.logId, replica.ballot], [null, NO_BALLOT]);
    assert.deepEqual(replica.newestEpochStart, { ...NO_BALLOT, firstSeq: 1 });
    assert.equal(replica.countedLength, 0);
    assert.deepEqual([replica.log.length, replica.durableLength, replica.discarded], [0, 0, 0]);
    assert.equal(replica.isDurableAtOnce, true);
  });

  it('reports a full disk to its role, and never without a disk', () => {
    class AnyRole extends Role {
      readonly length = 0;
    }
    const full = new Replica({ ...MEMORY, isDiskFull: () => true });
    assert.equal(new AnyRole(full).isDiskFull(), true);
    assert.equal(new AnyRole(new Replica()).isDiskFull(), false);
  });

  it('writes every change to the journal before applying it in memory', () => {
    const { replica, disk } = sampleReplica();
    replica.truncate(1);
    replica.begin('M');
    assert.deepEqual(disk.writes, [
      'begin L',
      'promise 1/A',
      'append 1..2 under 1/A, keys 2,k',
      'promise 2/B',
      'append 3..3 under 2/B, keys 3,l',
      'cut to 1 of a,b,c, 2 keys',
      'begin M, promised 2/B',
    ]);
  });

  it('changes nothing when memory runs out', () => {
    const { replica, disk } = sampleReplica();
    const before = stateOf(replica);
    const writes = [...disk.writes];
    // More keys than fit in the memory that the index already has.
    const keys = Array.from({ length: 300 }, (_, i) => [4 + i, `${i}`.padEnd(255, '-')] as const);
    const messages = packMessages(keys.map(([, key]) => key.padEnd(1000)));
    withoutMemory(() => {
      assert.equal(replica.append(messages, B2, keys), false);
      assert.throws(() => replica.append(messages, B2, []), RangeError);
      assert.throws(() => replica.truncate(1), RangeError);
    });
    assert.deepEqual([stateOf(replica), disk.writes], [before, writes]);
    assert.equal(replica.append(messages, B2, keys), true);
    assert.equal(replica.keys.find('299'.padEnd(255, '-'))?.seq, 303);
  });

  it('changes nothing when the disk is full', () => {
    const { replica, disk } = sampleReplica();
    const before = stateOf(replica);
    disk.isFull = true;
    assert.equal(replica.append(packMessages(['d']), B2, [[4, 'm']]), false);
    assert.equal(replica.truncate(1), false);
    assert.equal(replica.trim(2), false);
    assert.equal(replica.begin('M'), false);
    assert.deepEqual(stateOf(replica), before);
  });

  it('counts no entries until everything before its newest epoch is durable', () => {
    const { replica, disk } = sampleReplica();
    const counted = [0, 1, 2, 3].map((length) => {
      disk.sync(length);
      return replica.countedLength;
    });
    assert.deepEqual(counted, [0, 0, 2, 3]);
    replica.beginEpoch({ epoch: 3, writer: 'C' });
    assert.equal(replica.countedLength, 3);
    disk.sync(2);
    assert.equal(replica.countedLength, 0, 'c precedes epoch 3 and is not durable');
  });

  it('truncates entries, keys and epochs together, and counts the discarded entries', () => {
    const { replica } = sampleReplica();
    replica.recordAge(7);
    assert.equal(replica.truncate(1), true);
    assert.deepEqual(replica.ages.samples, []);
    assert.deepEqual(stateOf(replica), ['L', B2, ['a'], [{ ...A1, firstSeq: 1 }], [], 2]);
    assert.deepEqual(replica.newestEpochStart, { ...A1, firstSeq: 1 });
  });

  it('discards and counts the old entries when it starts another log, but keeps its promise', () => {
    const { replica } = sampleReplica();
    replica.becomeComplete();
    replica.commit(3);
    assert.equal(replica.begin('M'), true);
    assert.deepEqual(stateOf(replica), ['M', B2, [], [], [], 3]);
    assert.deepEqual([replica.isComplete, replica.committed, replica.hasLog], [false, 0, false]);
  });

  it('persists with the next log a promise that a full disk had kept in memory', () => {
    const { replica, disk } = sampleReplica();
    const third = { epoch: 3, writer: 'C' };
    disk.isFull = true;
    replica.promise(third);
    assert.deepEqual([replica.ballot, replica.durableBallot], [third, B2]);
    assert.equal(replica.begin('M'), false);
    assert.deepEqual([replica.logId, replica.durableBallot], ['L', B2]);
    disk.isFull = false;
    assert.equal(replica.begin('M'), true);
    assert.deepEqual([replica.ballot, replica.durableBallot], [third, third]);
    assert.equal(disk.writes.at(-1), 'begin M, promised 3/C');
  });

  it('becomes complete only once the journal has stored that, and writes it once', () => {
    const { replica, disk } = sampleReplica();
    assert.equal(replica.isComplete, false);
    disk.isFull = true;
    assert.deepEqual([replica.becomeComplete(), replica.isComplete], [false, false]);
    disk.isFull = false;
    disk.writes.length = 0;
    for (const _ of [1, 2])
      assert.deepEqual([replica.becomeComplete(), replica.isComplete], [true, true]);
    assert.deepEqual(disk.writes, ['complete']);
    assert.equal(replica.truncate(1), true);
    assert.equal(
      replica.isComplete,
      true,
      'truncated entries were never acknowledged by a majority',
    );
  });

  it('caps the commit index at its length, and lowers it only on truncation', () => {
    const { replica } = sampleReplica();
    const steps: [act: () => unknown, committed: number][] = [
      [() => {}, 0],
      [() => replica.commit(2), 2],
      [() => replica.commit(1), 2],
      [() => replica.commit(9), 3],
      [() => replica.append(packMessages(['d']), B2, []), 3],
      [() => replica.commit(4), 4],
      [() => replica.truncate(4), 4],
      [() => replica.truncate(1), 1],
      [() => replica.append(packMessages(['x', 'y']), B2, []), 1],
      [() => replica.truncate(2), 1],
    ];
    for (const [act, committed] of steps) {
      act();
      assert.equal(replica.committed, committed, `${act}`);
    }
  });
});

describe('a complete replica that restarts with an empty log', () => {
  it('stays complete in a new log, unless a truncation had emptied its log', () => {
    const staysComplete = (wasCut: boolean) => {
      const { log, keys, ballot } = new Replica();
      const replica = new Replica(undefined, {
        logId: 'L',
        ballot,
        log,
        keys,
        isComplete: true,
        wasCut,
      });
      replica.begin('M');
      return replica.isComplete;
    };
    assert.deepEqual([staysComplete(false), staysComplete(true)], [true, false]);
  });
});
