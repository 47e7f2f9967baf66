/**
 * A node is *complete* when it has lost nothing that it could have acknowledged. A node that begins without a log (its
 * first start, or its memory or disk was lost) is incomplete until it has caught up: it cannot vouch for what was
 * acknowledged before.
 *
 * A cluster that elects its master begins a log when all members have said that they have none. Nothing was acknowledged
 * then, so whoever promises that prepare is complete at once, before it has taken a frame (docs/design.md).
 *
 * Two rules, each below the sentence of the contract: when a node becomes complete, and who may take over.
 */

import { type Ballot, compareBallots } from '../ballot.ts';
import { majorityOf } from '../quorum.ts';

/** What a node knows of itself and of the master it listens to. */
interface OwnState {
  /** The newest ballot it has promised: the master it listens to. */
  readonly promised: Ballot;
  /** The newest begin mark of its log: everything is here that this master had when it took over. */
  readonly newestMark: Ballot;
  readonly durableLength: number;
  /** L, as that master told this incarnation; null if it did not. */
  readonly completeFrom: number | null;
}

/**
 * "A node becomes complete when it listens to this master, has the begin mark of its epoch, and its
 * length has reached L." What has not reached the disk is not counted: entries and mark come first.
 */
export function hasCaughtUp(node: OwnState): boolean {
  const { promised, newestMark, durableLength, completeFrom } = node;
  if (completeFrom === null || newestMark.epoch === 0) return false;
  return compareBallots(newestMark, promised) === 0 && durableLength >= completeFrom;
}

/** What a candidate knows of one member, itself included. */
export interface PolledMember {
  readonly id: string;
  /**
   * `down`: its address refuses the connection or cannot be reached, or its name has no address.
   * `silent`: there is an address that neither refuses nor answers properly; it may be paused, and hold the log.
   */
  readonly state: 'answered' | 'down' | 'silent';
  /** Which log it holds, if it has taken a frame of one; null if none, or if it did not answer. */
  readonly logId: string | null;
  /** The identity of its disk; null if it has none, or did not answer. */
  readonly disk?: string | null;
  readonly isComplete: boolean;
}

/** Which rule lets a candidate take over, or why none does. */
export type Verdict =
  | { readonly rule: 'complete-quorum' | 'all-answered' | 'new-log' | 'whoever-answers' }
  | { readonly rule: null; readonly reason: string };

/**
 * "Takes over the best log of all answers if (a) at least n-m+1 complete nodes answered for that log,
 * itself included if it is complete; or (b) all n members answered (one that holds a foreign log has
 * answered); or (c) nobody who answered has a log, at least m answered, itself included, and nobody is
 * silent: a new log is born." With m-1 incomplete nodes at most, the n-m+1 complete ones of (a) share a
 * node with every majority that acknowledged something.
 *
 * For (a) m must answer as well. Half of four nodes could write nothing, but would know an epoch that a master may
 * forget with its disk, and that the other half never heard of. Of two nodes no third could know it.
 *
 * @param logId the best log of all answers; null if nobody who answered has one
 * @param needsQuorum false: takes over with whoever answers (`QUORUM_APPEND=false`)
 */
export function mayTakeOver(
  members: readonly PolledMember[],
  logId: string | null,
  needsQuorum: boolean,
): Verdict {
  const nodes = members.length;
  const majority = majorityOf(nodes);
  const answered = members.filter(({ state }) => state === 'answered');
  const complete = answered.filter((one) => one.isComplete && one.logId === logId);
  if (!needsQuorum) return { rule: 'whoever-answers' };
  const isEnough = answered.length >= majority || nodes === 2;
  const isVouchedFor = logId !== null && complete.length >= nodes - majority + 1;
  if (isVouchedFor && isEnough) return { rule: 'complete-quorum' };
  if (answered.length === nodes) return { rule: 'all-answered' };
  const isAnybodySilent = members.some(({ state }) => state === 'silent');
  if (logId === null && answered.length >= majority && !isAnybodySilent) return { rule: 'new-log' };
  if ((logId === null || isVouchedFor) && answered.length < majority) {
    return { rule: null, reason: tooFew(members, majority) };
  }
  return { rule: null, reason: reasonOf(members, logId) };
}

