/** A cluster whose members elect their master. */

import type { Master } from '../../src/lib/core/master.ts';
import { names } from '../../src/lib/core/member-list.ts';
import type { NodeConfig } from '../../src/lib/core/node-ports.ts';
import { breakBirth } from './births.ts';
import { Cluster, type Kind } from './cluster.ts';
import { addressOf, electionConfig, TIMES } from './config.ts';
import { NO_NAME } from './failures.ts';
import type { Judge, Rules } from './judge.ts';
import { diskOf, Lists } from './lists.ts';
import type { Machine } from './machine.ts';
import { PARTS } from './parts.ts';
import { Stickiness } from './stickiness.ts';
import { Terms } from './terms.ts';
import { drawWeather, upTo } from './weather.ts';

class ElectedCluster extends Cluster {
  readonly #lists = new Lists(this.world);
  #terms!: Terms;
  /** By machine: since when it has been unable to reach its master. */
  readonly #failsSince = new Map<Machine, number>();

  /** The initial members, followed by the machines that join as read replicas. */
  get names(): readonly string[] {
    const { nodes, readers } = this.world.weather;
    return ['a', 'b', 'c', 'd', 'e', 'f', 'g'].slice(0, nodes + readers);
  }

  get members(): readonly Machine[] {
    return this.#lists.members;
  }

  get doors(): readonly Machine[] {
    return this.world.running;
  }

  peersOf(machine: Machine): readonly Machine[] {
    return this.world.machines.filter((one) => one !== machine);
  }

  electionOf({ id, digest }: Machine): NodeConfig['election'] {
    const first = this.#lists.first.members.map((one) => one.id);
    return electionConfig(first.includes(id) ? first : [], digest);
  }

  override countsOnDisk(machine: Machine): boolean {
    return names(machine.disk.list ?? this.#lists.first, machine.id, diskOf(machine));
  }

  rulesWith(judge: Judge): readonly Rules[] {
    this.#terms = new Terms(this.world, judge.commitments, (machine) => this.#meets(machine));
    return [this.#terms, new Stickiness(this.world)];
  }

  override isVoter(master: Master, bootId: string): boolean {
    return this.#terms.isVoter(master, bootId);
  }

  begin(seed: number): void {
    for (const machine of this.world.machines) machine.start();
    breakBirth(this.world, seed);
    this.#joinAll();
    this.#callMasters();
  }

  /** Each node checks that it can reach its master, like the master probe of a real process. */
  #callMasters(): void {
    const { world } = this;
    for (const machine of world.running) {
      const heard = machine.isPaused ? null : machine.node.heardMaster(machine.clock);
      const master = world.machines.find(({ id }) => id === heard?.id);
      if (heard === null || master === undefined) continue;
      const isFound = world.finds(machine, master);
      if (isFound) this.#failsSince.delete(machine);
      else if (!this.#failsSince.has(machine)) this.#failsSince.set(machine, world.now);
      const failsMs = world.now - (this.#failsSince.get(machine) ?? world.now);
      if (!isFound && failsMs < TIMES.electionTimeoutMs) continue;
      const problem = isFound ? null : NO_NAME.reason;
      const called = { ...addressOf(heard.id), bootId: heard.bootId, problem };
      machine.now(() => machine.node.called(called));
    }
    world.after(500, () => this.#callMasters());
  }

  /**
   * A node without recent master contact sends a join request to all others until a master
   * replicates to it. This applies to read replicas, and to nodes that restart with an empty disk
   * and may have been removed.
   */
  #joinAll(): void {
    const { world } = this;
    const isLost = ({ node, clock }: Machine) =>
      !node.hasHeardWithin(TIMES.electionTimeoutMs, clock);
    const isWanted = ({ node }: Machine) => node.role === 'reader' || node.logId === null;
    for (const machine of world.running) {
      if (machine.isPaused || !isWanted(machine) || !isLost(machine)) continue;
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

  #meets(machine: Machine): void {
    if (this.#lists.meets(machine)) this.world.judge.commitments.update();
  }

  playPart(master: Machine, untilMs: number): void {
    const { world } = this;
    world.pick(PARTS)(world, master, this.peersOf(master), untilMs);
  }

  /** Only a member that lost its disk can lack entries that it acknowledged. */
  isWhole(_logId: string, also?: Machine): boolean {
    return this.#lists.isWhole(also);
  }

  mayLose(machine: Machine): boolean {
    const { weather, states, machines } = this.world;
    if (this.#isLastWitness(machine)) return false;
    if (this.isWhole('', machine)) return true;
    const isOtherWhole = machines.some((one) => one !== machine && !one.isIncomplete);
    if (!weather.isReckless || !isOtherWhole || !states.has('elected')) return false;
    this.world.reached('beyond-the-promise');
    return true;
  }

  /**
   * Whether this is the last initial member that knows about members added later. If it lost its
   * disk, the initial members would bootstrap a new log. The manual has the operator prevent that
   * by configuring them with the later members.
   */
  #isLastWitness(machine: Machine): boolean {
    const { first, members } = this.#lists;
    const isFirst = ({ id }: Machine) => first.members.some((one) => one.id === id);
    const witnesses = this.world.machines.filter((one) => isFirst(one) && one.hasLog);
    return !members.every(isFirst) && witnesses.every((one) => one === machine);
  }

  heal(): void {
    for (const machine of this.world.machines) if (!machine.isUp) machine.start();
  }

  /** Runs accept-loss on a member if too many disks were lost to elect a master. */
  operate(): boolean {
    const { world } = this;
    const { master } = world;
    const isHelpless = master === undefined || master.node.activeMaster?.isStuck === true;
    if (!world.judge.commitments.isBroken || !isHelpless) return false;
    const machine = master ?? world.pick(world.machines);
    world.say(`${machine.id}: the operator runs accept-loss`);
    machine.lossesAccepted += 1;
    machine.now(() => {
      machine.node.acceptLoss(machine.clock, world.random, (end) => {
        machine.lossesAccepted -= 1;
        // Another member campaigned at the same time; retry.
        if (typeof end === 'string') world.after(300, () => this.operate());
        else world.reached('loss-accepted-by-master');
      });
    });
    return true;
  }
}

export const ELECTED: Kind = {
  name: 'elections',
  drawWeather: (random) => ({
    ...drawWeather(random),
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
  clusterIn: (world) => new ElectedCluster(world),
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
    'half-refilled-restarts',
    'member-returns',
    'no-quorum-but-heard',
    'cut-from-master-alone',
    'old-master-wakes',
    'master-disk-hangs',
    'masters-write-nothing',
    // A master takes over with uncommitted entries from an older epoch.
    'older-epoch-uncommitted',
    'handover-broke',
    'asymmetric-cut',
    'all-disks-but-one',
    // Other coverage goals.
    'became-complete',
    'beyond-the-promise',
    'candidate-cut',
    'crash-in-handover',
    'disk-full',
    'duplicate',
    'group-repeated',
    'elected-on-full-disks',
    'handover-done',
    'linearizable-master',
    'linearizable-secondary',
    'log-cut',
    'loss-accepted-by-master',
    'master-gone',
    'master-not-reachable',
    'left-by-an-unreachable-master',
    'members-more',
    'members-less',
    'reader-joined',
    'members-mismatch',
    'no-majority',
    'no-name-server',
    'read-fenced',
    'stopped',
    'sync-failed',
    'tail-of-committed',
    'there-is-a-master',
    'twice',
    'waits-for-handover',
    'wiped-at-birth',
  ],
};
