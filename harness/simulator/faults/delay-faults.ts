/**
 * The faults of the simulations with delays, pauses and resets: wall clocks that jump, trims, and failovers
 * just before and after a change. Two in three have no random faults, because most of those excuse a lost nack
 * or snooze.
 */
import { Choices, hasDelays } from '../clients/workloads.ts';
import type { ClusterKind } from '../world/cluster.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { crashAll, handOver, repeat } from './consumer-failovers.ts';
import { FAULT_FREE, type FaultProfile } from './fault-profile.ts';
import { restart } from './nemesis.ts';
import { trimAll } from './retention.ts';

const KINDS = ['random', 'failovers', 'members'] as const;
const WALL_JUMP_MS_MAX = 4000;
/** Long enough for the others to elect a master, in ms. */
const ISOLATED_MS = 5000;

const CALM = { ...FAULT_FREE, nodes: 3, disk: 'always', latencyMs: 40 } as const;

function findKind(seed: number): (typeof KINDS)[number] | undefined {
  return hasDelays(seed) ? KINDS[Math.floor(seed / 21) % KINDS.length] : undefined;
}

export function findDelayProfile({ name }: ClusterKind, seed: number): Partial<FaultProfile> {
  const kind = findKind(seed);
  if (kind === undefined || kind === 'random') return {};
  if (kind === 'failovers') return CALM;
  const changes = name === 'elections' ? { readers: 2, membershipRate: 0.4 } : {};
  return { ...CALM, ...changes, wipeRate: 0.03 };
}

export function scheduleDelayFaults(world: World, seed: number): void {
  const kind = findKind(seed);
  if (kind === undefined) return;
  const choices = new Choices(seed + 12_000_017);
  if (choices.happens(0.5)) repeat(world, 3000, () => jumpWallClock(world, choices));
  if (choices.happens(0.3)) repeat(world, 8000, () => world.master && trimAll(world, world.master));
  if (kind === 'random') return;
  const isElected = world.machines.some((machine) => world.cluster.getElectionConfig(machine));
  if (isElected && choices.happens(0.7)) repeat(world, 4000, handOver);
  else repeat(world, 8000, crashAll);
}

function jumpWallClock(world: World, choices: Choices): void {
  const machine = (choices.happens(0.6) ? world.master : null) ?? choices.pick(world.machines);
  const ms = choices.upTo(2 * WALL_JUMP_MS_MAX) - WALL_JUMP_MS_MAX;
  machine.wallOffsetMs += ms;
  world.log(`${machine.id}: its wall clock jumps by ${ms} ms`);
  world.reached('wall-clock-jump');
}

/**
 * Call before a master receives a change, which then sometimes reaches only some of the other nodes, or none.
 * Call the result when the change has succeeded. Nodes may then crash.
 */
export function disruptChange(world: World, choices: Choices, master: Machine): () => void {
  if (world.isHealed || !choices.happens(0.15)) return () => {};
  const other = choices.pick(world.cluster.peersOf(master));
  if (choices.happens(0.25)) world.isolate(master, ISOLATED_MS);
  else world.partition(master, other, choices.upTo(ISOLATED_MS));
  const crash = () => restart(world, master, false, choices.upTo(ISOLATED_MS));
  const wipe = () => loseCopies(world, choices, master, other);
  const crashWithOthers = () => {
    for (const machine of world.running)
      restart(world, machine, false, machine === master ? ISOLATED_MS : 10);
  };
  const fault = choices.pick([
    () => {},
    crash,
    crashWithOthers,
    world.profile.wipeRate > 0 ? wipe : crash,
  ]);
  // A change may be confirmed after the faults have ended.
  return () => world.after(0, () => world.isHealed || fault());
}

/**
 * The secondaries that have a change lose their disks, and the master fails as soon as they count again. They
 * must have received the change again by then, because `lagging` gets only heartbeats.
 */
function loseCopies(world: World, choices: Choices, master: Machine, lagging: Machine): void {
  const others = world.cluster.members.filter((one) => one !== master && one !== lagging);
  world.block(master, lagging, 0);
  world.block(lagging, master, 0);
  world.gray(master, lagging, 2 * ISOLATED_MS);
  for (const other of others) restart(world, other, true, 10);
  const failWhenComplete = () => {
    if (world.isHealed || world.master !== master) return;
    if (others.some((other) => other.isIncomplete)) world.after(5, failWhenComplete);
    else restart(world, master, master.node.members === null, choices.upTo(ISOLATED_MS));
  };
  failWhenComplete();
}
