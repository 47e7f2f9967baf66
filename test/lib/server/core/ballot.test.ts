import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ballotOf } from '../../../../harness/server/core/fixtures.ts';
import {
  type Ballot,
  ballotMatches,
  ballotsCompatible,
  compareBallots,
  EPOCH_MAX,
  isEpoch,
  NO_BALLOT,
  newerBallot,
  nextBallot,
} from '../../../../src/lib/server/core/ballot.ts';

const ballot = (epoch: number, writer: string): Ballot => ({ epoch, writer });

describe('compareBallots', () => {
  it('orders by epoch, then by writer, with an unnamed writer first', () => {
    const sorted = ['0', '1', '1A', '1Z', '2', '2A', '2B'].map(ballotOf);
    for (const [i, a] of sorted.entries()) {
      for (const [k, b] of sorted.entries()) {
        assert.equal(Math.sign(compareBallots(a, b)), Math.sign(i - k), JSON.stringify([a, b]));
      }
    }
  });
});

describe('ballotMatches', () => {
  const table: [reported: Ballot, known: Ballot, matches: boolean, reversed: boolean][] = [
    [ballot(2, 'A'), ballot(2, 'A'), true, true],
    [ballot(2, 'A'), ballot(2, 'B'), false, false],
    [ballot(2, ''), ballot(2, 'A'), true, false],
    [ballot(2, ''), ballot(2, ''), true, true],
    [ballot(2, ''), ballot(3, 'A'), false, false],
    [ballot(2, ''), ballot(3, ''), false, false],
    [ballot(2, 'A'), ballot(3, 'A'), false, false],
  ];
  for (const [reported, known, matches, matchesReversed] of table) {
    it(`returns ${matches} for reported ${JSON.stringify(reported)} and known ${JSON.stringify(known)}`, () => {
      assert.equal(ballotMatches(reported, known), matches);
      assert.equal(ballotMatches(known, reported), matchesReversed, 'with the arguments swapped');
      assert.equal(ballotsCompatible(reported, known), matches || matchesReversed);
      assert.equal(ballotsCompatible(known, reported), matches || matchesReversed);
    });
  }
});

describe('newerBallot', () => {
  it('returns the first of two equal ballots', () => {
    const first = ballot(2, 'A');
    assert.equal(newerBallot(first, ballot(2, 'A')), first);
  });
});

describe('nextBallot', () => {
  it('increments the epoch up to EPOCH_MAX', () => {
    assert.deepEqual(nextBallot(NO_BALLOT, 'W'), ballot(1, 'W'));
    assert.deepEqual(nextBallot(ballot(7, 'Z'), 'W'), ballot(8, 'W'));
    assert.deepEqual(nextBallot(ballot(EPOCH_MAX - 1, 'Z'), 'W'), ballot(EPOCH_MAX, 'W'));
  });

  it('stays at EPOCH_MAX and picks a writer name that sorts after the previous one', () => {
    const next = (writer: string, own = 'W') => nextBallot(ballot(EPOCH_MAX, writer), own);
    assert.deepEqual(next(''), ballot(EPOCH_MAX, 'W'));
    assert.deepEqual(next('A'), ballot(EPOCH_MAX, 'W'));
    assert.deepEqual(next('X'), ballot(EPOCH_MAX, 'YW'));
    assert.deepEqual(next('W'), ballot(EPOCH_MAX, 'XW'), 'also sorts after its own name');
    assert.deepEqual(next('\ud7fe!'), ballot(EPOCH_MAX, '\ud7ffW'));
    assert.deepEqual(next('🦔b'), ballot(EPOCH_MAX, '🦔cW'), 'surrogate pairs are not split');
    assert.deepEqual(next('\uffff'), ballot(EPOCH_MAX, '\uffffW'));
  });
});

describe('isEpoch', () => {
  it('accepts integers from 1 to 2^48', () => {
    assert.equal(EPOCH_MAX, 281_474_976_710_656);
    const good = [1, 2 ** 48];
    const bad = [0, -1, 1.5, 2 ** 48 + 1, 2 ** 53 - 1, 2 ** 53, Number.NaN, '1', null, undefined];
    assert.deepEqual(good.map(isEpoch), [true, true]);
    assert.deepEqual(bad.filter(isEpoch), []);
  });
});
