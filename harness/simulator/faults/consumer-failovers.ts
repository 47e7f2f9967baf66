/**
 * Frequent changes of the master while workers run. These simulations have no random faults, because most
 * of those excuse a repeated delivery, or leave no time for a delivery at all.
 */
import { FIRST_WORKLOAD_SEED } from '../clients/workloads.ts';
import type { World } from '../world/world.ts';
import { FAULT_FREE, type FaultProfile } from './fault-profile.ts';
import { restart } from './nemesis.ts';

/** One seed in this many has these faults. */
const SEED_PERIOD = 21;
/** Seeds with this remainder have workers. */
const SEED_REMAINDER = 12;
/** With `deletion`, an operator deletes the first consumer, and the workers start after the faults. */
const KINDS = ['handovers', 'crashes', 'lost-majority', 'deletion'] as const;

const PROFILE = {
  ...FAULT_FREE,
  nodes: 3,
  disk: 'always',
  latencyMs: 60,
  isReckless: true,
} as const;

/** The first `count` seeds that have these faults. */
export function consumerFailoverSeeds(count: number): number[] {
  const first = Math.ceil(FIRST_WORKLOAD_SEED / SEED_PERIOD) * SEED_PERIOD + SEED_REMAINDER;
  return Array.from({ length: count }, (_, index) => first + index * SEED_PERIOD);
}

export function findFailoverKind(seed: number): (typeof KINDS)[number] | undefined {
  if (seed < FIRST_WORKLOAD_SEED || seed % SEED_PERIOD !== SEED_REMAINDER) return undefined;
  return KINDS[Math.floor(seed / SEED_PERIOD) % KINDS.length];
}

export function findFailoverProfile(seed: number): Partial<FaultProfile> {
  return findFailoverKind(seed) === undefined ? {} : PROFILE;
}

export function scheduleConsumerFailovers(world: World, seed: number): void {
  const kind = findFailoverKind(seed);
  if (kind === undefined) return;
  const isElected = world.machines.some((machine) => world.cluster.getElectionConfig(machine));
  if (kind === 'crashes' || !isElected) repeat(world, 4000, crashAll);
  else if (kind === 'lost-majority') world.after(6000, () => loseMajority(world));
  else repeat(world, 1500, handOver);
}

/** Injects a fault at random intervals, until the faults end. */
export function repeat(world: World, intervalMsMax: number, fault: (world: World) => void): void {
  world.after(world.random() * intervalMsMax, () => {
    if (world.isHealed) return;
    fault(world);
    repeat(world, intervalMsMax, fault);
  });
}

export function handOver(world: World): void {
  const { master } = world;
  if (master === undefined) return;
  const to = world.pick(world.machines.filter((other) => other !== master));
  master.now(() => {
    master.node.handOver(to.id, master.clock, () => {});
    master.tick();
  });
}

/** The nodes return while the workers still have their deliveries. */
export function crashAll(world: World): void {
  if (world.master === undefined) return;
  for (const machine of world.running) restart(world, machine, false, world.random() * 100);
}

/** Only a member that lags keeps its disk, so the operator must accept the loss of delivered messages. */
function loseMajority(world: World): void {
  const survivor = world.pick(world.machines.filter((machine) => machine !== world.master));
  world.isolate(survivor, 5000);
  world.after(4000, () => {
    for (const machine of world.running) if (machine !== survivor) restart(world, machine, true);
  });
}
