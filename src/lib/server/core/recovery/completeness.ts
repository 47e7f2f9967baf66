/**
 * A node is *complete* if it has lost nothing that it may have acknowledged (compare Kafka's
 * eligible leader replicas). A node that starts without a log, for the first time or after losing
 * its memory or disk, is incomplete until it has caught up, because it cannot vouch for earlier
 * acknowledgements.
 *
 * A cluster with elections creates its log only after all members have reported that they have
 * none. Nothing was acknowledged at that point, so a node that promises this bootstrap prepare is
 * complete at once, before it has applied any frame (docs/internals/design.md).
 *
 * This file defines when a node becomes complete, and when a candidate may take over.
 */

import { type Ballot, compareBallots } from '../ballot.ts';
import { majorityOf } from '../quorum.ts';

/** A node's own state, and what its master has sent it. */
interface LocalState {
  /** The newest promised ballot, which identifies the master that the node follows. */
  readonly promised: Ballot;
  /**
   * The ballot of the newest epoch start marker: the log has everything that this master had at
   * takeover.
   */
  readonly newestMarker: Ballot;
  readonly durableLength: number;
  /** The length that the master requires of this incarnation; null if it has sent none. */
  readonly completeFrom: number | null;
}

/**
 * A node has caught up when it has the epoch start marker of the master that it follows, and its
 * length has reached `completeFrom`. Only durable entries count, so entries and marker reach the
 * disk before the node is marked complete.
 */
export function hasCaughtUp(node: LocalState): boolean {
  const { promised, newestMarker, durableLength, completeFrom } = node;
  if (completeFrom === null || newestMarker.epoch === 0) return false;
  return compareBallots(newestMarker, promised) === 0 && durableLength >= completeFrom;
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
  const responders = members.filter(({ state }) => state === 'responded');
  const complete = responders.filter((member) => member.isComplete && member.logId === logId);
  if (!needsQuorum) return { rule: 'whoever-answers' };
  const isEnough = responders.length >= majority || nodes === 2;
  const hasCompleteQuorum = logId !== null && complete.length >= nodes - majority + 1;
  if (hasCompleteQuorum && isEnough) return { rule: 'complete-quorum' };
  if (responders.length === nodes) return { rule: 'all-answered' };
  const isAnyUnresponsive = members.some(({ state }) => state === 'unresponsive');
  if (logId === null && responders.length >= majority && !isAnyUnresponsive)
    return { rule: 'new-log' };
  if ((logId === null || hasCompleteQuorum) && responders.length < majority) {
    return { rule: null, reason: tooFewReason(members, majority) };
  }
  return { rule: null, reason: blockedReason(members, logId) };
}

/**
 * Whether the member is complete for this log. A complete member without a log has acknowledged
 * nothing, so it is complete for every log.
 */
export function isCompleteFor(member: PolledMember, logId: string | null): boolean {
  return member.isComplete && (member.logId ?? logId) === logId;
}

/**
 * Why a node cannot be elected if it has lost its disk, has never had the whole log, or has a log
 * from a version that did not record completeness.
 */
export const INCOMPLETE_REASON = 'this node may lack acknowledged messages';

/**
 * Decides an election. A candidate needs a majority of complete members, and must be one of them.
 * Creating a log requires that all members have responded and none has one.
 *
 * @param members the candidate first
 * @param logId the best log among the responses; null if no responder has a log
 */
export function mayBeElected(members: readonly PolledMember[], logId: string | null): Verdict {
  if (logId === null) {
    const absent = nonResponders(members);
    if (absent.length === 0) return { rule: 'new-log' };
    const verb = absent.length === 1 ? 'has' : 'have';
    return {
      rule: null,
      reason: `all members must respond before the log is created; ${formatList(absent)} ${verb} not`,
    };
  }
  const isComplete = (member: PolledMember) => isCompleteFor(member, logId);
  const complete = members.filter((member) => member.state === 'responded' && isComplete(member));
  const required = majorityOf(members.length);
  if (members[0] === undefined || !isComplete(members[0])) {
    return { rule: null, reason: INCOMPLETE_REASON };
  }
  if (complete.length >= required) return { rule: 'complete-quorum' };
  const missing = members.filter((member) => !complete.includes(member)).map(({ id }) => id);
  const reason = `${complete.length} of ${required} required complete members have responded; missing: ${formatList(missing)}`;
  return { rule: null, reason };
}

/**
 * Decides a forced takeover, in which an operator accepts data loss. The responders become the
 * voters, so they must be a majority, or no master could be elected later.
 */
export function mayForceTakeOver(members: readonly PolledMember[]): Verdict {
  const absent = nonResponders(members);
  const responded = members.length - absent.length;
  const majority = majorityOf(members.length);
  if (responded >= majority) return { rule: 'whoever-answers' };
  const advice = `start nodes without data as ${formatList(absent)}, so that a majority responds`;
  return { rule: null, reason: `${responded} of ${majority} required members respond; ${advice}` };
}

/** The ids of the members that have not responded. */
export function nonResponders(members: readonly PolledMember[]): string[] {
  return members.filter(({ state }) => state !== 'responded').map(({ id }) => id);
}

/** The human-readable reason if the only obstacle is that fewer than a majority have responded. */
function tooFewReason(members: readonly PolledMember[], majority: number): string {
  const absent = nonResponders(members);
  const subject = `${formatList(absent)} ${absent.length === 1 ? 'does' : 'do'} not respond`;
  const responded = members.length - absent.length;
  return `${subject}; ${responded} of ${majority} required nodes have responded, including the master`;
}

/**
 * The human-readable reason that lists the missing nodes and explains why recovery waits for them.
 */
function blockedReason(members: readonly PolledMember[], logId: string | null): string {
  const unresponsive = members.filter(({ state }) => state === 'unresponsive').map(({ id }) => id);
  // A node that is down and has no disk has lost its log, but that cannot be detected from outside.
  const missing = logId === null ? unresponsive : nonResponders(members);
  const incomplete = members
    .filter(
      (member) => member.state === 'responded' && !(member.isComplete && member.logId === logId),
    )
    .map(({ id }) => id);
  const reason = `${formatList(missing)} ${missing.length === 1 ? 'does' : 'do'} not respond and may store messages that were acknowledged`;
  if (incomplete.length === 0) return reason;
  return `${reason}; ${formatList(incomplete)} may lack some of them`;
}

/** Formats `a`, `a and b`, or `a, b and c`. */
function formatList(names: readonly string[]): string {
  if (names.length < 2) return names.join('');
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
