/**
 * `TakeoverPossible`: the rules do not block a failover that the guarantee allows. This is a state
 * invariant, not a temporal property: if a new campaign began now, it would succeed.
 */
import type { Violation } from '../checker/model.ts';
import { firstNodes, has } from '../checker/node-set.ts';
import { countIncomplete, findNewestLogId } from './fault-model.ts';
import { formatNames } from './format.ts';
import type { Invariant } from './invariants.ts';
import type { Node, State } from './state.ts';
import { isEligible } from './takeover.ts';
import { findTakeoverRule, type Report } from './takeover-rules.ts';

export function checkTakeoverPossible(state: State): Violation<Invariant> | null {
  const { members } = state;
  for (let down = 0; down <= firstNodes(members.length); down += 1) {
    const up = members.filter((member) => !has(down, member));
    if (!isTakeoverGuaranteed(state, up) || canTakeOver(state, up)) continue;
    const detail = `${formatNames(up)} are up, but no rule allows a takeover`;
    return { invariant: 'TakeoverPossible', detail };
  }
  return null;
}

/**
 * A fixed master must recover whenever all nodes are up. With a single log, a takeover must also be
 * possible if a majority is up and complete, or all are up and a majority is complete.
 */
function isTakeoverGuaranteed(state: State, up: readonly Node[]): boolean {
  const { config, majority } = state;
  const areAllUp = up.length === config.nodes;
  if (config.master === 'fixed' && areAllUp) return true;
  if (config.master === 'fixed' && !up.includes(state.first)) return false;
  const survivors = up.filter((node) => !restartsEmpty(state, node));
  const isMajorityComplete = areAllUp
    ? config.nodes - countIncomplete(state, findNewestLogId(state)) >= majority
    : survivors.length >= majority && survivors.every(({ isComplete }) => isComplete);
  return isMajorityComplete && hasSingleLog(state);
}

function hasSingleLog(state: State): boolean {
  const withLog = state.members.filter((node) => node.log.exists && !restartsEmpty(state, node));
  return withLog.every(({ log }) => log.id === withLog[0]?.log.id);
}

function canTakeOver(state: State, up: readonly Node[]): boolean {
  return up.some((candidate) => {
    if (!isEligible(state, candidate)) return false;
    const voters = up.filter((voter) => voter !== candidate);
    return findTakeoverRule(state, reportAfterRestart(state, candidate), voters) !== null;
  });
}

function reportAfterRestart(state: State, node: Node): Report {
  return restartsEmpty(state, node) ? { isComplete: false, log: state.noBallot.log } : node;
}

/** A fixed master recovers when it starts, and without a disk it starts with no log. */
function restartsEmpty({ config, first }: State, node: Node): boolean {
  return config.master === 'fixed' && !config.masterHasDisk && node === first;
}
