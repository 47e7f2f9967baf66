/**
 * Admission lets a member that has lost its disk count again in a cluster with elections. The
 * member may have forgotten a promise to a newer candidate. So the master admits it only after all
 * other secondaries have responded in a round of heartbeats, which shows that none has a newer
 * promise.
 *
 * The implementation has no admission round. It treats a new disk as a new voter, which the
 * membership model checks. The checks here show what is needed without disk ids.
 */
import { has, including, NO_NODES } from '../checker/node-set.ts';
import type { Node, Progress, State } from './state.ts';

/** Begins the round for an incomplete incarnation that the master sees for the first time. */
export function startRound({ config }: State, { ballot, peers }: Node, node: Node): void {
  const progress = ballot.progressOf(node);
  for (const peer of peers) {
    if (peer === node) continue;
    const other = ballot.progressOf(peer);
    if (!config.roundNeedsFreshResponses && other.exists) {
      progress.roundResponders = including(progress.roundResponders, peer);
    }
    if (config.admissionRound === 'restarting') other.roundResponders = NO_NODES;
  }
}

/** Counts a response in the open rounds of all other secondaries. */
export function recordRoundResponse({ config }: State, master: Node, responder: Node): void {
  if (config.admissionRound === 'none') return;
  for (const peer of master.peers) {
    const progress = master.ballot.progressOf(peer);
    if (peer === responder || !progress.exists || progress.isAdmitted) continue;
    progress.roundResponders = including(progress.roundResponders, responder);
  }
}

export function isRoundComplete({ config }: State, master: Node, node: Node): boolean {
  if (config.admissionRound === 'none') return true;
  const { roundResponders } = master.ballot.progressOf(node);
  return master.peers.every((peer) => peer === node || has(roundResponders, peer));
}

export function markAdmitted(progress: Progress): void {
  progress.isAdmitted = true;
  progress.roundResponders = NO_NODES;
}
