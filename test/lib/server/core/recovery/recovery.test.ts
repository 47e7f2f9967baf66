import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ballotOf } from '../../../../../harness/server/core/fixtures.ts';
import {
  missing,
  RecoveryHarness,
} from '../../../../../harness/server/core/recovery/recovery-harness.ts';
import { EPOCH_MAX } from '../../../../../src/lib/server/core/ballot.ts';
import { BUFFERED_MESSAGES_MAX } from '../../../../../src/lib/server/core/log/hold-back.ts';
import type { PrepareReply } from '../../../../../src/lib/server/core/rpc.ts';

describe('Recovery: when no secondary has a log', () => {
  const steps: [own: boolean, steps: string[]][] = [
    [false, ['begin NEW', 'promise 1/W', 'epoch 1/W', 'complete']],
    [true, ['promise 2/W', 'epoch 2/W', 'complete']],
  ];
  for (const [isOwn, all] of steps) {
    for (const [room, step] of all.entries()) {
      it(`retries if the disk is full at "${step}", and succeeds once there is space`, () => {
        const harness = isOwn
          ? new RecoveryHarness(0).withPartialLog('L', [1, 'a'])
          : new RecoveryHarness(0);
        harness.disk.writes.length = 0;
        harness.disk.writesLeft = room;
        harness.begin().gaveUp('the disk is full');
        assert.deepEqual(harness.disk.writes, all.slice(0, room), 'in this order');
        assert.equal(harness.replica.isComplete, false);
        harness.disk.writesLeft = Number.POSITIVE_INFINITY;
        harness.begin();
        const then = isOwn ? 'L/3/W from m' : 'NEW/2/W from null';
        harness.did(`recovered ${then} by all-answered`);
        assert.equal(harness.replica.isComplete, true);
        const { epoch, writer } = harness.replica.newestEpochStart;
        assert.deepEqual([epoch, writer], [isOwn ? 3 : 2, 'W']);
      });
    }
  }
});

describe('Recovery: the poll', () => {
  it('ignores duplicate and unsolicited responses', () => {
    const harness = new RecoveryHarness(2).empty(0).timeOut(1).begin().skip();
    harness.empty(0).empty(0).timeOut(0).did().down(1).did('prepare NEW/1/W of 0');
    harness.empty(1).timeOut(1).did();
    harness.prepareReply(0, 'NEW', 1, 0).did('recovered NEW/1/W from null by new-log');
    harness.empty(0).timeOut(0).did();
  });
});

/** The reason for a failed fetch, without the problem type that follows it. */
const CANNOT = 'cannot apply the log fetched from a secondary';

describe('Recovery: the prepare', () => {
  const outbid: [what: string, prepareReply: Partial<PrepareReply>, epoch: number][] = [
    ['a higher epoch', { writer: 'A' }, 9],
    ['the same epoch with a greater writer', { writer: 'X' }, 8],
  ];
  for (const [what, prepareReply, epoch] of outbid) {
    it(`yields to a master that prepares ${what}`, () => {
      const harness = new RecoveryHarness(2)
        .begin()
        .plainReply(0, 'L', 7, 5)
        .plainReply(1, 'L', 7, 5)
        .skip();
      harness.prepareReply(0, 'L', 8, 5).prepareReply(1, 'L', epoch, 5, prepareReply);
      harness.gaveUp('another master is starting');
    });
  }

  it('at EPOCH_MAX is retried with a writer name above all names seen', () => {
    const last = EPOCH_MAX;
    const harness = new RecoveryHarness(1).begin().skip();
    harness.plainReply(0, 'L', last, 5).did(`prepare L/${last}/W of 0`);
    harness.prepareReply(0, 'L', last, 5, { writer: 'w' }).gaveUp('another master is starting');
    harness.begin().skip().plainReply(0, 'L', last, 5).did(`prepare L/${last}/xW of 0`);
    harness.timeOut(0).skip();
    harness.begin().skip().plainReply(0, 'L', last, 0).did(`prepare L/${last}/yW of 0`);
    harness.prepareReply(0, 'L', last, 0, { writer: 'yW' });
    harness.did(`recovered L/${last}/yW from null by all-answered`);
  });

  const notPromised: [what: string, logId: string | null, epoch: number, writer: string][] = [
    ['has no disk space to join the log', null, 0, ''],
    ['still follows an older master', 'L', 7, 'A'],
    ['still follows a smaller writer', 'L', 8, 'A'],
  ];
  for (const [what, logId, epoch, writer] of notPromised) {
    it(`does not count a node that ${what}, since it has not promised`, () => {
      const harness = new RecoveryHarness(2).withPartialLog('L', [7, 'a']).begin();
      harness.plainReply(0, logId, Math.min(epoch, 7), 0).plainReply(1, 'L', 7, 1).skip();
      harness.prepareReply(0, logId, epoch, 0, { writer, lastEpoch: 0 });
      harness.prepareReply(1, 'L', 8, 1, { lastEpoch: 7, isComplete: false });
      harness.gaveUp(missing('s0', 'm and s1'));
    });
  }
});

