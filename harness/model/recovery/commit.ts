/** When a master acknowledges entries at `majority`, and which of them must survive. */
import { isWithinTolerance } from './fault-model.ts';
import { checkNoStaleCommit, checkStateMachineSafety } from './invariants.ts';
import type { Log } from './log.ts';
import type { Ballot, Node, State } from './state.ts';

/** Acknowledges the entries that a majority stores, and adds them to the history. */
export function advanceCommit(state: State, master: Node): void {
  const length = findMajorityLength(state, master);
  if (length === 0 || !isWithinTolerance(state, master.log.id)) return;
  let isSuperseded = false;
  for (let id = 1; id <= state.ballotCount; id += 1) {
    const successor = state.ballot(id);
    if (!isSuccessor(state, successor, master)) continue;
    const seq = findLastDifference(master.log, successor.log, length);
    if (seq === 0) continue;
    isSuperseded = true;
    checkNoStaleCommit(state, master, successor, seq, length);
  }
  // Such entries are lost. Without `checksNoStaleCommit`, that is accepted.
  if (isSuperseded) return;
  for (let seq = 1; seq <= length; seq += 1) {
    if (state.acknowledged.entryAt(seq) === 0) state.acknowledged.record(seq, master);
    else checkStateMachineSafety(state, master, seq);
  }
}

function findMajorityLength(state: State, master: Node): number {
  let length = master.log.length;
  while (length > 0 && countCopies(state, master, length) < state.majority) length -= 1;
  return length;
}

/** The master, and the secondaries whose acks count for this seq. */
function countCopies({ config }: State, master: Node, seq: number): number {
  const needed = config.requiresMarker ? Math.max(seq, lengthAtTakeover(master)) : seq;
  let copies = 1;
  for (const peer of master.peers) {
    const { ackedLength, isAdmitted } = master.ballot.progressOf(peer);
    if (ackedLength >= needed && (isAdmitted || !config.acksNeedAdmission)) copies += 1;
  }
  return copies;
}

function lengthAtTakeover({ ballot, log }: Node): number {
  return log.lastBallotId === ballot.id ? log.markerSeq(log.markerCount - 1) - 1 : log.length;
}

/** Whether a newer ballot has taken over the master's log, and has not vanished without a trace. */
function isSuccessor(state: State, ballot: Ballot, master: Node): boolean {
  if (!ballot.hasTakenOver || !ballot.isNewerThan(master.ballot)) return false;
  if (ballot.log.id !== master.log.id) return false;
  return state.masterOf(ballot) !== null || state.nodes.some(({ log }) => log.hasMarker(ballot.id));
}

/** The last seq up to `length` at which the logs differ; 0 if there is none. */
function findLastDifference(log: Log, other: Log, length: number): number {
  let seq = length;
  while (seq > 0 && log.entryAt(seq) === other.entryAt(seq)) seq -= 1;
  return seq;
}
