/** The nemesis: injects random faults into machines, clocks, disks and the network. */

import { readLinearizably } from '../clients/reads.ts';
import { MEMBERS_DIGEST } from '../world/config.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Rate } from './fault-profile.ts';
import { forge } from './forged-frames.ts';

type Fault = (world: World, machine: Machine, untilMs: number) => void;

/** Faults for any machine. `MASTER_FAULTS` apply to masters in addition. */
const FAULTS: readonly (readonly [rate: Rate, fault: Fault])[] = [
  ['crashRate', (world, machine) => restart(world, machine, false)],
  ['wipeRate', (world, machine) => restart(world, machine, true)],
  ['wrongListRate', misconfigure],
  ['pauseRate', (world, machine, untilMs) => pause(world, machine, world.random() * 6000, untilMs)],
  ['jumpRate', (world, machine) => machine.setClock(world.random() * 5000)],
  ['driftRate', drift],
  ['hangRate', (world, machine) => hangDisk(world, machine, world.random() * 7000)],
  ['fullRate', fillDisk],
  ['isolateRate', (world, machine) => world.isolate(machine, world.random() * 8000)],
  ['partitionRate', (world, machine) => partition(world, machine, otherThan(world, machine))],
  ['forgeryRate', forge],
];
const MASTER_FAULTS: readonly (readonly [rate: Rate, fault: Fault])[] = [
  ['masterCrashRate', (world, machine) => restart(world, machine, false)],
  ['grayRate', (world, machine) => world.gray(machine, otherThan(world, machine), 8000)],
  ['misrouteRate', misroute],
  ['handoverRate', handOver],
  ['membershipRate', changeMembers],
  ['scenarioRate', (world, machine, untilMs) => world.cluster.runScenario(machine, untilMs)],
];

/** One step of the nemesis. It is called repeatedly until `untilMs`, when all faults end. */
export function injectFaults(world: World, untilMs: number): void {
  const { profile, cluster } = world;
  cluster.onNemesisStep();
  for (const machine of world.running) {
    const isMaster = machine.node.role === 'master';
    for (const [rate, fault] of isMaster ? [...FAULTS, ...MASTER_FAULTS] : FAULTS) {
      if (machine.isUp && world.happens(profile[rate])) fault(world, machine, untilMs);
    }
  }
}

function otherThan(world: World, machine: Machine): Machine {
  return world.pick(world.machines.filter((other) => other !== machine));
}

/**
 * Crashes a machine and restarts it soon after. Does nothing if that could lose data that the
 * cluster may not lose.
 */
export function restart(world: World, machine: Machine, isWiped: boolean, afterMs?: number): void {
  const { cluster, checker, profile } = world;
  // A restart that was scheduled during the faults does not happen after they end.
  if (!machine.isUp || world.isHealed) return;
  if ((isWiped || profile.disk !== 'always') && !cluster.mayLose(machine)) return;
  const { node } = machine;
  const { length } = node.secondary;
  const maxCommitted = Math.max(
    0,
    ...checker.durability.guaranteedLogs.map((logId) =>
      checker.durability.maxCommittedLength(logId),
    ),
  );
  if (machine.isIncomplete && length > 0 && length < maxCommitted)
    world.reached('restart-during-catch-up');
  if (node.isHandingOver) world.reached('crash-in-handover');
  machine.crash(isWiped);
  if (world.machines.filter(({ generation }) => generation > 0).length >= profile.nodes - 1) {
    world.reached('all-disks-but-one');
  }
  const delays = [1, 50 + world.random() * 300, world.random() * 6000];
  world.after(afterMs ?? world.pick(delays), () => {
    if (!machine.isUp && cluster.mayStart(machine)) machine.start();
  });
}

/** Pauses a machine for `ms`; sometimes its clock stops too. */
export function pause(
  world: World,
  machine: Machine,
  ms: number,
  untilMs: number,
  isSuspended = world.happens(0.3),
): void {
  if (machine.isPaused) return;
  const wasMaster = machine.node.role === 'master';
  const { incarnation } = machine;
  const forMs = Math.min(ms, untilMs - world.now);
  const how = isSuspended ? ', with its clock stopped' : '';
  world.log(`${machine.id}: paused for ${forMs.toFixed(0)} ms${how}`);
  world.reached('pause');
  machine.pause(forMs, isSuspended);
  world.after(forMs, () => {
    const isSame = machine.isUp && machine.incarnation === incarnation;
    const newer = world.running.find(
      (other) => other.node.role === 'master' && other.node.epoch > machine.node.epoch,
    );
    if (!isSame || !wasMaster || newer === undefined) return;
    world.reached('old-master-wakes');
    // Read from it now, while it may still consider itself the master.
    readLinearizably(world, machine);
  });
}

