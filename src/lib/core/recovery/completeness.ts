/**
 * A node is *complete* if it has lost nothing that it may have acknowledged (compare Kafka's
 * eligible leader replicas). A node that starts without a log, for the first time or after losing
 * its memory or disk, is incomplete until it has caught up, because it cannot vouch for earlier
 * acknowledgements.
 *
 * A cluster with elections creates its log only after all members have reported that they have
 * none. Nothing was acknowledged at that point, so a node that promises this bootstrap prepare is
 * complete at once, before it has applied any frame (docs/design.md).
 *
 * This file defines when a node becomes complete, and when a candidate may take over.
 */

import { type Ballot, compareBallots } from '../ballot.ts';
import { majorityOf } from '../quorum.ts';

/** A node's own state, and what its master has sent it. */
interface OwnState {
  /** The newest promised ballot, which identifies the master that the node follows. */
  readonly promised: Ballot;
  /**
   * The ballot of the newest epoch start marker: the log has everything that this master had at
   * takeover.
   */
  readonly newestMark: Ballot;
  readonly durableLength: number;
  /** The length that the master requires of this incarnation; null if it has sent none. */
  readonly completeFrom: number | null;
}

/**
 * A node has caught up when it has the epoch start marker of the master that it follows, and its
 * length has reached `completeFrom`. Only durable entries count, so entries and marker reach the
 * disk before the node is marked complete.
 */
export function hasCaughtUp(node: OwnState): boolean {
  const { promised, newestMark, durableLength, completeFrom } = node;
  if (completeFrom === null || newestMark.epoch === 0) return false;
  return compareBallots(newestMark, promised) === 0 && durableLength >= completeFrom;
}

/** What a candidate knows about a member, or about itself. */
export interface PolledMember {
  readonly id: string;
  /**
   * `down`: the connection was refused, the address is unreachable, or the name does not resolve.
   * `unresponsive`: the address neither refuses the connection nor gives a valid response. The node
   * may be paused, and may have the log.
   */
  readonly state: 'responded' | 'down' | 'unresponsive';
  /**
   * The member's logId if it has applied a frame of that log; null if it has not, or did not
   * respond.
   */
  readonly logId: string | null;
  /** The id of the member's disk; null if it has none or did not respond. */
  readonly disk?: string | null;
  readonly isComplete: boolean;
}

/**
 * The rule that allows a candidate to take over, or the reason why none does. Rule names appear in
 * log lines.
 */
export type Verdict =
  | { readonly rule: 'complete-quorum' | 'all-answered' | 'new-log' | 'whoever-answers' }
  | { readonly rule: null; readonly reason: string };

/**
 * Decides whether a fixed master may take over the best log. With n nodes and a majority of m, both
 * counting the master, one of these must be true:
 *
 * - `complete-quorum`: at least n-m+1 complete nodes with that log have responded. They intersect
 *   every majority that has acknowledged an entry.
 * - `all-answered`: all n nodes have responded, including any with a different log.
 * - `new-log`: at least m nodes have responded, none of them has a log, and all others are down
 *   rather than unresponsive.
 *
 * `complete-quorum` also requires m responses in total. Two of four nodes could not write, but
 * would promise an epoch that the other two never see and that the master may lose with its disk. A
 * cluster of two is exempt, because it has no third node that could learn the epoch.
 *
 * @param logId the best log among the responses; null if no responder has a log
 * @param needsQuorum if false, any set of responders is enough (`QUORUM_APPEND=false`)
 */
export function mayTakeOver(
  members: readonly PolledMember[],
  logId: string | null,
  needsQuorum: boolean,
): Verdict {
  const nodes = members.length;
  const majority = majorityOf(nodes);
  const answered = members.filter(({ state }) => state === 'responded');
  const complete = answered.filter((one) => one.isComplete && one.logId === logId);
  if (!needsQuorum) return { rule: 'whoever-answers' };
  const isEnough = answered.length >= majority || nodes === 2;
  const isVouchedFor = logId !== null && complete.length >= nodes - majority + 1;
  if (isVouchedFor && isEnough) return { rule: 'complete-quorum' };
  if (answered.length === nodes) return { rule: 'all-answered' };
  const isAnybodySilent = members.some(({ state }) => state === 'unresponsive');
  if (logId === null && answered.length >= majority && !isAnybodySilent) return { rule: 'new-log' };
  if ((logId === null || isVouchedFor) && answered.length < majority) {
    return { rule: null, reason: tooFew(members, majority) };
  }
  return { rule: null, reason: reasonOf(members, logId) };
}

