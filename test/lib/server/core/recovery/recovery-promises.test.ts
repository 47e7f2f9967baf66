/**
 * Which responses a recovering master trusts: promises, incarnations, and nodes that are down or
 * unresponsive.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  missing,
  RecoveryHarness,
  tooFew,
} from '../../../../../harness/server/core/recovery/recovery-harness.ts';
import type { Frame } from '../../../../../src/lib/server/core/rpc.ts';

describe('Recovery: a poll', () => {
  it('counts a node as complete only if it reports so, including this node', () => {
    const harness = new RecoveryHarness(2).withPartialLog('L', [3, 'a']).begin().skip();
    harness.pollReply(0, 'L', 3, 1).timeOut(1).gaveUp(missing('s1', 'm'));
    harness.begin().skip().pollReply(0, 'L', 3, 1, { isComplete: false }).pollReply(1, 'L', 3, 1);
    harness.did('prepare L/4/W of 0', 'prepare L/4/W of 1');
    harness
      .prepareReply(0, 'L', 4, 1, { isComplete: false })
      .timeOut(1)
      .gaveUp(missing('s1', 'm and s0'));
    harness.begin().skip().plainReply(0, 'L', 3, 1).timeOut(1).gaveUp(missing('s1', 'm and s0'));
  });
});

describe('Recovery: the log start of a node', () => {
  for (const [logId, start] of [
    ['L', 2],
    ['OTHER', 1],
  ] as const) {
    it(`is ${start === 1 ? 'ignored if it has another' : 'adopted if it has the same'} log`, () => {
      const harness = new RecoveryHarness(2).withCompleteLog('L', [3, 'a'], [3, 'b']).begin();
      const prepareReply = {
        writer: '',
        lastEpoch: 1,
        lastWriter: '',
        isLogMatched: false,
        isComplete: false,
      };
      const node = { nodeId: 's1', bootId: 'boot-1', logId, epoch: 1, length: 1 };
      harness.recovery.pollEnded(1, { ...node, start: 2, prepareReply }, false, 0);
      harness.pollReply(0, 'L', 3, 2).prepareReply(0, 'L', 4, 2).timeOut(1);
      assert.deepEqual([harness.adopted?.logId, harness.replica.trimmedStart], ['L', start]);
    });
  }
});

describe('Recovery: its own promise', () => {
  for (const hasLog of [true, false]) {
    it(`must be on disk before any prepare is sent, ${hasLog ? 'with' : 'without'} a log`, () => {
      const harness = hasLog
        ? new RecoveryHarness(1).withCompleteLog('L', [3, 'a'])
        : new RecoveryHarness(1);
      for (const steps of hasLog ? [0] : [0, 1]) {
        harness.disk.writesLeft = steps;
        harness.begin().empty(0).did('poll of 0', 'retry later: the disk is full');
      }
      harness.disk.writesLeft = Number.POSITIVE_INFINITY;
      harness.begin().empty(0);
      harness.did('poll of 0', hasLog ? 'prepare L/5/W of 0' : 'prepare NEW/3/W of 0');
    });
  }

  it('for a different log is stored in the local log, which is kept until the fetch starts', () => {
    const harness = new RecoveryHarness(1).withCompleteLog('MINE', [3, 'a']).begin();
    harness.pollReply(0, 'L', 8, 2).did('poll of 0', 'prepare L/9/W of 0');
    assert.deepEqual([harness.replica.logId, harness.replica.ballot.epoch], ['MINE', 9]);
    harness.disk.isFull = true;
    harness.prepareReply(0, 'L', 9, 2).gaveUp('the disk is full');
    assert.deepEqual([harness.replica.logId, harness.text()], ['MINE', 'a']);
    harness.disk.isFull = false;
    harness.begin().pollReply(0, 'L', 8, 2).did('poll of 0', 'prepare L/10/W of 0');
    harness.prepareReply(0, 'L', 10, 2, { lastEpoch: 8 }).did('fetch #2 of 0 from 1');
    assert.equal(harness.disk.writes.at(-1), 'begin L, promised 10/W');
  });
});

describe('Recovery: a node that does not respond', () => {
  it('blocks recovery if it times out between poll and promise, but not if it goes down', () => {
    const harness = new RecoveryHarness(2).begin().empty(0).empty(1).skip();
    harness.prepareReply(0, 'NEW', 1, 0).timeOut(1).gaveUp(missing('s1', 'm and s0'));
    harness.begin().empty(0).empty(1).skip();
    harness.prepareReply(0, 'NEW', 2, 0).down(1).did('recovered NEW/2/W from null by new-log');
  });

  it('is re-evaluated in every attempt', () => {
    const harness = new RecoveryHarness(2).begin().empty(0).down(1).skip();
    harness.timeOut(0).gaveUp(tooFew('s0 and s1 do', 1, 2));
    harness.begin().skip().empty(0).timeOut(1).gaveUp(missing('s1', 'm and s0'));
  });

  it('prevents a new log after reporting one in the poll, although it is now down', () => {
    const harness = new RecoveryHarness(2)
      .begin()
      .pollReply(0, 'L', 3, 5, { isComplete: false })
      .empty(1);
    harness.did('poll of 0', 'poll of 1', 'prepare L/4/W of 0', 'prepare L/4/W of 1');
    harness.down(0).prepareReply(1, 'L', 4, 0);
    assert.equal(harness.adopted, null, 'a new log requires that no polled node has one');
  });
});

describe('Recovery: a node with a different log', () => {
  it('ends the attempt if it has acquired a better log since the poll', () => {
    const harness = new RecoveryHarness(2).begin().pollReply(0, 'L', 3, 2).empty(1).skip();
    harness.prepareReply(0, 'L', 4, 2).prepareReply(1, 'OTHER', 7, 9);
    harness.gaveUp('another master is starting');
  });
});

describe('Recovery: the log id', () => {
  const names: [what: string, own: string | null, reported: (string | null)[], name: string][] = [
    ['is reused if a secondary knows it', null, ['HEARD', null], 'HEARD'],
    ['is reused if this node knows it', 'OWN', [null, null], 'OWN'],
    ['is the smallest of several known ids', null, ['B', 'A'], 'A'],
    ['is the smallest even if this node knows another', 'C', ['B', null], 'B'],
    ['is new if no node knows one', null, [null, null], 'NEW'],
  ];
  for (const [what, own, reported, name] of names) {
    it(what, () => {
      const harness = new RecoveryHarness(2);
      if (own !== null) harness.replica.begin(own);
      harness.begin().skip();
      for (const [index, logId] of reported.entries()) {
        harness.prepareReply(index, logId, logId === null ? 0 : 4, 0, { writer: '', lastEpoch: 0 });
      }
      const epoch = reported.some((logId) => logId !== null) ? 5 : 1;
      harness.did(`prepare ${name}/${epoch}/W of 0`, `prepare ${name}/${epoch}/W of 1`);
      assert.equal(harness.replica.logId, name);
    });
  }

  it('of a log with entries wins over an id without entries', () => {
    const harness = new RecoveryHarness(2).begin().skip();
    harness
      .pollReply(0, 'A', 9, 0)
      .pollReply(1, 'Z', 3, 2)
      .did('prepare Z/10/W of 0', 'prepare Z/10/W of 1');
  });
});

describe('Recovery: the source of a fetch', () => {
  /** A fetch of a log with two entries is in progress. */
  const fetching = () =>
    new RecoveryHarness(1)
      .begin()
      .pollReply(0, 'L', 8, 2)
      .skip()
      .prepareReply(0, 'L', 9, 2, { lastEpoch: 8 })
      .skip();

  const cannot = 'cannot apply the log fetched from a secondary';
  const other = 'another master is starting';
  const table: [what: string, overrides: Partial<Frame>, reason: string | null][] = [
    ['is the incarnation that promised', { bootId: 'boot-0' }, null],
    ['reports no bootId', {}, null],
    ['reports an older epoch without a writer', { epoch: 1, writer: '' }, null],
    ['is another incarnation', { bootId: 'boot-1' }, 's0 has restarted'],
    ['has promised a newer epoch', { epoch: 10 }, other],
    ['has promised a greater writer', { writer: 'X' }, other],
    ['has promised a newer epoch without a writer', { epoch: 10, writer: '' }, other],
    ['has forgotten its promise', { epoch: 8 }, `${cannot}: stale-epoch`],
    ['has switched to a different log', { logId: 'M' }, `${cannot}: log-mismatch`],
  ];
  for (const [what, overrides, reason] of table) {
    it(`${reason === null ? 'is accepted' : 'is rejected'} if it ${what}`, () => {
      const harness = fetching();
      assert.equal(harness.deliver(1, 1, 'ab', '8@1', overrides), reason === null);
      if (reason === null)
        harness.did().endFetch(1).did('recovered L/9/W from s0 by complete-quorum');
      else harness.gaveUp(reason).endFetch(1).did();
      harness.expectLog(reason === null ? 'ab' : '');
      assert.equal(harness.replica.isComplete, reason === null);
    });
  }
});

