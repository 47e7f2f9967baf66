/**
 * Which responses a recovering master trusts: promises, incarnations, and nodes that are down or
 * unresponsive.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Frame } from '../../../../src/lib/core/protocol.ts';
import { missing, Start, tooFew } from './recovery-stage.ts';

describe('Recovery: a poll', () => {
  it('counts a node as complete only if it reports so, including this node', () => {
    const start = new Start(2).hasSome('L', [3, 'a']).begin().skip();
    start.holds(0, 'L', 3, 1).fails(1).gaveUp(missing('s1', 'm'));
    start.begin().skip().holds(0, 'L', 3, 1, { isComplete: false }).holds(1, 'L', 3, 1);
    start.did('prepare L/4/W of 0', 'prepare L/4/W of 1');
    start.stands(0, 'L', 4, 1, { isComplete: false }).fails(1).gaveUp(missing('s1', 'm and s0'));
    start.begin().skip().says(0, 'L', 3, 1).fails(1).gaveUp(missing('s1', 'm and s0'));
  });
});

describe('Recovery: its own promise', () => {
  for (const hasLog of [true, false]) {
    it(`must be on disk before any prepare is sent, ${hasLog ? 'with' : 'without'} a log`, () => {
      const start = hasLog ? new Start(1).has('L', [3, 'a']) : new Start(1);
      for (const steps of hasLog ? [0] : [0, 1]) {
        start.disk.stepsLeft = steps;
        start.begin().empty(0).did('poll of 0', 'retry later: the disk is full');
      }
      start.disk.stepsLeft = Number.POSITIVE_INFINITY;
      start.begin().empty(0);
      start.did('poll of 0', hasLog ? 'prepare L/5/W of 0' : 'prepare NEW/3/W of 0');
    });
  }

  it('for a different log is stored in the local log, which is kept until the fetch starts', () => {
    const start = new Start(1).has('MINE', [3, 'a']).begin();
    start.holds(0, 'L', 8, 2).did('poll of 0', 'prepare L/9/W of 0');
    assert.deepEqual([start.replica.logId, start.replica.ballot.epoch], ['MINE', 9]);
    start.disk.isFull = true;
    start.stands(0, 'L', 9, 2).gaveUp('the disk is full');
    assert.deepEqual([start.replica.logId, start.shown()], ['MINE', 'a']);
    start.disk.isFull = false;
    start.begin().holds(0, 'L', 8, 2).did('poll of 0', 'prepare L/10/W of 0');
    start.stands(0, 'L', 10, 2, { lastEpoch: 8 }).did('fetch #2 of 0 from 1');
    assert.equal(start.disk.told.at(-1), 'begin L, promised 10/W');
  });
});

describe('Recovery: a node that does not respond', () => {
  it('blocks recovery if it times out between poll and promise, but not if it goes down', () => {
    const start = new Start(2).begin().empty(0).empty(1).skip();
    start.stands(0, 'NEW', 1, 0).fails(1).gaveUp(missing('s1', 'm and s0'));
    start.begin().empty(0).empty(1).skip();
    start.stands(0, 'NEW', 2, 0).down(1).did('recovered NEW/2/W from null by new-log');
  });

  it('is re-evaluated in every attempt', () => {
    const start = new Start(2).begin().empty(0).down(1).skip();
    start.fails(0).gaveUp(tooFew('s0 and s1 do', 1, 2));
    start.begin().skip().empty(0).fails(1).gaveUp(missing('s1', 'm and s0'));
  });

  it('prevents a new log after reporting one in the poll, although it is now down', () => {
    const start = new Start(2).begin().holds(0, 'L', 3, 5, { isComplete: false }).empty(1);
    start.did('poll of 0', 'poll of 1', 'prepare L/4/W of 0', 'prepare L/4/W of 1');
    start.down(0).stands(1, 'L', 4, 0);
    assert.equal(start.adopted, null, 'a new log requires that no polled node has one');
  });
});

describe('Recovery: a node with a different log', () => {
  it('ends the attempt if it has acquired a better log since the poll', () => {
    const start = new Start(2).begin().holds(0, 'L', 3, 2).empty(1).skip();
    start.stands(0, 'L', 4, 2).stands(1, 'OTHER', 7, 9);
    start.gaveUp('another master is starting');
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
  for (const [what, own, heard, name] of names) {
    it(what, () => {
      const start = new Start(2);
      if (own !== null) start.replica.begin(own);
      start.begin().skip();
      for (const [index, logId] of heard.entries()) {
        start.stands(index, logId, logId === null ? 0 : 4, 0, { writer: '', lastEpoch: 0 });
      }
      const epoch = heard.some((logId) => logId !== null) ? 5 : 1;
      start.did(`prepare ${name}/${epoch}/W of 0`, `prepare ${name}/${epoch}/W of 1`);
      assert.equal(start.replica.logId, name);
    });
  }

  it('of a log with entries wins over an id without entries', () => {
    const start = new Start(2).begin().skip();
    start.holds(0, 'A', 9, 0).holds(1, 'Z', 3, 2).did('prepare Z/10/W of 0', 'prepare Z/10/W of 1');
  });
});

describe('Recovery: the source of a fetch', () => {
  /** A fetch of a log with two entries is in progress. */
  const fetching = () =>
    new Start(1).begin().holds(0, 'L', 8, 2).skip().stands(0, 'L', 9, 2, { lastEpoch: 8 }).skip();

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
  for (const [what, told, reason] of table) {
    it(`${reason === null ? 'is accepted' : 'is rejected'} if it ${what}`, () => {
      const start = fetching();
      assert.equal(start.sends(1, 1, 'ab', '8@1', told), reason === null);
      if (reason === null) start.did().over(1).did('recovered L/9/W from s0 by complete-quorum');
      else start.gaveUp(reason).over(1).did();
      start.shows(reason === null ? 'ab' : '');
      assert.equal(start.replica.isComplete, reason === null);
    });
  }
});

