import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EPOCH_MAX } from '../../../../src/lib/core/ballot.ts';
import { HELD_MESSAGES_MAX } from '../../../../src/lib/core/log/hold-back.ts';
import type { PrepareReply } from '../../../../src/lib/core/protocol.ts';
import { ballotOf } from '../frames.ts';
import { missing, Start } from './recovery-stage.ts';

describe('Recovery: when no secondary has a log', () => {
  const steps: [own: boolean, steps: string[]][] = [
    [false, ['begin NEW', 'promise 1/W', 'epoch 1/W', 'complete']],
    [true, ['promise 2/W', 'epoch 2/W', 'complete']],
  ];
  for (const [isOwn, all] of steps) {
    for (const [room, step] of all.entries()) {
      it(`retries if the disk is full at "${step}", and succeeds once there is space`, () => {
        const start = isOwn ? new Start(0).hasSome('L', [1, 'a']) : new Start(0);
        start.disk.told.length = 0;
        start.disk.stepsLeft = room;
        start.begin().gaveUp('the disk is full');
        assert.deepEqual(start.disk.told, all.slice(0, room), 'in this order');
        assert.equal(start.replica.isComplete, false);
        start.disk.stepsLeft = Number.POSITIVE_INFINITY;
        start.begin();
        const then = isOwn ? 'L/3/W from m' : 'NEW/2/W from null';
        start.did(`recovered ${then} by all-answered`);
        assert.equal(start.replica.isComplete, true);
        const { epoch, writer } = start.replica.newest;
        assert.deepEqual([epoch, writer], [isOwn ? 3 : 2, 'W']);
      });
    }
  }
});

