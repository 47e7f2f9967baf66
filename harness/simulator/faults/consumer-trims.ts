/**
 * Trims that race with consumers, crashes and changes of the master. The consumers have no workers: a
 * holder never advances, another consumer only skips, and a third finishes everything because its
 * filter matches nothing.
 */

import {
  type ConsumerSettings,
  DEFAULT_SETTINGS,
} from '../../../src/lib/protocol/consumers/settings.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import { Choices, FIRST_WORKLOAD_SEED } from '../clients/workloads.ts';
import { findConsumer } from '../world/find-consumer.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { restart } from './nemesis.ts';
import { trimAll } from './retention.ts';

/** One seed in this many has these faults. */
const SEED_PERIOD = 21;
/** Seeds with this remainder trim, and have neither workers nor correlated faults. */
const SEED_REMAINDER = 13;
const POLL_MS = 100;
/** Long enough for the others to elect a master, in ms. */
const ISOLATED_MS = 6500;

const CONSUMERS = {
  holder: { ...DEFAULT_SETTINGS, holdRetention: true },
  skipper: DEFAULT_SETTINGS,
  finisher: { ...DEFAULT_SETTINGS, tags: [['unused']] },
} satisfies Record<string, ConsumerSettings>;
type Name = keyof typeof CONSUMERS;
const NAMES = Object.keys(CONSUMERS) as Name[];

/** The first `count` seeds that have these faults. */
export function consumerTrimSeeds(count: number): number[] {
  const first = Math.ceil(FIRST_WORKLOAD_SEED / SEED_PERIOD) * SEED_PERIOD + SEED_REMAINDER;
  return Array.from({ length: count }, (_, index) => first + index * SEED_PERIOD);
}

export function scheduleConsumerTrims(world: World, seed: number): void {
  if (seed < FIRST_WORKLOAD_SEED || seed % SEED_PERIOD !== SEED_REMAINDER) return;
  new ConsumerTrims(world, new Choices(seed + 11_000_027)).begin();
}

class ConsumerTrims {
  readonly #world: World;
  readonly #choices: Choices;
  #ids = 0;

  constructor(world: World, choices: Choices) {
    this.#world = world;
    this.#choices = choices;
  }

  begin(): void {
    const isElected = this.#world.cluster.getElectionConfig(this.#world.machines[0] as Machine);
    if (isElected && this.#choices.happens(0.5)) this.#trimAlone();
    else this.#step();
    this.#deleteAfterFaults();
  }

  /** Calls `run` at the first master that `isReady` accepts, unless the faults end first. */
  #atMaster(isReady: (master: Machine) => boolean, run: (master: Machine) => void): void {
    const { master, isHealed } = this.#world;
    if (isHealed) return;
    if (master === undefined || master.isPaused || !isReady(master))
      this.#world.after(POLL_MS, () => this.#atMaster(isReady, run));
    else run(master);
  }

  #step(): void {
    const choices = this.#choices;
    this.#atMaster(
      () => true,
      (master) => {
        const name = choices.pick(NAMES);
        if (choices.happens(name === 'holder' ? 0.6 : 0.1)) this.#delete(master, name);
        else this.#create(master, name);
        if (choices.happens(0.5)) this.#trimAndCrash(master);
        this.#world.after(choices.upTo(1200), () => this.#step());
      },
    );
  }

  /** All nodes crash, often before their background writes of the table. */
  #trimAndCrash(master: Machine): void {
    const world = this.#world;
    trimAll(world, master);
    if (world.profile.disk !== 'always' || !this.#choices.happens(0.4)) return;
    world.after(this.#choices.upTo(600), () => {
      for (const machine of world.running) restart(world, machine, false, this.#choices.upTo(1500));
    });
  }

  /** An isolated master trims its own log, and returns after its successor has got a holder. */
  #trimAlone(): void {
    const world = this.#world;
    this.#atMaster(
      ({ node }) => node.committed >= node.log.start + 1,
      (former) => {
        world.isolate(former, ISOLATED_MS);
        trimAll(world, former);
        const returnsAt = world.now + ISOLATED_MS + this.#choices.upTo(2500);
        const isSuccessor = (master: Machine) => master !== former;
        this.#atMaster(isSuccessor, (master) => {
          this.#create(master, 'holder');
          this.#atMaster(
            (next) => isSuccessor(next) && world.now >= returnsAt,
            (next) => this.#replace(next, former),
          );
        });
      },
    );
  }

  #replace(master: Machine, former: Machine): void {
    const world = this.#world;
    const choices = this.#choices;
    if (former.isUp && former.node.log.start > master.node.log.start)
      world.reached('held-messages-trimmed-elsewhere');
    if (choices.happens(0.5)) restart(world, master, false, choices.upTo(8000));
    else
      master.now(() => {
        master.node.handOver(choices.pick([former.id, null]), master.clock, () => {});
        master.tick();
      });
  }

  #create(machine: Machine, name: Name): void {
    this.#ids += 1;
    const id = `${name}${this.#ids}`;
    machine.now(() => {
      const { activeMaster: master } = machine.node;
      if (master?.writeRejection() !== null || getCoordinator(master).get(name) !== undefined)
        return;
      getCoordinator(master).put(name, CONSUMERS[name], id, machine.clock);
      this.#world.log(`${machine.id}: creates ${id}`);
      master.flush(machine.clock);
    });
  }

  #delete(machine: Machine, name: Name): void {
    machine.now(() => {
      const { activeMaster: master } = machine.node;
      const consumer = findConsumer(master, name);
      if (master?.writeRejection() !== null || consumer === undefined) return;
      getCoordinator(master).delete(consumer);
      this.#world.log(`${machine.id}: deletes ${consumer.state.id}`);
      master.flush(machine.clock);
    });
  }

  /** The holder would keep the logs from converging. */
  #deleteAfterFaults(): void {
    const { master, isHealed } = this.#world;
    if (isHealed && master !== undefined) this.#delete(master, 'holder');
    this.#world.after(1000, () => this.#deleteAfterFaults());
  }
}