/**
 * Whether the member is complete for this log. A complete member without a log has acknowledged
 * nothing, so it is complete for every log.
 */
export function isCompleteFor(one: PolledMember, logId: string | null): boolean {
  return one.isComplete && (one.logId ?? logId) === logId;
}

/**
 * Why a node cannot be elected if it has lost its disk, has never had the whole log, or has a log
 * from a version that did not record completeness.
 */
export const MAY_LACK = 'this node may lack acknowledged messages';

/**
 * Decides an election. A candidate needs a majority of complete members, and must be one of them.
 * Creating a log requires that all members have responded and none has one.
 *
 * @param members the candidate first
 * @param logId the best log among the responses; null if no responder has a log
 */
export function mayBeElected(members: readonly PolledMember[], logId: string | null): Verdict {
  if (logId === null) {
    const away = awayOf(members);
    if (away.length === 0) return { rule: 'new-log' };
    const verb = away.length === 1 ? 'has' : 'have';
    return {
      rule: null,
      reason: `all members must respond before the log is created; ${listed(away)} ${verb} not`,
    };
  }
  const isComplete = (one: PolledMember) => isCompleteFor(one, logId);
  const complete = members.filter((one) => one.state === 'responded' && isComplete(one));
  const required = majorityOf(members.length);
  if (members[0] === undefined || !isComplete(members[0])) {
    return { rule: null, reason: MAY_LACK };
  }
  if (complete.length >= required) return { rule: 'complete-quorum' };
  const missing = members.filter((one) => !complete.includes(one)).map(({ id }) => id);
  const reason = `${complete.length} of ${required} required complete members have responded; missing: ${listed(missing)}`;
  return { rule: null, reason };
}

/**
 * Decides a forced takeover, in which an operator accepts data loss. The responders become the
 * voters, so they must be a majority, or no master could be elected later.
 */
export function whoeverAnswers(members: readonly PolledMember[]): Verdict {
  const away = awayOf(members);
  const [responded, required] = [members.length - away.length, majorityOf(members.length)];
  if (responded >= required) return { rule: 'whoever-answers' };
  const advice = `start nodes without data as ${listed(away)}, so that a majority responds`;
  return { rule: null, reason: `${responded} of ${required} required members respond; ${advice}` };
}

/** The ids of the members that have not responded. */
export function awayOf(members: readonly PolledMember[]): string[] {
  return members.filter(({ state }) => state !== 'responded').map(({ id }) => id);
}

/** The human-readable reason if the only obstacle is that fewer than a majority have responded. */
function tooFew(members: readonly PolledMember[], majority: number): string {
  const away = awayOf(members);
  const who = `${listed(away)} ${away.length === 1 ? 'does' : 'do'} not respond`;
  const responded = members.length - away.length;
  return `${who}; ${responded} of ${majority} required nodes have responded, including the master`;
}

/**
 * The human-readable reason that lists the missing nodes and explains why recovery waits for them.
 */
function reasonOf(members: readonly PolledMember[], logId: string | null): string {
  const silent = members.filter(({ state }) => state === 'unresponsive').map(({ id }) => id);
  // A node that is down and has no disk has lost its log, but that cannot be detected from outside.
  const missing = logId === null ? silent : awayOf(members);
  const forgetful = members
    .filter((one) => one.state === 'responded' && !(one.isComplete && one.logId === logId))
    .map(({ id }) => id);
  const may = `${listed(missing)} ${missing.length === 1 ? 'does' : 'do'} not respond and may store messages that were acknowledged`;
  if (forgetful.length === 0) return may;
  return `${may}; ${listed(forgetful)} may lack some of them`;
}

/** Formats `a`, `a and b`, or `a, b and c`. */
function listed(names: readonly string[]): string {
  if (names.length < 2) return names.join('');
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