describe('Recovery: the poll', () => {
  it('ignores duplicate and unsolicited responses', () => {
    const start = new Start(2).empty(0).fails(1).begin().skip();
    start.empty(0).empty(0).fails(0).did().down(1).did('prepare NEW/1/W of 0');
    start.empty(1).fails(1).did();
    start.stands(0, 'NEW', 1, 0).did('recovered NEW/1/W from null by new-log');
    start.empty(0).fails(0).did();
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
      const start = new Start(2).begin().says(0, 'L', 7, 5).says(1, 'L', 7, 5).skip();
      start.stands(0, 'L', 8, 5).stands(1, 'L', epoch, 5, prepareReply);
      start.gaveUp('another master is starting');
    });
  }

  it('at EPOCH_MAX is retried with a writer name above all names seen', () => {
    const last = EPOCH_MAX;
    const start = new Start(1).begin().skip();
    start.says(0, 'L', last, 5).did(`prepare L/${last}/W of 0`);
    start.stands(0, 'L', last, 5, { writer: 'w' }).gaveUp('another master is starting');
    start.begin().skip().says(0, 'L', last, 5).did(`prepare L/${last}/xW of 0`);
    start.fails(0).skip();
    start.begin().skip().says(0, 'L', last, 0).did(`prepare L/${last}/yW of 0`);
    start.stands(0, 'L', last, 0, { writer: 'yW' });
    start.did(`recovered L/${last}/yW from null by all-answered`);
  });

  const deaf: [what: string, logId: string | null, epoch: number, writer: string][] = [
    ['has no disk space to join the log', null, 0, ''],
    ['still follows an older master', 'L', 7, 'A'],
    ['still follows a smaller writer', 'L', 8, 'A'],
  ];
  for (const [what, logId, epoch, writer] of deaf) {
    it(`does not count a node that ${what}, since it has not promised`, () => {
      const start = new Start(2).hasSome('L', [7, 'a']).begin();
      start.says(0, logId, Math.min(epoch, 7), 0).says(1, 'L', 7, 1).skip();
      start.stands(0, logId, epoch, 0, { writer, lastEpoch: 0 });
      start.stands(1, 'L', 8, 1, { lastEpoch: 7, isComplete: false });
      start.gaveUp(missing('s0', 'm and s1'));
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
  for (const [what, held, best] of bests) {
    it(`is ${what}`, () => {
      const logs = held.split(' ').map((one) => one.split(':') as [string, string]);
      const start = new Start(logs.length).begin();
      for (const [index, [length]] of logs.entries()) start.says(index, 'L', 3, Number(length));
      start.skip();
      for (const [index, [length, by]] of logs.entries()) {
        const { epoch: lastEpoch, writer: lastWriter } = ballotOf(by);
        start.stands(index, 'L', 4, Number(length), { lastEpoch, lastWriter });
      }
      start.did(`fetch #1 of ${best} from 1`);
    });
  }

  it('is the local log if none is better, and nothing is fetched', () => {
    const start = new Start(2).has('L', [1, 'a'], [2, 'b']).begin();
    start.says(0, 'L', 2, 2).says(1, 'L', 2, 1).skip();
    start.stands(0, 'L', 3, 2, { lastEpoch: 2 }).stands(1, 'L', 3, 1, { lastEpoch: 1 });
    start.did('recovered L/3/W from m by complete-quorum').shows('ab');
    assert.deepEqual(start.replica.ballot, { epoch: 3, writer: 'W' });
  });

  it('may have a different log id, and the local log is then set aside with a warning', () => {
    const start = new Start(1).has('MINE', [1, 'a'], [1, 'b']).begin().holds(0, 'L', 5, 1).skip();
    start.stands(0, 'L', 6, 1).did('fetch #1 of 0 from 1');
    assert.deepEqual(start.logEvents, [
      {
        level: 'warn',
        event: 'own-log-set-aside',
        fields: { logId: 'MINE', length: 2, adopted: 'L' },
      },
    ]);
    assert.deepEqual([start.replica.logId, start.replica.discarded], ['L', 2]);
  });

  it('is the one with a complete quorum, even if another log has a higher epoch', () => {
    const start = new Start(3).has('NEWER', [1, 'a']).begin();
    start.holds(0, 'L', 5, 9).holds(1, 'NEWER', 1, 1).holds(2, 'NEWER', 1, 1).skip();
    start.stands(0, 'L', 5, 9).stands(1, 'NEWER', 2, 1).stands(2, 'NEWER', 2, 1);
    start.did('recovered NEWER/2/W from m by complete-quorum').shows('a');
  });
});

describe('Recovery: the fetch', () => {
  /** Fetch #1 of the `length` entries of secondary 0 is in progress. */
  function fetching(length: number, ...own: [epoch: number, text: string][]): Start {
    const start = new Start(1);
    if (own.length > 0) start.has('L', ...own);
    start.begin().says(0, 'L', 8, length).skip();
    return start.stands(0, 'L', 9, length, { lastEpoch: 8 });
  }

  it('compares the logs once the last part of the epoch list has arrived', () => {
    const start = fetching(4, [1, 'a'], [2, 'x'], [2, 'y']).did('fetch #1 of 0 from 4');
    const [first, last] = ['1@1 3@2', '8@4'];
    const more = { part: { offset: 0, hasMore: true } };
    const rest = { part: { offset: 2, hasMore: false } };
    start.takes(1, 4, '', first, more);
    assert.equal(start.shown(), 'axy', 'nothing is truncated before the last part');
    start.refuses(1, 4, 'd', last, rest).did('fetch #2 of 0 from 2');
    start
      .takes(2, 2, '', first, more)
      .over(2)
      .gaveUp('the secondary sent fewer entries than it reported');
    start.begin().says(0, 'L', 9, 4).skip().stands(0, 'L', 10, 4, { lastEpoch: 8 });
    start.did('fetch #4 of 0 from 4').takes(4, 4, '', first, { epoch: 10, ...more });
    start.refuses(4, 4, 'd', last, { epoch: 10, ...rest }).did('fetch #5 of 0 from 2');
    start.takes(5, 2, '', first, { epoch: 10, ...more });
    start.takes(5, 2, 'bcd', last, { epoch: 10, ...rest });
    start.over(5).did('recovered L/10/W from s0 by complete-quorum').shows('abcd');
  });

  it('accepts a multi-part epoch list for a log that starts beyond the local one', () => {
    const start = new Start(1).has('L', [1, 'a']).begin().holds(0, 'L', 3, 9).stands(0, 'L', 4, 9);
    const told = { epoch: 4, start: 9 };
    start.skip().takes(1, 9, '', '2@3', { ...told, part: { offset: 0, hasMore: true, start: 9 } });
    start.takes(1, 9, 'i', '3@7', { ...told, part: { offset: 1, hasMore: false, start: 9 } });
    start.over(1).did('recovered L/4/W from s0 by complete-quorum');
    assert.deepEqual([start.replica.log.start, start.shown()], [9, 'i']);
  });

  it('restarts the local log at the start of the source if they diverge before it', () => {
    const start = new Start(1).has('L', [1, 'a'], [1, 'b']).begin().holds(0, 'L', 3, 3);
    start.skip().stands(0, 'L', 4, 3).did('fetch #1 of 0 from 3');
    start.takes(1, 3, 'c', '2@2', { epoch: 4, start: 3 });
    start.over(1).did('recovered L/4/W from s0 by complete-quorum');
    assert.deepEqual([start.replica.log.start, start.shown()], [3, 'c']);
  });

  it('truncates a local suffix that the best log does not have', () => {
    const start = fetching(2, [1, 'a'], [1, 'X'], [1, 'Y']).did('fetch #1 of 0 from 3');
    start.refuses(1, 3, '', '1@1 8@2').did('fetch #2 of 0 from 2');
    start.takes(2, 2, 'b', '1@1 8@2').over(1).did();
    start.over(2).did('recovered L/9/W from s0 by complete-quorum');
    assert.deepEqual([start.shown(), start.replica.discarded], ['ab', 2]);
    assert(start.logEvents.some(({ event }) => event === 'log-cut'));
  });

  it('restarts at the point of divergence, however far ahead the first frame was', () => {
    const count = HELD_MESSAGES_MAX + 1;
    const start = fetching(count + 3, [1, 'a'], [1, 'X'], [1, 'Y']).did('fetch #1 of 0 from 4');
    start.refuses(1, 4, 'c'.repeat(count), '1@1 8@2').did('fetch #2 of 0 from 2');
    start.takes(2, 2, 'c'.repeat(count + 2), '1@1 8@2').over(2);
    start.did('recovered L/9/W from s0 by complete-quorum');
    assert.equal(start.replica.log.length, count + 3);
  });

  it('fails if it breaks before the logs are compared, even if no entry is missing', () => {
    const start = fetching(2, [1, 'a'], [1, 'b']).did('fetch #1 of 0 from 3');
    start.over(1, 'reset').gaveUp('reset').begin().says(0, 'L', 9, 2).skip();
    start.stands(0, 'L', 10, 2, { lastEpoch: 8 }).did('fetch #3 of 0 from 3');
    start.refuses(3, 3, '', '1@1 8@2').did('fetch #4 of 0 from 2').over(4);
    start.gaveUp('the secondary sent fewer entries than it reported');
    assert.equal(start.shown(), 'ab', 'nothing is truncated before its replacement arrives');
  });

  const refused: [what: string, from: number, texts: string, epochs: string, reason: string][] = [
    ['has a conflicting entry in the same epoch', 2, 'Xc', '1@1 8@3', 'diverged'],
    ['skips an entry', 4, 'd', '1@1 8@3', 'left out'],
    ['sends no epoch list', 3, 'c', '', 'epochs-missing'],
  ];
  for (const [what, from, texts, epochs, reason] of refused) {
    it(`fails if the source ${what}`, () => {
      const start = fetching(4, [1, 'a'], [1, 'b']).skip().refuses(1, from, texts, epochs);
      const isGap = reason === 'left out';
      const why = isGap ? 'the log fetched from the secondary has a gap' : `${CANNOT}: ${reason}`;
      start.gaveUp(why).over(1).did().shows('ab');
    });
  }

  it('ignores frames of a fetch that is not in progress', () => {
    fetching(1).skip().refuses(7, 1, 'a', '8@1').over(7).did().shows('');
  });
});

describe('Recovery: as a candidate in an election', () => {
  it('does not count a promise from an incarnation other than the one polled', () => {
    const start = new Start(4, { isElection: true }).has('L', [1, 'a']).begin().skip();
    start.holds(0, 'L', 1, 1).holds(1, 'L', 1, 1).skip();
    start.stands(0, 'L', 2, 1, { bootId: 'reborn' }).did().stands(1, 'L', 2, 1);
    start.gaveUp('2 of 3 required complete members have responded; missing: s0, s2 and s3');
  });
});
