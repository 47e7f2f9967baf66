/**
 * The safety properties of the membership model. The action that could violate one of the first two
 * calls its check. `ElectionPossible` is in `availability.ts`.
 */
import type { Violation } from '../checker/model.ts';
import { hasEntry } from './log.ts';
import { isMajority, possibleFollowers } from './quorums.ts';
import { MASTER, type Node, type State } from './state.ts';

export type Invariant =
  'LeaderCompleteness' | 'NoStaleCommit' | 'LinearizableReads' | 'ElectionPossible';

/** A new master has every entry that was acknowledged in an older epoch. */
export function checkLeaderCompleteness(state: State, master: Node): void {
  for (const { exists, seq, entryEpoch, masterEpoch } of state.acknowledgements) {
    if (!exists || masterEpoch >= master.epoch) continue;
    if (hasEntry(state, master.log, seq, entryEpoch)) continue;
    const detail = `${seq}@${entryEpoch} was acknowledged, but the master of epoch ${master.epoch} lacks it`;
    state.violation = { invariant: 'LeaderCompleteness', detail };
  }
}

/**
 * A master does not acknowledge an entry that a newer master already lacks. This is
 * `LeaderCompleteness` for an acknowledgement that comes after the takeover.
 */
export function checkNoStaleCommit(
  state: State,
  master: Node,
  seq: number,
  entryEpoch: number,
): void {
  for (const { number, hasTakenOver, log } of state.epochs) {
    if (number <= master.epoch || !hasTakenOver || hasEntry(state, log, seq, entryEpoch)) continue;
    const detail = `${master.name} acknowledges ${seq}@${entryEpoch}, but the master of epoch ${number} lacks it`;
    state.violation = { invariant: 'NoStaleCommit', detail };
  }
}

/**
 * A master serves a linearizable read once a majority has confirmed its leadership. So it must have
 * every acknowledged entry for as long as a majority could still do that.
 */
export function checkLinearizableReads(state: State): Violation<Invariant> | null {
  for (const master of state.nodes) {
    if (master.role !== MASTER) continue;
    for (const { exists, seq, entryEpoch } of state.acknowledgements) {
      if (!exists || hasEntry(state, master.log, seq, entryEpoch)) continue;
      if (!isMajority(state, master.list, possibleFollowers(state, master))) continue;
      const detail = `${seq}@${entryEpoch} was acknowledged, but a read at ${master.name} would miss it`;
      return { invariant: 'LinearizableReads', detail };
    }
  }
  return null;
}
