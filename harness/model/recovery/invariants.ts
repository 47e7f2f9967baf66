/**
 * The safety properties of the recovery model. The action that could violate one calls its check.
 * Three have their names from Raft. `TakeoverPossible` is in `availability.ts`.
 */
import { formatBallot } from './format.ts';
import type { Ballot, Node, State } from './state.ts';

export type Invariant =
  | 'LeaderCompleteness'
  | 'NoStaleCommit'
  | 'StateMachineSafety'
  | 'LogMatching'
  | 'TakeoverPossible';

/** A new master has every entry that was acknowledged under an older ballot. */
export function checkLeaderCompleteness(state: State, { ballot, log }: Node): void {
  const { acknowledged } = state;
  for (let seq = 1; seq <= state.config.entries; seq += 1) {
    const entry = acknowledged.entryAt(seq);
    if (entry === 0 || entry === log.entryAt(seq)) continue;
    if (!ballot.isNewerThan(state.ballot(acknowledged.ballotIdAt(seq)))) continue;
    const detail = `#${entry} was acknowledged at seq ${seq}, but master ${formatBallot(ballot)} lacks it`;
    state.violation = { invariant: 'LeaderCompleteness', detail };
  }
}

/**
 * A master does not acknowledge an entry that a newer master already lacks. This is
 * `LeaderCompleteness` for an acknowledgement that comes after the takeover.
 *
 * @param from the last seq at which the successor's log differs
 * @param to the length that the master acknowledges
 */
export function checkNoStaleCommit(
  state: State,
  master: Node,
  successor: Ballot,
  from: number,
  to: number,
): void {
  if (!state.config.checksNoStaleCommit) return;
  for (let seq = from; seq <= to; seq += 1) {
    if (state.acknowledged.entryAt(seq) !== 0) continue;
    const detail = `master ${formatBallot(master.ballot)} acknowledges seq ${seq}, but the newer master ${formatBallot(successor)} lacks seq ${from}`;
    state.violation = { invariant: 'NoStaleCommit', detail };
  }
}

/** No two different entries are acknowledged at the same seq. */
export function checkStateMachineSafety(state: State, { log }: Node, seq: number): void {
  const earlier = state.acknowledged.entryAt(seq);
  if (earlier === log.entryAt(seq)) return;
  const detail = `seq ${seq} was acknowledged as #${earlier}, and now as #${log.entryAt(seq)}`;
  state.violation = { invariant: 'StateMachineSafety', detail };
}

/** Where the epoch start markers of two logs agree, their entries do too. */
export function checkLogMatching(state: State, node: Node, ballot: Ballot): void {
  for (let seq = node.log.sharedLength(ballot.log); seq > 0; seq -= 1) {
    if (node.log.entryAt(seq) === ballot.log.entryAt(seq)) continue;
    const detail = `${node.name} and master ${formatBallot(ballot)} have the same marker but different entries at seq ${seq}`;
    state.violation = { invariant: 'LogMatching', detail };
  }
}