/** Whether it lacks nothing of this log. Who is complete and has no log has acknowledged nothing, so it counts for all. */
export function isCompleteFor(one: PolledMember, logId: string | null): boolean {
  return one.isComplete && (one.logId ?? logId) === logId;
}

/**
 * Why a node is not elected that has lost its disk, never had all of the log, or has a log from before it was noted
 * which nodes are complete.
 */
export const MAY_LACK = 'this node may lack acknowledged messages';

/**
 * A master is elected by a majority of the members, itself included. A log is born when all of them have answered and
 * nobody has one.
 *
 * @param members the candidate first
 * @param logId the best log of all answers; null if nobody who answered has one
 */
export function mayBeElected(members: readonly PolledMember[], logId: string | null): Verdict {
  if (logId === null) {
    const away = awayOf(members);
    if (away.length === 0) return { rule: 'new-log' };
    const verb = away.length === 1 ? 'has' : 'have';
    return {
      rule: null,
      reason: `a log is begun when all members answer; ${listed(away)} ${verb} not`,
    };
  }
  const isComplete = (one: PolledMember) => isCompleteFor(one, logId);
  const complete = members.filter((one) => one.state === 'answered' && isComplete(one));
  const required = majorityOf(members.length);
  if (members[0] === undefined || !isComplete(members[0])) {
    return { rule: null, reason: MAY_LACK };
  }
  if (complete.length >= required) return { rule: 'complete-quorum' };
  const missing = members.filter((one) => !complete.includes(one)).map(({ id }) => id);
  const reason = `${complete.length} of ${required} required complete members have answered; not ${listed(missing)}`;
  return { rule: null, reason };
}

/**
 * An operator has accepted that messages may be lost: whoever answers becomes a member, so a majority must, or nobody could
 * be elected afterwards.
 */
export function whoeverAnswers(members: readonly PolledMember[]): Verdict {
  const away = awayOf(members);
  const [answered, required] = [members.length - away.length, majorityOf(members.length)];
  if (answered >= required) return { rule: 'whoever-answers' };
  const advice = `start nodes without data as ${listed(away)}, so that a majority answers`;
  return { rule: null, reason: `${answered} of ${required} required members answer; ${advice}` };
}

/** The names of those that have not answered. */
export function awayOf(members: readonly PolledMember[]): string[] {
  return members.filter(({ state }) => state !== 'answered').map(({ id }) => id);
}

/** Fewer than a majority have answered, which is all that is missing; for people. */
function tooFew(members: readonly PolledMember[], majority: number): string {
  const away = awayOf(members);
  const who = `${listed(away)} ${away.length === 1 ? 'does' : 'do'} not answer`;
  const answered = members.length - away.length;
  return `${who}; ${answered} of ${majority} required nodes have answered, the master included`;
}

/** Which nodes are missing, and why the master waits for them; for people. */
function reasonOf(members: readonly PolledMember[], logId: string | null): string {
  const silent = members.filter(({ state }) => state === 'silent').map(({ id }) => id);
  // A node that is down and has no disk has lost all it had, but nobody can tell that from outside.
  const missing = logId === null ? silent : awayOf(members);
  const forgetful = members
    .filter((one) => one.state === 'answered' && !(one.isComplete && one.logId === logId))
    .map(({ id }) => id);
  const may = `${listed(missing)} ${missing.length === 1 ? 'does' : 'do'} not answer and may hold messages that were acknowledged`;
  if (forgetful.length === 0) return may;
  return `${may}; ${listed(forgetful)} may lack some of them`;
}

/** `a`, `a and b`, `a, b and c`. */
function listed(names: readonly string[]): string {
  if (names.length < 2) return names.join('');
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