describe('Recovery: the recovered event', () => {
  const table: [what: string, create: () => Start, adopted: string][] = [
    [
      'the local log, with unresponsive nodes',
      () => {
        const start = new Start(4).has('L', [3, 'a']).begin();
        start.holds(0, 'L', 3, 1).fails(1).down(2).holds(3, 'L', 3, 1);
        return start.stands(0, 'L', 4, 1).stands(3, 'L', 4, 1);
      },
      'that of m by complete-quorum; answered: s0,s3; incomplete: ; unanswered: s1,s2',
    ],
    [
      'a log that this node and others had lost',
      () => {
        const start = new Start(3).begin();
        start.holds(0, 'L', 3, 1).empty(1).holds(2, 'L', 3, 1, { isComplete: false });
        start.stands(0, 'L', 4, 1, { lastEpoch: 3 }).empty(1);
        start.stands(2, 'L', 4, 1, { lastEpoch: 3, isComplete: false });
        return start.takes(1, 1, 'a', '3@1', { epoch: 4 }).over(1);
      },
      'that of s0 by all-answered; answered: s0,s1,s2; incomplete: m,s1,s2; unanswered: ',
    ],
    [
      'a new log',
      () => new Start(2).begin().empty(0).down(1).stands(0, 'NEW', 1, 0),
      'that of null by new-log; answered: s0; incomplete: m,s0; unanswered: s1',
    ],
    [
      'a log without entries',
      () => {
        const start = new Start(1).begin().holds(0, 'L', 3, 0, { lastEpoch: 3, isComplete: true });
        start.stands(0, 'L', 4, 0, { lastEpoch: 3, isComplete: true });
        return start.takes(1, 1, '', '3@1', { epoch: 4 }).over(1);
      },
      'that of null by complete-quorum; answered: s0; incomplete: m; unanswered: ',
    ],
    [
      'the log adopted without a quorum',
      () => new Start(2, { needsQuorum: false }).has('L', [4, 'a']).begin().fails(0, 1),
      'that of m by whoever-answers; answered: ; incomplete: ; unanswered: s0,s1',
    ],
  ];
  for (const [what, start, adopted] of table) {
    it(`reports ${what}`, () => {
      const done = start();
      const { adoptedFrom, rule, ...who } = done.adopted ?? assert.fail();
      const nodes = `answered: ${who.answered}; incomplete: ${who.incomplete}`;
      const told = `that of ${adoptedFrom} by ${rule}; ${nodes}; unanswered: ${who.unanswered}`;
      assert.equal(told, adopted);
      assert.equal(done.replica.isComplete, true, 'a node that takes over is complete');
      assert.equal(done.disk.told.filter((step) => step === 'complete').length, 1);
    });
  }
});