describe('Recovery: the recovered event', () => {
  const table: [what: string, create: () => RecoveryHarness, adopted: string][] = [
    [
      'the local log, with unresponsive nodes',
      () => {
        const harness = new RecoveryHarness(4).withCompleteLog('L', [3, 'a']).begin();
        harness.pollReply(0, 'L', 3, 1).timeOut(1).down(2).pollReply(3, 'L', 3, 1);
        return harness.prepareReply(0, 'L', 4, 1).prepareReply(3, 'L', 4, 1);
      },
      'that of m by complete-quorum; answered: s0,s3; incomplete: ; unanswered: s1,s2',
    ],
    [
      'a log that this node and others had lost',
      () => {
        const harness = new RecoveryHarness(3).begin();
        harness.pollReply(0, 'L', 3, 1).empty(1).pollReply(2, 'L', 3, 1, { isComplete: false });
        harness.prepareReply(0, 'L', 4, 1, { lastEpoch: 3 }).empty(1);
        harness.prepareReply(2, 'L', 4, 1, { lastEpoch: 3, isComplete: false });
        return harness.accepts(1, 1, 'a', '3@1', { epoch: 4 }).endFetch(1);
      },
      'that of s0 by all-answered; answered: s0,s1,s2; incomplete: m,s1,s2; unanswered: ',
    ],
    [
      'a new log',
      () => new RecoveryHarness(2).begin().empty(0).down(1).prepareReply(0, 'NEW', 1, 0),
      'that of null by new-log; answered: s0; incomplete: m,s0; unanswered: s1',
    ],
    [
      'a log without entries',
      () => {
        const harness = new RecoveryHarness(1)
          .begin()
          .pollReply(0, 'L', 3, 0, { lastEpoch: 3, isComplete: true });
        harness.prepareReply(0, 'L', 4, 0, { lastEpoch: 3, isComplete: true });
        return harness.accepts(1, 1, '', '3@1', { epoch: 4 }).endFetch(1);
      },
      'that of null by complete-quorum; answered: s0; incomplete: m; unanswered: ',
    ],
    [
      'the log adopted without a quorum',
      () =>
        new RecoveryHarness(2, { needsQuorum: false })
          .withCompleteLog('L', [4, 'a'])
          .begin()
          .timeOut(0, 1),
      'that of m by whoever-answers; answered: ; incomplete: ; unanswered: s0,s1',
    ],
  ];
  for (const [what, harness, adopted] of table) {
    it(`reports ${what}`, () => {
      const done = harness();
      const { adoptedFrom, rule, ...nodeLists } = done.adopted ?? assert.fail();
      const nodes = `answered: ${nodeLists.answered}; incomplete: ${nodeLists.incomplete}`;
      const overrides = `that of ${adoptedFrom} by ${rule}; ${nodes}; unanswered: ${nodeLists.unanswered}`;
      assert.equal(overrides, adopted);
      assert.equal(done.replica.isComplete, true, 'a node that takes over is complete');
      assert.equal(done.disk.writes.filter((step) => step === 'complete').length, 1);
    });
  }
});