describe('Recovery: the best log', () => {
  /** `9:3A` is a secondary with nine entries, the last one from epoch 3 and writer A. */
  const bests: [what: string, logs: string, best: number][] = [
    ['the one whose last entry has the highest epoch, however short', '9:1 4:3', 1],
    ['the longest within an epoch, and the first on a tie', '4:3 5:3 5:3', 1],
    ['the longest if one of the logs has no writer', '9:3 4:3B', 0],
    ['the one with the greater writer within an epoch', '9:3A 4:3B', 1],
  ];
  for (const [what, logSpecs, best] of bests) {
    it(`is ${what}`, () => {
      const logs = logSpecs.split(' ').map((spec) => spec.split(':') as [string, string]);
      const harness = new RecoveryHarness(logs.length).begin();
      for (const [index, [length]] of logs.entries())
        harness.plainReply(index, 'L', 3, Number(length));
      harness.skip();
      for (const [index, [length, by]] of logs.entries()) {
        const { epoch: lastEpoch, writer: lastWriter } = ballotOf(by);
        harness.prepareReply(index, 'L', 4, Number(length), { lastEpoch, lastWriter });
      }
      harness.did(`fetch #1 of ${best} from 1`);
    });
  }

  it('is the local log if none is better, and nothing is fetched', () => {
    const harness = new RecoveryHarness(2).withCompleteLog('L', [1, 'a'], [2, 'b']).begin();
    harness.plainReply(0, 'L', 2, 2).plainReply(1, 'L', 2, 1).skip();
    harness
      .prepareReply(0, 'L', 3, 2, { lastEpoch: 2 })
      .prepareReply(1, 'L', 3, 1, { lastEpoch: 1 });
    harness.did('recovered L/3/W from m by complete-quorum').expectLog('ab');
    assert.deepEqual(harness.replica.ballot, { epoch: 3, writer: 'W' });
  });

  it('may have a different log id, and the local log is then set aside with a warning', () => {
    const harness = new RecoveryHarness(1)
      .withCompleteLog('MINE', [1, 'a'], [1, 'b'])
      .begin()
      .pollReply(0, 'L', 5, 1)
      .skip();
    harness.prepareReply(0, 'L', 6, 1).did('fetch #1 of 0 from 1');
    assert.deepEqual(harness.logEvents, [
      {
        level: 'warn',
        event: 'own-log-set-aside',
        fields: { logId: 'MINE', length: 2, adopted: 'L' },
      },
    ]);
    assert.deepEqual([harness.replica.logId, harness.replica.discarded], ['L', 2]);
  });

  it('is the one with a complete quorum, even if another log has a higher epoch', () => {
    const harness = new RecoveryHarness(3).withCompleteLog('NEWER', [1, 'a']).begin();
    harness.pollReply(0, 'L', 5, 9).pollReply(1, 'NEWER', 1, 1).pollReply(2, 'NEWER', 1, 1).skip();
    harness
      .prepareReply(0, 'L', 5, 9)
      .prepareReply(1, 'NEWER', 2, 1)
      .prepareReply(2, 'NEWER', 2, 1);
    harness.did('recovered NEWER/2/W from m by complete-quorum').expectLog('a');
  });
});

