/**
 * The invariants of the model checker: whatever the order of events, a result returned to a client
 * stays true. The checks use only what members expose and output, not their beliefs about each
 * other.
 */
import { type Ballot, compareBallots } from '../../../../src/lib/server/core/ballot.ts';
import { must, mustEqual } from '../../checks/invariant-ids.ts';
import type { View } from './member.ts';
import type { Event, Output } from './messages.ts';

/**
 * What clients have observed so far. It is part of the search state, because it determines which
 * later results are valid.
 */
export interface History {
  /**
   * By seq: the entry that was committed or acknowledged at a majority, and the ballot under which
   * that was first seen.
   */
  readonly committed: readonly (Ballot & { readonly entry: string })[];
  /**
   * By linearizable read: the committed length when it arrived, which is the least that it may
   * return.
   */
  readonly reads: { readonly [read: number]: number };
}

export const EMPTY_HISTORY: History = { committed: [], reads: {} };

/** One step of one member. */
export interface Transition {
  readonly id: string;
  readonly event: Event;
  readonly before: View;
  readonly after: View;
  readonly outputs: readonly Output[];
  readonly others: readonly View[];
}

/**
 * Checks one transition.
 * @returns the updated history
 * @throws {AssertionError} whose message starts with the id of the violated invariant
 */
export function checkInvariants(history: History, transition: Transition): History {
  const { id, event, before, after, outputs, others } = transition;
  const isWiped = event.kind === 'crash' && event.isWiped;
  const isKept = isWiped || compareBallots(after.ballot, before.ballot) >= 0;
  must('ballot-monotonic', isKept, `${id} went back to an older ballot`);
  if (after.log !== before.log) for (const other of others) mustMatch(id, after.log, other.log);
  let { committed, reads } = history;
  const markCommitted = (length: number) => {
    for (let seq = 1; seq <= length; seq += 1) {
      const entry = after.log[seq - 1] as string;
      const known = committed[seq - 1]?.entry;
      if (known === undefined) committed = [...committed, { entry, ...after.ballot }];
      else
        must(
          'committed-is-final',
          entry === known,
          `${id} committed ${entry}, but ${known} was already committed`,
        );
    }
  };
  markCommitted(after.committed);
  for (const output of outputs) {
    if (output.kind === 'acked') {
      const { seq, text } = output;
      const [found] = after.log[seq - 1]?.split('@') ?? [];
      mustEqual(
        'receipt-is-exact',
        found,
        text,
        `${id} acknowledged ${text} at seq ${seq}, where its log has another message`,
      );
      markCommitted(seq);
    }
    if (output.kind === 'logged' && output.event === 'elected') mustHaveAll(id, after, committed);
    if (output.kind === 'reads') reads = { ...reads, [output.read]: committed.length };
    if (output.kind === 'read-done') {
      const from = reads[output.read] as number;
      must(
        'linearizable',
        output.length >= from,
        `${id} returned ${output.length} entries, but ${from} were committed`,
      );
      markCommitted(output.length);
    }
  }
  return committed === history.committed && reads === history.reads
    ? history
    : { committed, reads };
}

/**
 * Raft's Log Matching Property: logs that share an entry's seq and ballot are identical up to that
 * entry.
 */
function mustMatch(id: string, log: readonly string[], other: readonly string[]): void {
  const last = log.findLastIndex(
    (entry, i) => ballotSuffix(entry) === ballotSuffix(other[i] ?? ''),
  );
  const ours = log.slice(0, last + 1);
  const theirs = other.slice(0, last + 1);
  mustEqual('total-order', ours, theirs, `${id} has ${ours}, but another member has ${theirs}`);
}

function ballotSuffix(entry: string): string {
  return entry.slice(entry.indexOf('@'));
}

/** A new master has every entry committed before its ballot, and no duplicates. */
function mustHaveAll(id: string, { log, ballot }: View, committed: History['committed']): void {
  const texts = log.map((entry) => entry.split('@')[0]);
  must('no-duplicates', new Set(texts).size === texts.length, `${id} has a duplicate in ${log}`);
  for (const [i, { entry, ...under }] of committed.entries()) {
    if (compareBallots(under, ballot) > 0) continue;
    must('majority-writes-survive', log[i] === entry, `${id} was elected without ${entry}`);
  }
}
