/**
 * The final phase of a simulation: a rolling restart, with or without disks, that moves on as soon
 * as `/readyz` reports ready and checks nothing else. All acknowledged entries must survive it.
 */

import { must } from '../checks/invariant-ids.ts';
import { textAt } from '../checks/log-checks.ts';
import { majorityOf } from '../checks/oracle.ts';
import type { AppendClient } from '../clients/append-client.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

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
  return node.role === 'master'
    ? node.writeRejection(clock) === null
    : node.notReadyReason === null;
}

/**
 * Also true if the entry was committed and trimmed before all nodes stored it, which ends the wait
 * too.
 */
function isDone({ isOver }: AppendClient): boolean {
  return isOver;
}

export function rollingRestart(world: World): void {
  const { cluster, machines } = world;
  if (!cluster.guaranteesDurability) return;
  const clients = [world.addClient('all')];
  until(world, () => clients.every(isDone), 'an append at w=all is acknowledged');
  const waitsForAll = world.happens(0.5);
  // A member that was removed while it was down may not know that, so it is not waited for.
  const isInCluster = (other: Machine) =>
    cluster.members.includes(other) || other.node.masterAt(other.clock) !== null;
  const all = machines.filter((other) => other.isUp && isInCluster(other));
  const left = [...all];
  while (left.length > 0) {
    const [machine] = left.splice(Math.floor(world.random() * left.length), 1) as [Machine];
    restart(world, machine);
    const awaited = waitsForAll ? all : [machine];
    until(world, () => awaited.every(isReady), `${machine.id} is ready`);
    // These appends are not awaited here, because the operator waits only for readiness.
    clients.push(world.addClient(world.happens(0.5) ? 'all' : 'majority'));
  }
  until(world, () => clients.every(isDone), 'all appends are acknowledged');
  const { node, id } = world.master as Machine;
  for (const { texts, seq } of clients) {
    const isPresent =
      seq < node.log.start || (seq <= node.length && textAt(node.log, seq) === texts[0]);
    must(
      'rolling-restart-lossless',
      isPresent,
      `${id} lost the acknowledged ${texts[0]} at seq ${seq}`,
    );
  }
  for (const other of world.running) other.now(() => other.node.secondary.setFaults(world.faults));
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

function until(world: World, condition: () => boolean, label: string): void {
  const deadline = world.now + READY_MS_MAX;
  while (!condition()) {
    must(
      'available-after-faults',
      world.now < deadline,
      `timed out after ${READY_MS_MAX} ms waiting until ${label}`,
    );
    const { events } = world.clock;
    // Only an event can change the condition.
    do world.clock.runUntil(world.now + 1);
    while (world.clock.events === events && world.now < deadline);
  }
}
