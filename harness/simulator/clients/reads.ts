/** A linearizable read at any member, modelled on `GET /messages?readConcern=linearizable`. */
import type { Operation } from '../checks/linearizer.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

const WAIT_MS = 3000;
/** How often a member checks whether its commit index has reached the read index, in ms. */
const POLL_MS = 20;

/** Starts a read at this machine. It may never complete. */
export function readLinearizably(world: World, machine: Machine): void {
  const operation = world.linearizer.begin();
  machine.now(() => {
    const deadline = machine.clock + WAIT_MS;
    const onLength = (length: number) => awaitLength(world, machine, operation, length, deadline);
    if (machine.node.role === 'master') confirm(world, machine, deadline, onLength);
    else requestReadIndex(world, machine, onLength);
  });
}

/** Requests the read index from the master that this member knows. */
function requestReadIndex(
  world: World,
  machine: Machine,
  onLength: (length: number) => void,
): void {
  const known = machine.node.masterAt(machine.clock);
  const master = world.machines.find(({ id }) => id === known?.id);
  const at = master && world.arrival(machine, master);
  if (master === undefined || at === undefined || at === null) return;
  world.clock.runAt(at, () => {
    if (!master.isUp) return;
    master.now(() => {
      confirm(world, master, master.clock + WAIT_MS, (length) => {
        const back = world.arrival(master, machine);
        if (back !== null) machine.runAt(back, () => onLength(length));
      });
    });
  });
}

/** Confirms the master's leadership, then reports its log length from when the read arrived. */
function confirm(
  world: World,
  machine: Machine,
  deadline: number,
  onLength: (length: number) => void,
): void {
  const { node, clock } = machine;
  const { master, length } = node;
  if (master === null || node.role !== 'master') return;
  const { calls } = world;
  master.confirmRead(deadline, clock, (end) => {
    world.reached(`read-${end}`);
    if (end !== 'confirmed') return;
    world.checker.emit('readConfirmed', machine, master, calls);
    onLength(length);
  });
  machine.later(0, () => {});
}

/** Completes the read once the member's commit index has reached `length`. */
function awaitLength(
  world: World,
  machine: Machine,
  operation: Operation,
  length: number,
  deadline: number,
): void {
  const { committed } = machine.node;
  if (committed >= length) {
    world.reached(`linearizable-${machine.node.role}`);
    const { logId } = machine.node;
    if (logId === null || !world.checker.durability.holds(logId)) return;
    world.linearizer.read(operation, logId, committed, machine.id);
  } else if (machine.clock < deadline) {
    machine.later(POLL_MS, () => awaitLength(world, machine, operation, length, deadline));
  }
}
