/** The actions in which nodes restart or lose their data. */
import type { Step } from '../checker/model.ts';
import { MASTER, type Node, SECONDARY, type State } from './state.ts';
import { stepDown } from './takeover.ts';

/** A node loses its disk, or restarts without one. Its next incarnation is incomplete. */
export function loseData(state: State, node: Node): Step {
  const { config } = state;
  if (state.lossCount === config.losses || isLimitedZombieRunning(state)) return null;
  const hasData = node.log.exists || node.isComplete || node.promised !== state.noBallot;
  if (!hasData && node.role === SECONDARY) return null;
  state.lossCount += 1;
  stepDown(state, node);
  node.incarnation += 1;
  node.isComplete = false;
  node.log.clear();
  if (!config.promiseSurvivesLoss) node.promised = state.noBallot;
  return () => `${node.name} loses its data and restarts`;
}

/** An elected master or a candidate restarts with its disk, or steps down for any other reason. */
export function restartMember(state: State, node: Node): Step {
  if (node.role === SECONDARY) return null;
  stepDown(state, node);
  return () => `${node.name} restarts with its disk`;
}

/** A fixed master restarts with its disk. */
export function restartMaster(state: State): Step {
  const master = state.first;
  if (!mayRestartMaster(state) || !state.config.masterHasDisk) return null;
  if (master.role === SECONDARY) return null;
  stepDown(state, master);
  startMasterIncarnation(state);
  return () => 'the master restarts with its disk';
}

/** A fixed master starts without data. Its previous incarnation exits, or becomes the zombie. */
export function replaceMaster(state: State): Step {
  const { config, first: master, zombie } = state;
  if (!mayRestartMaster(state)) return null;
  if (config.masterHasDisk && state.lossCount === config.losses) return null;
  if (config.masterHasDisk) state.lossCount += 1;
  removeZombie(state);
  const keepsRunning = mayBecomeZombie(state, master);
  if (keepsRunning) zombie.copyFrom(master);
  else stepDown(state, master);
  master.clear();
  startMasterIncarnation(state);
  return () =>
    `a new master starts without data; the old one ${keepsRunning ? 'runs on' : 'exits'}`;
}

function mayBecomeZombie({ config }: State, master: Node): boolean {
  if (config.zombie === 'limited') return master.role === MASTER;
  return config.zombie === 'unlimited' && master.role !== SECONDARY;
}

/** Both incarnations of a fixed master exit, and the next one starts from the zombie's disk. */
export function restartFromOldDisk(state: State): Step {
  const { first: master, zombie } = state;
  if (!mayRestartMaster(state) || !state.config.oldDiskReturns || !zombie.isRunning) return null;
  stepDown(state, master);
  stepDown(state, zombie);
  master.copyFrom(zombie);
  zombie.clear();
  startMasterIncarnation(state);
  return () => "the master restarts from the zombie's disk";
}

/** A limited zombie exits. Any other zombie need not, because it may simply take no more steps. */
export function stopZombie(state: State): Step {
  if (!isLimitedZombieRunning(state)) return null;
  removeZombie(state);
  return () => 'the zombie exits';
}

function isLimitedZombieRunning({ config, zombie }: State): boolean {
  return config.zombie === 'limited' && zombie.isRunning;
}

function removeZombie(state: State): void {
  stepDown(state, state.zombie);
  state.zombie.clear();
}

function mayRestartMaster(state: State): boolean {
  return state.masterIncarnationCount < state.config.masterIncarnations;
}

function startMasterIncarnation(state: State): void {
  state.masterIncarnationCount += 1;
  state.first.incarnation = state.masterIncarnationCount;
}