describe('Recovery: the fetch', () => {
  /** Fetch #1 of the `length` entries of secondary 0 is in progress. */
  function fetching(length: number, ...own: [epoch: number, text: string][]): RecoveryHarness {
    const harness = new RecoveryHarness(1);
    if (own.length > 0) harness.withCompleteLog('L', ...own);
    harness.begin().plainReply(0, 'L', 8, length).skip();
    return harness.prepareReply(0, 'L', 9, length, { lastEpoch: 8 });
  }

  it('compares the logs once the last part of the epoch list has arrived', () => {
    const harness = fetching(4, [1, 'a'], [2, 'x'], [2, 'y']).did('fetch #1 of 0 from 4');
    const [first, last] = ['1@1 3@2', '8@4'];
    const more = { part: { offset: 0, hasMore: true } };
    const rest = { part: { offset: 2, hasMore: false } };
    harness.accepts(1, 4, '', first, more);
    assert.equal(harness.text(), 'axy', 'nothing is truncated before the last part');
    harness.rejects(1, 4, 'd', last, rest).did('fetch #2 of 0 from 2');
    harness
      .accepts(2, 2, '', first, more)
      .endFetch(2)
      .gaveUp('the secondary sent fewer entries than it reported');
    harness.begin().plainReply(0, 'L', 9, 4).skip().prepareReply(0, 'L', 10, 4, { lastEpoch: 8 });
    harness.did('fetch #4 of 0 from 4').accepts(4, 4, '', first, { epoch: 10, ...more });
    harness.rejects(4, 4, 'd', last, { epoch: 10, ...rest }).did('fetch #5 of 0 from 2');
    harness.accepts(5, 2, '', first, { epoch: 10, ...more });
    harness.accepts(5, 2, 'bcd', last, { epoch: 10, ...rest });
    harness.endFetch(5).did('recovered L/10/W from s0 by complete-quorum').expectLog('abcd');
  });

  it('accepts a multi-part epoch list for a log that starts beyond the local one', () => {
    const harness = new RecoveryHarness(1)
      .withCompleteLog('L', [1, 'a'])
      .begin()
      .pollReply(0, 'L', 3, 9)
      .prepareReply(0, 'L', 4, 9);
    const options = { epoch: 4, start: 9 };
    harness
      .skip()
      .accepts(1, 9, '', '2@3', { ...options, part: { offset: 0, hasMore: true, start: 9 } });
    harness.accepts(1, 9, 'i', '3@7', {
      ...options,
      part: { offset: 1, hasMore: false, start: 9 },
    });
    harness.endFetch(1).did('recovered L/4/W from s0 by complete-quorum');
    assert.deepEqual([harness.replica.log.start, harness.text()], [9, 'i']);
  });

  it('restarts the local log at the start of the source if they diverge before it', () => {
    const harness = new RecoveryHarness(1)
      .withCompleteLog('L', [1, 'a'], [1, 'b'])
      .begin()
      .pollReply(0, 'L', 3, 3);
    harness.skip().prepareReply(0, 'L', 4, 3).did('fetch #1 of 0 from 3');
    harness.accepts(1, 3, 'c', '2@2', { epoch: 4, start: 3 });
    harness.endFetch(1).did('recovered L/4/W from s0 by complete-quorum');
    assert.deepEqual([harness.replica.log.start, harness.text()], [3, 'c']);
  });

  it('truncates a local suffix that the best log does not have', () => {
    const harness = fetching(2, [1, 'a'], [1, 'X'], [1, 'Y']).did('fetch #1 of 0 from 3');
    harness.rejects(1, 3, '', '1@1 8@2').did('fetch #2 of 0 from 2');
    harness.accepts(2, 2, 'b', '1@1 8@2').endFetch(1).did();
    harness.endFetch(2).did('recovered L/9/W from s0 by complete-quorum');
    assert.deepEqual([harness.text(), harness.replica.discarded], ['ab', 2]);
    assert(harness.logEvents.some(({ event }) => event === 'log-cut'));
  });

  it('restarts at the point of divergence, however far ahead the first frame was', () => {
    const count = BUFFERED_MESSAGES_MAX + 1;
    const harness = fetching(count + 3, [1, 'a'], [1, 'X'], [1, 'Y']).did('fetch #1 of 0 from 4');
    harness.rejects(1, 4, 'c'.repeat(count), '1@1 8@2').did('fetch #2 of 0 from 2');
    harness.accepts(2, 2, 'c'.repeat(count + 2), '1@1 8@2').endFetch(2);
    harness.did('recovered L/9/W from s0 by complete-quorum');
    assert.equal(harness.replica.log.length, count + 3);
  });

  it('fails if it breaks before the logs are compared, even if no entry is missing', () => {
    const harness = fetching(2, [1, 'a'], [1, 'b']).did('fetch #1 of 0 from 3');
    harness.endFetch(1, 'reset').gaveUp('reset').begin().plainReply(0, 'L', 9, 2).skip();
    harness.prepareReply(0, 'L', 10, 2, { lastEpoch: 8 }).did('fetch #3 of 0 from 3');
    harness.rejects(3, 3, '', '1@1 8@2').did('fetch #4 of 0 from 2').endFetch(4);
    harness.gaveUp('the secondary sent fewer entries than it reported');
    assert.equal(harness.text(), 'ab', 'nothing is truncated before its replacement arrives');
  });

  const rejected: [what: string, from: number, texts: string, epochs: string, reason: string][] = [
    ['has a conflicting entry in the same epoch', 2, 'Xc', '1@1 8@3', 'diverged'],
    ['skips an entry', 4, 'd', '1@1 8@3', 'left out'],
    ['sends no epoch list', 3, 'c', '', 'epochs-missing'],
  ];
  for (const [what, from, texts, epochs, reason] of rejected) {
    it(`fails if the source ${what}`, () => {
      const harness = fetching(4, [1, 'a'], [1, 'b']).skip().rejects(1, from, texts, epochs);
      const isGap = reason === 'left out';
      const why = isGap ? 'the log fetched from the secondary has a gap' : `${CANNOT}: ${reason}`;
      harness.gaveUp(why).endFetch(1).did().expectLog('ab');
    });
  }

  it('ignores frames of a fetch that is not in progress', () => {
    fetching(1).skip().rejects(7, 1, 'a', '8@1').endFetch(7).did().expectLog('');
  });
});

describe('Recovery: as a candidate in an election', () => {
  it('does not count a promise from an incarnation other than the one polled', () => {
    const harness = new RecoveryHarness(4, { isElection: true })
      .withCompleteLog('L', [1, 'a'])
      .begin()
      .skip();
    harness.pollReply(0, 'L', 1, 1).pollReply(1, 'L', 1, 1).skip();
    harness.prepareReply(0, 'L', 2, 1, { bootId: 'reborn' }).did().prepareReply(1, 'L', 2, 1);
    harness.gaveUp('2 of 3 required complete members have responded; missing: s0, s2 and s3');
  });
});
