/**
 * Scenarios: fault sequences that are known to be dangerous. The nemesis starts them at random
 * times.
 */
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { hangDisk, pause, restart } from './nemesis.ts';

type Scenario = (
  world: World,
  master: Machine,
  others: readonly Machine[],
  untilMs: number,
) => void;

/**
 * A master resumes after a long pause, often with its clock behind, and may mistake late responses
 * for fresh ones.
 */
const oldMasterWakes: Scenario = (world, master, _others, untilMs) => {
  pause(world, master, 4000 + world.random() * 4000, untilMs, world.happens(0.7));
};

const diskHangs: Scenario = (world, master) => {
  world.addClient('majority');
  hangDisk(world, master, 4000 + world.random() * 4000);
};

/** The master can send to all nodes but receives nothing. */
const masterReceivesNothing: Scenario = (world, master, others) => {
  for (const other of others) world.block(other, master, 7000);
};

const partitionFromMaster: Scenario = (world, master, others) => {
  world.partition(master, world.pick(others), 7000);
  world.reached('partitioned-from-master-only');
};

const memberReturns: Scenario = (world, _master, others) => {
  const machine = world.pick(others);
  world.isolate(machine, 5000 + world.random() * 3000);
  world.reached('member-returns');
};

/** A series of masters, each of which crashes before it writes anything. */
const masterAfterMaster: Scenario = (world, master, others, untilMs) => {
  restart(world, master, false, 100);
  world.clock.after(300 + world.random() * 2500, () => {
    if (world.now < untilMs && world.master !== undefined) {
      masterAfterMaster(world, world.master, others, untilMs - 2000);
    }
  });
};

/** A member loses its disk, and crashes again while it catches up. */
const crashWhileCatchingUp: Scenario = (world, _master, others) => {
  const machine = world.pick(others);
  if (!machine.isUp || !world.cluster.mayLose(machine)) return;
  restart(world, machine, true, 10);
  world.clock.after(10 + world.random() * 400, () => {
    restart(world, machine, world.happens(0.3), 20);
  });
};

/** All disks but one are lost in turn, each as soon as the previous one is replaced. */
const wipeOneByOne: Scenario = (world, _master, _others, untilMs) => {
  const machine = world.machines.find((other) => other.isUp && other.generation === 0);
  if (machine === undefined || world.now > untilMs) return;
  if (world.machines.filter(({ generation }) => generation === 0).length === 1) return;
  if (world.cluster.mayLose(machine)) restart(world, machine, true, 50);
  world.clock.after(500, () => wipeOneByOne(world, machine, [], untilMs));
};

/**
 * Members whose clocks jump ahead elect a new master while the old one is still writing. One of
 * them loses its disk, and with it its promise, and the others crash. It then restarts and follows
 * the old master again.
 */
const promiseForgotten: Scenario = (world, master, others) => {
  const { epoch } = master.node;
  for (const other of others) {
    world.partition(master, other, 900);
    other.setClock(4600);
  }
  const waitForPromise = (times: number) => {
    const member = others.find((other) => {
      return other.isUp && other.node.epoch > epoch && world.cluster.mayLose(other);
    });
    if (member === undefined) {
      if (times > 0) world.clock.after(10, () => waitForPromise(times - 1));
      return;
    }
    restart(world, member, true, 10);
    for (const other of others) restart(world, other, false, 2500);
  };
  waitForPromise(80);
};

/** The master is isolated with unreplicated entries, and its clients retry at the next master. */
const lostTail: Scenario = (world, master) => {
  world.isolate(master, 5000 + world.random() * 2000);
  for (let i = 0; i < 3; i += 1) world.addClient('majority');
};

export const SCENARIOS: readonly Scenario[] = [
  oldMasterWakes,
  diskHangs,
  masterReceivesNothing,
  partitionFromMaster,
  memberReturns,
  masterAfterMaster,
  crashWhileCatchingUp,
  wipeOneByOne,
  promiseForgotten,
  lostTail,
];
