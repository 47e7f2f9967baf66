/**
 * A cluster with a fixed master, whose secondaries know only their role. A second machine may
 * replace the master, or run beside it by mistake.
 */

import type { Checker, Observer } from '../checks/checker.ts';
import { isNewer, majorityOf } from '../checks/oracle.ts';
import { TakeoverChecks } from '../checks/takeover-checks.ts';
import { generateProfile, upTo } from '../faults/fault-profile.ts';
import { restart } from '../faults/nemesis.ts';
import { Cluster, type ClusterKind } from './cluster.ts';
import type { Machine } from './machine.ts';

const MASTERS = ['m1', 'm2'];

class FixedCluster extends Cluster {
  /**
   * The machine that runs the master, or did last. The other master machine is a different member
   * unless its disk is wiped.
   */
  #last: Machine | null = null;
  #machines: { readonly masters: Machine[]; readonly secondaries: Machine[] } | null = null;

  get names(): readonly string[] {
    const { nodes } = this.world.profile;
    return [...MASTERS, ...Array.from({ length: nodes - 1 }, (_, i) => `s${i + 1}`)];
  }

  get #all() {
    const { machines } = this.world;
    this.#machines ??= { masters: machines.slice(0, 2), secondaries: machines.slice(2) };
    return this.#machines;
  }

  get members(): readonly Machine[] {
    const { secondaries } = this.#all;
    return this.#last === null ? secondaries : [this.#last, ...secondaries];
  }

  get appendTargets(): readonly Machine[] {
    return this.#all.masters.filter(({ isUp }) => isUp);
  }

  peersOf(machine: Machine): readonly Machine[] {
    return this.#all.masters.includes(machine) ? this.#all.secondaries : [];
  }

  getElectionConfig(): null {
    return null;
  }

  createObservers(checker: Checker): readonly Observer[] {
    return [{ crashed: () => this.#crashed() }, new TakeoverChecks(this.world, checker)];
  }

  /** If one of two masters crashes, the survivor is the member, whichever started last. */
  #crashed(): void {
    this.#last = this.appendTargets[0] ?? this.#last;
  }

  begin(): void {
    const { masters, secondaries } = this.#all;
    for (const machine of secondaries) machine.start();
    masters[0]?.start();
  }

  override onStart(machine: Machine): void {
    if (!MASTERS.includes(machine.id)) return;
    const { durability } = this.world.checker;
    const isOther = this.#last !== null && this.#last !== machine;
    if (isOther && machine.disk.load() !== null) durability.void('a replaced disk came back');
    if (this.appendTargets.length > 1) {
      durability.void('two masters are running');
      this.world.reached('two-masters');
    }
    this.#last = machine;
    durability.update();
  }

  /** The operator starts a master if none is running, and sometimes a second one by mistake. */
  override onNemesisStep(): void {
    const { world } = this;
    for (const machine of this.appendTargets) {
      if (machine.node.master?.fencedBy !== null && world.happens(0.1)) machine.crash(false);
    }
    const hasMaster = this.appendTargets.length > 0;
    const isReckless = world.profile.isReckless && world.happens(world.profile.secondMasterRate);
    if (!hasMaster || isReckless) this.#startMaster();
  }

  /**
   * The master replicates to only one secondary and is then lost. Its successor can reach only the
   * other secondaries.
   */
  runScenario(master: Machine): void {
    const { world } = this;
    const { masters, secondaries } = this.#all;
    const kept = world.pick(secondaries);
    for (const machine of secondaries) if (machine !== kept) world.partition(master, machine, 1500);
    world.after(1500, () => {
      if (world.isHealed) return;
      for (const machine of masters) world.partition(machine, kept, 4000);
      if (world.profile.isReckless && world.happens(0.5)) this.#startMaster();
      else restart(world, master, true, 10);
    });
  }

  /** Starts a master on an idle master machine, whether or not the other one is running. */
  #startMaster(): void {
    const idle = this.#all.masters.filter(({ isUp }) => !isUp);
    if (idle.length === 0) return;
    const machine = this.world.pick(idle);
    const last = this.#last;
    if (!this.world.profile.isReckless && machine !== last && last !== null) {
      // A replacement machine has an empty disk: the old one never returns with its data.
      if (!this.mayLose(last)) return;
      machine.wipe();
    }
    machine.start();
  }

  /**
   * Another machine may have taken over meanwhile, and restarting this one would then be a separate
   * fault.
   */
  override mayStart(machine: Machine): boolean {
    if (!MASTERS.includes(machine.id)) return true;
    const { isHealed, profile } = this.world;
    if (isHealed) return false;
    if (!profile.isReckless) return this.appendTargets.length === 0 && machine === this.#last;
    return this.appendTargets.every(({ node }) => node.master?.fencedBy !== null);
  }

  /** With two masters, the other one may have a different log, or know of one. */
  override get guaranteesDurability(): boolean {
    return super.guaranteesDurability && this.appendTargets.length === 1;
  }

  hasEnoughCopies(logId: string, also?: Machine): boolean {
    const { durability } = this.world.checker;
    const lacking = this.members.filter((other) => {
      return other === also || durability.completeLogId(other) !== logId;
    });
    return lacking.length < majorityOf(this.world.profile.nodes);
  }

  mayLose(machine: Machine): boolean {
    const { durability } = this.world.checker;
    if (this.world.profile.isReckless) return true;
    return durability.guaranteedLogs.every((logId) => this.hasEnoughCopies(logId, machine));
  }

  /** Leaves one master running. If two are running and neither is fenced, the newer one stays. */
  heal(): void {
    const { masters, secondaries } = this.#all;
    const [chosen = this.#last ?? (masters[0] as Machine)] = this.appendTargets
      .filter(({ node }) => node.master?.fencedBy === null)
      .toSorted((a, b) => (isNewer(a.ballot, b.ballot) ? -1 : 1));
    for (const machine of this.appendTargets) if (machine !== chosen) machine.crash(false);
    this.#last = chosen;
    for (const machine of [...secondaries, chosen]) if (!machine.isUp) machine.start();
  }

  /** Restarts a fenced master, and wipes secondaries that have a different log. */
  operate(): boolean {
    const [master] = this.appendTargets as [Machine];
    if (master.node.master?.fencedBy !== null) {
      master.crash(false);
      master.start();
      return true;
    }
    const foreign = this.#all.secondaries.filter(
      ({ node: { logId } }) => logId !== null && logId !== master.node.logId,
    );
    for (const machine of foreign) {
      this.world.reached('foreign-log');
      machine.crash(true);
      machine.start();
    }
    return foreign.length > 0;
  }
}

