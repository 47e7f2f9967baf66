/** The initial states of the recovery model. */
import type { Step } from '../checker/model.ts';
import type { Config } from './config.ts';
import { loseData } from './faults.ts';
import { receiveHeartbeat } from './replication.ts';
import { type Node, State } from './state.ts';
import { becomeMaster, campaign, createBallot, promise } from './takeover.ts';

export function createInitialState(config: Config): State {
  const state = new State(config);
  state.masterIncarnationCount = 1;
  for (const member of state.members) member.incarnation = 1;
  if (config.start !== 'empty') startFirstEpoch(state);
  if (config.start === 'forgotten-promise') forgetPromise(state);
  return state;
}

/** Member 0 has created the log, and all others are complete and have acknowledged it. */
function startFirstEpoch(state: State): void {
  const { config, first: master } = state;
  const ballot = createBallot(state, master, 1, 'wins');
  master.ballot = ballot;
  master.log.id = ballot.id;
  becomeMaster(state, master);
  for (const peer of master.peers) {
    peer.promised = ballot;
    peer.isComplete = true;
    peer.log.copyFrom(master.log);
    const progress = ballot.progressOf(peer);
    progress.incarnation = peer.incarnation;
    progress.ackedLength = 0;
    progress.isAdmitted = true;
    if (config.framesNameIncarnation) ballot.setAddressee(peer, peer.incarnation);
  }
  state.wasWithinTolerance = config.beyondTolerance === 'stop';
}

/**
 * Member c promises epoch 2 to b, loses its disk, and follows the old master a again. With five
 * members, these four steps shorten the search for what can go wrong next.
 */
function forgetPromise(state: State): void {
  const [a, b, c] = state.members as readonly [Node, Node, Node];
  assertEnabled(campaign(state, b, 2, 'wins'));
  assertEnabled(promise(state, b, c));
  assertEnabled(loseData(state, c));
  assertEnabled(receiveHeartbeat(state, a, c));
}

function assertEnabled(step: Step): void {
  if (step === null) throw new Error('a step before the initial state is not enabled');
}
