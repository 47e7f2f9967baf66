/** A cluster whose members elect their master. */

import type { Master } from '../../../src/lib/server/core/master.ts';
import { isVoter } from '../../../src/lib/server/core/member-list.ts';
import type { NodeConfig } from '../../../src/lib/server/core/node-ports.ts';
import type { Checker, Observer } from '../checks/checker.ts';
import { ElectionChecks } from '../checks/election-checks.ts';
import { diskId, MemberLists } from '../checks/member-lists.ts';
import { StickinessChecks } from '../checks/stickiness-checks.ts';
import { disruptBootstrap } from '../faults/bootstrap-faults.ts';
import { generateProfile, upTo } from '../faults/fault-profile.ts';
import { SCENARIOS } from '../faults/scenarios.ts';
import { Cluster, type ClusterKind } from './cluster.ts';
import { addressOf, electionConfig, TIMES } from './config.ts';
import { NO_NAME } from './connection-errors.ts';
import type { Machine } from './machine.ts';

class ElectedCluster extends Cluster {
  readonly #lists = new MemberLists(this.world);
  #elections!: ElectionChecks;
  /** By machine: since when it has been unable to reach its master. */
  readonly #failsSince = new Map<Machine, number>();

  /** The initial members, followed by the machines that join as read replicas. */
  get names(): readonly string[] {
    const { nodes, readers } = this.world.profile;
    return ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, nodes + readers);
  }

  get members(): readonly Machine[] {
    return this.#lists.members;
  }

  get appendTargets(): readonly Machine[] {
    return this.world.running;
  }

  peersOf(machine: Machine): readonly Machine[] {
    return this.world.machines.filter((other) => other !== machine);
  }

  getElectionConfig({ id, digest }: Machine): NodeConfig['election'] {
    const first = this.#lists.first.members.map((other) => other.id);
    return electionConfig(first.includes(id) ? first : [], digest);
  }

  override countsOnDisk(machine: Machine): boolean {
    return isVoter(machine.disk.list ?? this.#lists.first, machine.id, diskId(machine));
  }

  createObservers(checker: Checker): readonly Observer[] {
    this.#elections = new ElectionChecks(this.world, checker.durability, (machine) =>
      this.#onMemberList(machine),
    );
    return [this.#elections, new StickinessChecks(this.world)];
  }

  override isVoter(master: Master, bootId: string): boolean {
    return this.#elections.isVoter(master, bootId);
  }

  begin(seed: number): void {
    for (const machine of this.world.machines) machine.start();
    disruptBootstrap(this.world, seed);
    this.#joinAll();
    this.#probeMasters();
  }

  /** Each node checks that it can reach its master, like the master probe of a real process. */
  #probeMasters(): void {
    const { world } = this;
    for (const machine of world.running) {
      const followed = machine.isPaused ? null : machine.node.followedMaster(machine.clock);
      const master = world.machines.find(({ id }) => id === followed?.id);
      if (followed === null || master === undefined) continue;
      const isFound = world.resolves(machine, master);
      if (isFound) this.#failsSince.delete(machine);
      else if (!this.#failsSince.has(machine)) this.#failsSince.set(machine, world.now);
      const failsMs = world.now - (this.#failsSince.get(machine) ?? world.now);
      if (!isFound && failsMs < TIMES.electionTimeoutMs) continue;
      const problem = isFound ? null : NO_NAME.reason;
      const called = { ...addressOf(followed.id), bootId: followed.bootId, problem };
      machine.now(() => machine.node.recordMasterCall(called));
    }
    world.after(500, () => this.#probeMasters());
  }

  /**
   * A node without recent master contact sends a join request to all others until a master
   * replicates to it. This applies to read replicas, and to nodes that restart with an empty disk
   * and may have been removed.
   */
  #joinAll(): void {
    const { world } = this;
    const hasNoMaster = ({ node, clock }: Machine) =>
      !node.hasContactWithin(TIMES.electionTimeoutMs, clock);
    const needsToJoin = ({ node }: Machine) => node.role === 'reader' || node.logId === null;
    for (const machine of world.running) {
      if (machine.isPaused || !needsToJoin(machine) || !hasNoMaster(machine)) continue;
      for (const master of world.running) {
        const isReached = world.passes(machine, master) && world.passes(master, machine);
        if (master === machine || !isReached) continue;
        master.now(() => {
          master.node.activeMaster?.join(addressOf(machine.id), master.clock);
          master.tick();
        });
      }
    }
    world.after(300, () => this.#joinAll());
  }

  #onMemberList(machine: Machine): void {
    if (this.#lists.observe(machine)) this.world.checker.durability.update();
  }

  runScenario(master: Machine, untilMs: number): void {
    const { world } = this;
    world.pick(SCENARIOS)(world, master, this.peersOf(master), untilMs);
  }

  /** Only a member that lost its disk can lack entries that it acknowledged. */
  hasEnoughCopies(_logId: string, also?: Machine): boolean {
    return this.#lists.hasEnoughCopies(also);
  }

  mayLose(machine: Machine): boolean {
    const { profile, states, machines } = this.world;
    if (this.#isLastWitness(machine)) return false;
    if (this.hasEnoughCopies('', machine)) return true;
    const isOtherComplete = machines.some((other) => other !== machine && !other.isIncomplete);
    if (!profile.isReckless || !isOtherComplete || !states.has('elected')) return false;
    this.world.reached('loss-beyond-tolerance');
    return true;
  }

  /**
   * Whether this is the last initial member that knows about members added later. If it lost its
   * disk, the initial members would bootstrap a new log. The manual has the operator prevent that
   * by configuring them with the later members.
   */
  #isLastWitness(machine: Machine): boolean {
    const { first, members } = this.#lists;
    const isFirst = ({ id }: Machine) => first.members.some((other) => other.id === id);
    const witnesses = this.world.machines.filter((other) => isFirst(other) && other.hasLog);
    return !members.every(isFirst) && witnesses.every((other) => other === machine);
  }

  heal(): void {
    for (const machine of this.world.machines) if (!machine.isUp) machine.start();
  }

  /** Runs accept-loss on a member if too many disks were lost to elect a master. */
  operate(): boolean {
    const { world } = this;
    const { master } = world;
    const isStuck = master === undefined || master.node.activeMaster?.hasLostVoterMajority === true;
    if (!world.checker.durability.isBroken || !isStuck) return false;
    const machine = master ?? world.pick(world.machines);
    world.log(`${machine.id}: the operator runs accept-loss`);
    machine.pendingAcceptLoss += 1;
    machine.now(() => {
      machine.node.acceptLoss(machine.clock, world.random, (end) => {
        machine.pendingAcceptLoss -= 1;
        // Another member campaigned at the same time; retry.
        if (typeof end === 'string') world.after(300, () => this.operate());
        else world.reached('loss-accepted-by-master');
      });
    });
    return true;
  }
}

export const ELECTED: ClusterKind = {
  name: 'elections',
  generateProfile: (random) => ({
    ...generateProfile(random),
    nodes: ([3, 3, 3, 5, 4, 2] as const)[Math.floor(random() * 6)] ?? 3,
    readers: random() < 0.4 ? 1 + Math.floor(random() * 2) : 0,
    membershipRate: random() < 0.5 ? 0.1 : 0,
    disk: 'always',
    hangRate: upTo(0.04, random),
    wrongListRate: upTo(0.01, random),
    driftRate: random() < 0.2 ? 0.05 : 0,
    handoverRate: upTo(0.08, random),
    scenarioRate: upTo(0.16, random),
    isReckless: random() < 0.15,
  }),
  createCluster: (world) => new ElectedCluster(world),
  // The first fifteen are situations in which clusters with elections have lost entries or stalled.
  states: [
    // An empty member responds to a candidate, and the response does not count as a vote.
    'incomplete-no-vote',
    // After losing its disk, a member follows a master older than the one it had promised.
    'promise-forgotten',
    // A master sees two incarnations of one member.
    'one-member-across-restart',
    // The entry of a deposed master is lost, and the retry with the same key is appended.
    'lost-key-appended',
    'restart-during-catch-up',
    'member-returns',
    'step-down-while-followed',
    'partitioned-from-master-only',
    'old-master-wakes',
    'master-disk-hangs',
    'masters-write-nothing',
    // A master takes over with uncommitted entries from an older epoch.
    'older-epoch-uncommitted',
    'handover-disrupted',
    'one-way-partition',
    'all-disks-but-one',
    // Other coverage goals.
    'became-complete',
    'cache-miss',
    'loss-beyond-tolerance',
    'candidate-truncates',
    'crash-in-handover',
    'disk-full',
    'duplicate',
    'bulk-append-retried',
    'elected-on-full-disks',
    'handover-done',
    'linearizable-master',
    'linearizable-secondary',
    'read-confirmed-by-ack',
    'log-cut',
    'loss-accepted-by-master',
    'master-gone',
    'master-not-reachable',
    'unreachable-master-steps-down',
    'member-added-to-list',
    'member-removed-from-list',
    'reader-joined',
    'members-mismatch',
    'no-majority',
    'dns-outage',
    'read-fenced',
    'stopped',
    'sync-failed',
    'tail-of-committed',
    'candidate-finds-master',
    'late-duplicate',
    'waits-for-handover',
    'wiped-during-bootstrap',
  ],
};