export const FIXED: ClusterKind = {
  name: '',
  generateProfile: (random) => ({
    ...generateProfile(random),
    nodes: ([2, 3, 3, 4, 4, 5] as const)[Math.floor(random() * 6)] ?? 3,
    quorumAppend: random() < 0.75,
    disk: random() < 0.4 ? 'none' : random() < 0.7 ? 'always' : 'never',
    falseAckRate: upTo(0.05, random),
    delayMs: random() < 0.7 ? 0 : random() * 3000,
    errorRate: upTo(0.4, random),
    errorAfterApplyRate: upTo(0.4, random),
    masterCrashRate: random() * 0.15,
    secondMasterRate: upTo(0.1, random),
    scenarioRate: random() * 0.1,
    grayRate: upTo(0.04, random),
    misrouteRate: upTo(0.04, random),
    forgeryRate: upTo(0.5, random),
    isReckless: random() < 0.5,
  }),
  createCluster: (world) => new FixedCluster(world),
  states: [
    'acked-by-others',
    'all-disks-full',
    'all-disks-but-one',
    'one-way-partition',
    'became-complete',
    'boot-mismatch',
    'cache-miss',
    'partition',
    'disk-full',
    'duplicate',
    'bulk-append-retried',
    'epochs-missing',
    'epochs-skipped',
    'fault-after-apply',
    'fault-before-apply',
    'fault-reorder',
    'fault-sent-back',
    'fenced',
    'foreign-log',
    'gap',
    'gap-closed',
    'log-cut',
    'log-mismatch',
    'key-reused',
    'permitted-loss',
    'dns-outage',
    'outbid',
    'pause',
    'foreign-node-complete',
    'committed-entries-recovered',
    'read-only',
    'recovered-a-log',
    'recovered-nothing',
    'recovery-unfinished',
    'secondary-restarted',
    'stale-epoch',
    'tail-cut',
    'tail-of-committed',
    'tail-other-log',
    'sync-failed',
    'false-ack',
    'trimmed-by-client',
    'two-masters',
    'misrouted',
    'recovery-waits-for-node',
  ],
};
