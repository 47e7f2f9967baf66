/**
 * The differences between the two kinds of cluster: with a fixed master (`fixed-cluster.ts`) and
 * with elections (`elected-cluster.ts`). The rest of the simulator uses only this interface.
 */
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { NodeConfig } from '../../../src/lib/server/core/node-ports.ts';
import type { Checker, Observer } from '../checks/checker.ts';
import type { FaultProfile } from '../faults/fault-profile.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

export interface ClusterKind {
  /** The name used by `make mutants` and `make simulate`. */
  readonly name: '' | 'elections';
  /** Coverage goals: each of these states must be reached by at least one simulation. */
  readonly states: readonly string[];
  generateProfile(random: () => number): FaultProfile;
  createCluster(world: World): Cluster;
}

export abstract class Cluster {
  protected readonly world: World;

  constructor(world: World) {
    this.world = world;
  }

  /** The names of all machines. */
  abstract get names(): readonly string[];
  /** The current members. */
  abstract get members(): readonly Machine[];
  /** The machines to which clients send appends. */
  abstract get appendTargets(): readonly Machine[];
  /**
   * The peers of this machine when it is the master, in configuration order; empty if it never is.
   */
  abstract peersOf(machine: Machine): readonly Machine[];
  abstract getElectionConfig(machine: Machine): NodeConfig['election'];
  /** The additional invariant checks for this kind of cluster. */
  abstract createObservers(checker: Checker): readonly Observer[];
  /** Whether this master counts the acks of this incarnation. */
  isVoter(_master: Master, _bootId: string): boolean {
    return true;
  }

  /** Whether this machine would count as complete after a restart, judging by its disk. */
  countsOnDisk({ disk }: Machine): boolean {
    return disk.isComplete;
  }

  /** Starts the initial machines and any background activity. */
  abstract begin(seed: number): void;
  /** Called when a machine starts a new incarnation. */
  onStart(_machine: Machine): void {}
  /** Called at each step of the nemesis. */
  onNemesisStep(): void {}
  /** Runs a sequence of faults that is known to be dangerous. */
  abstract runScenario(master: Machine, untilMs: number): void;
  /** Whether this machine may restart automatically after a crash. */
  mayStart(_machine: Machine): boolean {
    return true;
  }

  /**
   * Whether the durability guarantee applies to a log that starts now. Without QUORUM_APPEND a
   * master takes over with any set of responses.
   */
  get guaranteesDurability(): boolean {
    return this.world.profile.quorumAppend;
  }

  /**
   * Whether enough members have all of this log for the durability guarantee to hold, even if
   * `also` lost its data.
   */
  abstract hasEnoughCopies(logId: string, also?: Machine): boolean;
  /** Whether the nemesis may destroy this machine's data now. */
  abstract mayLose(machine: Machine): boolean;

  /** Called when all faults end: starts the machines that must run. */
  abstract heal(): void;
  /**
   * Performs the operator's repairs; called a few times after the faults end. Returns whether any
   * were needed.
   */
  abstract operate(): boolean;
}