/** Changes the clock rate of a machine that is not paused. */
function drift(world: World, machine: Machine): void {
  if (!machine.isPaused) machine.setClock(0, 0.5 + world.random());
}

export function hangDisk(world: World, machine: Machine, ms: number): void {
  machine.hungUntil = world.now + ms;
  world.log(`${machine.id}: its disk hangs for ${ms.toFixed(0)} ms`);
}

function fillDisk(world: World, { id, disk }: Machine): void {
  disk.isFull = true;
  disk.wasFull = true;
  world.log(`${id}: its disk is full`);
  world.reached('disk-full');
  world.after(world.random() * 4000, () => {
    disk.isFull = false;
  });
}

/** Restarts the machine with a wrong member list, so that all others reject it. */
function misconfigure(world: World, machine: Machine): void {
  if (machine.digest !== MEMBERS_DIGEST) return;
  machine.crash(false);
  machine.digest = `the list of ${machine.id}`;
  machine.start();
  world.after(2000 + world.random() * 4000, () => machine.correctList());
}

/** Blocks the link between two machines, in one direction or both. */
function partition(world: World, a: Machine, b: Machine): void {
  const ms = world.random() * 8000;
  const directions = Math.floor(world.random() * 3);
  if (directions !== 0) world.block(a, b, ms);
  if (directions !== 1) world.block(b, a, ms);
  world.reached(directions === 2 ? 'partition' : 'one-way-partition');
}

/** Routes the address of one peer to another peer. */
function misroute(world: World, machine: Machine): void {
  const peers = world.cluster.peersOf(machine);
  const named = world.pick(peers);
  const other = world.pick(peers);
  if (named !== other) world.misroute(machine, named, other, world.random() * 6000);
}

/**
 * Requests a leadership transfer, to a given member or to any. Half of the transfers are disrupted
 * by a fault.
 */
export function handOver(world: World, machine: Machine): void {
  const others = world.machines.filter((other) => other !== machine);
  const to = world.happens(0.5) ? world.pick(others).id : null;
  const stops = world.happens(0.3);
  machine.now(() => {
    machine.node.handOver(to, machine.clock, () => {
      if (stops && machine.isUp) stop(world, machine);
    });
    machine.tick();
  });
  if (!world.happens(0.5)) return;
  world.after(world.random() * world.pick([20, 200, 1000]), () => {
    if (world.isHealed) return;
    const broken = world.happens(0.5) ? machine : world.pick(others);
    const how = Math.floor(world.random() * 4);
    if (how === 0) restart(world, broken, false);
    else if (how === 1 && broken.isUp) pause(world, broken, 4000, world.now + 4000);
    else if (how === 2) world.isolate(broken, world.random() * 5000);
    else partition(world, machine, world.pick(others));
  });
}

/**
 * Requests that a machine become a member or a read replica, and cancels the request after a while.
 */
function changeMembers(world: World, master: Machine): void {
  const machine = otherThan(world, master);
  const isMember = !world.cluster.members.includes(machine);
  master.now(() => {
    const { activeMaster } = master.node;
    const request = { id: machine.id, isMember, onEnd: () => {} };
    const rejection = activeMaster?.changeMembers(request, master.clock);
    world.log(
      `${master.id}: asked to make ${machine.id} a ${isMember ? 'member' : 'read replica'}`,
    );
    if (rejection) world.reached(rejection.problem);
    else master.later(world.random() * 3000, () => activeMaster?.cancelChange(request));
    master.tick();
  });
}

/** Shuts the node down gracefully, as on SIGTERM, and restarts it after the grace period. */
function stop(world: World, machine: Machine): void {
  const { incarnation } = machine;
  machine.node.stop(machine.clock, 1000);
  world.reached('stopped');
  world.after(1500, () => {
    if (!machine.isUp || machine.incarnation !== incarnation) return;
    machine.crash(false);
    machine.start();
  });
}
