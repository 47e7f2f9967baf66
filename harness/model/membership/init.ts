/** The initial state of the membership model. */
import { firstNodes } from '../checker/node-set.ts';
import type { Config } from './config.ts';
import { MASTER, type Node, State } from './state.ts';

/**
 * With `bootstraps`, all disks are empty. Otherwise node a is the master of epoch 1, and all
 * members have acknowledged its list and its epoch start marker.
 */
export function createInitialState(config: Config): State {
  const state = new State(config);
  if (config.bootstraps) return state;
  const epoch = state.epoch(1);
  epoch.isUsed = true;
  epoch.length = epoch.markerSeq;
  const list = state.list(epoch.number, 0);
  list.write(firstNodes(config.members), 0);
  state.confirmedList = list;
  const master = state.nodes[0] as Node;
  master.role = MASTER;
  master.commitLength = epoch.length;
  for (const member of state.nodes.slice(0, config.members)) {
    member.epoch = epoch.number;
    member.list = list;
    member.log = epoch.log;
    master.setProgress(member, epoch.length, true);
  }
  return state;
}
