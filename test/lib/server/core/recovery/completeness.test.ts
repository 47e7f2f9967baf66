import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { majorityOf } from '../../../../../src/lib/server/core/quorum.ts';
import {
  mayBeElected,
  mayTakeOver,
  type PolledMember,
  type Verdict,
} from '../../../../../src/lib/server/core/recovery/completeness.ts';

/**
 * One letter per member: `C` is complete for log L, `I` is incomplete, `0` is empty, `F` is
 * complete for another log, `d` is down and `s` is unresponsive.
 */
function membersOf(text: string): PolledMember[] {
  return [...text].map((code, index) => {
    const id = index === 0 ? 'master' : `s${index}`;
    const state = code === 'd' ? 'down' : code === 's' ? 'unresponsive' : 'responded';
    const logId = 'CI'.includes(code) ? 'L' : code === 'F' ? 'M' : null;
    return { id, state, logId, isComplete: 'CFc'.includes(code) };
  });
}

describe('mayTakeOver', () => {
  it('matches a model that enumerates every majority, for all clusters of up to 4 nodes', () => {
    const codes = ['C', 'I', '0', 'F', 'd', 's'];
    let clusters = ['C', 'I', '0', 'F'];
    let count = 0;
    for (let nodes = 1; nodes <= 4; nodes += 1) {
      for (const cluster of clusters) {
        const members = membersOf(cluster);
        const logIds = new Set(members.map(({ logId }) => logId).filter((id) => id !== null));
        for (const logId of logIds.size === 0 ? [null] : logIds) {
          const { rule } = mayTakeOver(members, logId, true);
          assert.equal(rule, model(members, logId), `${cluster} for ${logId}`);
          assert.equal(mayTakeOver(members, logId, false).rule, 'whoever-answers');
          count += 1;
        }
      }
      clusters = clusters.flatMap((cluster) => codes.map((code) => cluster + code));
    }
    assert.ok(count > 1000);
  });
});

/** All minimal majorities. */
function majoritiesOf(members: readonly PolledMember[]): PolledMember[][] {
  const sets = Array.from({ length: 2 ** members.length }, (_, bits) =>
    members.filter((_, index) => (bits >> index) & 1),
  );
  return sets.filter((set) => set.length === majorityOf(members.length));
}

/**
 * The reference model. One of three rules must hold:
 * (a) Every majority contains a complete member that responded. With 3 or more nodes, a majority
 * must also have responded, so that it learns the new epoch.
 * (b) All members responded.
 * (c) A majority is empty, and all other members are down.
 */
function model(members: readonly PolledMember[], logId: string | null): Verdict['rule'] {
  const remembers = (member: PolledMember) =>
    member.state === 'responded' && member.isComplete && member.logId === logId;
  const majorities = majoritiesOf(members);
  const hasMajority = majorities.some((set) => set.every(({ state }) => state === 'responded'));
  const isSafe = hasMajority || members.length < 3;
  if (logId !== null && isSafe && majorities.every((set) => set.some(remembers))) {
    return 'complete-quorum';
  }
  if (!members.some(({ state }) => state !== 'responded')) return 'all-answered';
  const isEmpty = (member: PolledMember) => member.state === 'responded' && member.logId === null;
  const hasEmptyMajority = majorities.some((set) => set.every(isEmpty));
  const others = members.filter((member) => !isEmpty(member));
  return hasEmptyMajority && others.every(({ state }) => state === 'down') ? 'new-log' : null;
}

describe('the reason for not taking over', () => {
  const responded = 'required nodes have responded, including the master';
  const may = 'not respond and may store messages that were acknowledged';
  const table: [members: string, reason: string][] = [
    ['0d', `s1 does not respond; 1 of 2 ${responded}`],
    ['0ds', `s1 and s2 do not respond; 1 of 2 ${responded}`],
    ['0dsds', `s1, s2, s3 and s4 do not respond; 1 of 3 ${responded}`],
    ['CCds', `s2 and s3 do not respond; 2 of 3 ${responded}`],
    ['Cds', `s1 and s2 do ${may}`],
    ['CCdss', `s2, s3 and s4 do ${may}`],
    ['Is', `s1 does ${may}; master may lack some of them`],
    ['C0d', `s2 does ${may}; s1 may lack some of them`],
    ['0Is', `s2 does ${may}; master and s1 may lack some of them`],
    ['CFs', `s2 does ${may}; s1 may lack some of them`],
    ['CC0Is', `s4 does ${may}; s2 and s3 may lack some of them`],
    ['IC00d', `s4 does ${may}; master, s2 and s3 may lack some of them`],
    // The rule assumes that a node that is down does not have a log unknown to all others.
    ['000ds', `s4 does ${may}; master, s1 and s2 may lack some of them`],
  ];
  for (const [members, reason] of table) {
    it(`for ${members} names the missing nodes and why they matter`, () => {
      const logId = /[CI]/.test(members) ? 'L' : null;
      assert.deepEqual(mayTakeOver(membersOf(members), logId, true), { rule: null, reason });
    });
  }
});

describe('mayBeElected', () => {
  const lost = 'this node may lack acknowledged messages';
  const few = 'required complete members have responded; missing:';
  const all = 'all members must respond before the log is created;';
  /** `c` is complete but has not received any frame of a log. */
  const table: [members: string, verdict: string][] = [
    ['CCs', 'complete-quorum'],
    ['CIs', `1 of 2 ${few} s1 and s2`],
    ['Cs', `1 of 2 ${few} s1`],
    ['CCss', `2 of 3 ${few} s2 and s3`],
    ['CCsss', `2 of 3 ${few} s2, s3 and s4`],
    ['ICC', lost],
    ['FCC', lost],
    ['Ccs', 'complete-quorum'],
    ['CFs', `1 of 2 ${few} s1 and s2`],
    ['00', 'new-log'],
    ['0s', `${all} s1 has not`],
    ['0sd', `${all} s1 and s2 have not`],
  ];
  for (const [members, expected] of table) {
    it(`for ${members} returns: ${expected}`, () => {
      const verdict = mayBeElected(membersOf(members), /[CI]/.test(members) ? 'L' : null);
      assert.equal(verdict.rule ?? (verdict as { reason: string }).reason, expected);
    });
  }

  it('fails for an empty member list', () => {
    assert.deepEqual(mayBeElected([], 'L'), { rule: null, reason: lost });
  });
});
