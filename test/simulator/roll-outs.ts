/**
 * The final phase of a simulation: a rolling restart, with or without disks, that moves on as soon
 * as `/readyz` reports ready and checks nothing else. All acknowledged entries must survive it.
 */
import { must } from './invariant-ids.ts';
import { textAt } from './logs.ts';
import type { Machine } from './machine.ts';
import { majorityOf } from './oracle.ts';
import type { World } from './world.ts';
import type { Writer } from './writer.ts';

/**
 * The time limit for becoming ready, which may require an election, the whole log and a voter slot.
 */
const READY_MS_MAX = 40_000;
/**
 * The longest frame delay on a restarted machine. It makes the others ready long before this one
 * has caught up.
 */
const DELAY_MS_MAX = 400;

/** Whether `GET /readyz` is 200. */
function isReady({ isUp, node, clock }: Machine): boolean {
  if (!isUp) return false;
  return node.role === 'master' ? node.writeRefusal(clock) === null : node.lack === null;
}

/**
 * Also true if the entry was committed and trimmed before all nodes stored it, which ends the wait
 * too.
 */
function isAnswered({ isOver }: Writer): boolean {
  return isOver;
}

export function restartAll(world: World): void {
  const { cluster, machines } = world;
  if (!cluster.promises) return;
  const writers = [world.addWriter('all')];
  until(world, () => writers.every(isAnswered), 'an append at w=all is acknowledged');
  const waitsForAll = world.happens(0.5);
  // A member that was removed while it was down may not know that, so it is not waited for.
  const isPart = (one: Machine) =>
    cluster.members.includes(one) || one.node.masterAt(one.clock) !== null;
  const all = machines.filter((one) => one.isUp && isPart(one));
  const left = [...all];
  while (left.length > 0) {
    const [machine] = left.splice(Math.floor(world.random() * left.length), 1) as [Machine];
    restart(world, machine);
    const awaited = waitsForAll ? all : [machine];
    until(world, () => awaited.every(isReady), `${machine.id} is ready`);
    // These appends are not awaited here, because the operator waits only for readiness.
    writers.push(world.addWriter(world.happens(0.5) ? 'all' : 'majority'));
  }
  until(world, () => writers.every(isAnswered), 'all appends are acknowledged');
  const { node, id } = world.master as Machine;
  for (const { texts, seq } of writers) {
    const isThere =
      seq < node.log.start || (seq <= node.length && textAt(node.log, seq) === texts[0]);
    must('ready-has-the-log', isThere, `${id} lost the acknowledged ${texts[0]} at seq ${seq}`);
  }
  for (const one of world.running) one.now(() => one.node.secondary.setFaults(world.faults));
}

/** Restarts the machine, usually with an empty disk if the cluster can tolerate that. */
function restart(world: World, machine: Machine): void {
  const nodes = world.cluster.members.length;
  const isElected = machine.node.members !== null;
  // With two members, only the master can replace a disk, so it must keep its own.
  const mayLose = !isElected || majorityOf(nodes) < nodes || machine.node.role !== 'master';
  machine.crash(mayLose && world.happens(0.7));
  world.clock.runUntil(world.now + 1 + world.random() * 300);
  machine.start();
  const delayMs = world.random() * DELAY_MS_MAX;
  machine.now(() => machine.node.secondary.setFaults({ delayMs }));
}

function until(world: World, isSo: () => boolean, what: string): void {
  const deadline = world.now + READY_MS_MAX;
  while (!isSo()) {
    must(
      'works-again',
      world.now < deadline,
      `timed out after ${READY_MS_MAX} ms waiting until ${what}`,
    );
    world.clock.runUntil(world.now + 1);
  }
}
