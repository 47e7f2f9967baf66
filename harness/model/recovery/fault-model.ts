/** The limit of the guarantee: entries must survive only while enough members are complete. */
import type { State } from './state.ts';

/** The state constraint. Returns false if the search must not continue from this state. */
export function applyFaultModel(state: State): boolean {
  if (isWithinTolerance(state, state.acknowledged.logId || findNewestLogId(state))) {
    if (state.config.beyondTolerance === 'stop') state.wasWithinTolerance = true;
    return true;
  }
  if (state.wasWithinTolerance) return false;
  state.acknowledged.clear();
  return true;
}

export function isWithinTolerance(state: State, logId: number): boolean {
  return countIncomplete(state, logId) <= state.toleratedLosses;
}

/** The members that are incomplete or have another log. If `logId` is 0, any log will do. */
export function countIncomplete(state: State, logId: number): number {
  let count = 0;
  for (const { isComplete, log } of state.members) {
    if (!isComplete || (logId !== 0 && log.id !== logId)) count += 1;
  }
  return count;
}

/** The log of the newest ballot that has taken over; 0 if none has. */
export function findNewestLogId(state: State): number {
  let newest = state.noBallot;
  for (let id = 1; id <= state.ballotCount; id += 1) {
    const ballot = state.ballot(id);
    if (ballot.hasTakenOver && ballot.isNewerThan(newest)) newest = ballot;
  }
  return newest.log.id;
}
