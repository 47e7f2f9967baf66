/**
 * Frames that no master of this cluster sent in this form: manual frames, or frames sent to the
 * wrong machine.
 */

import { BUFFERED_MESSAGES_MAX } from '../../../src/lib/server/core/log/hold-back.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import { must, mustEqual } from '../checks/invariant-ids.ts';
import { buildFrame } from '../world/frames.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

type Forgery = (world: World, machine: Machine) => void;

/** A frame too far ahead to be buffered. */
const strayFrame: Forgery = (_world, machine) => {
  const { logId, epoch, length } = machine.node;
  if (logId === null) return;
  const from = length + BUFFERED_MESSAGES_MAX + 1000;
  // A manual frame, which has no writer.
  const frame = { logId, epoch, writer: '', from, messages: packMessages(['stray']), keys: [] };
  machine.receive({ ...frame, epochs: null }, ({ kind }) => {
    must('bounded', kind === 'rejected', `${machine.id}: accepted a frame beyond the buffer limit`);
  });
};

/** A different message for an existing seq. */
const conflictingEntry: Forgery = (_world, machine) => {
  const { logId, epoch, secondary, log } = machine.node;
  if (logId === null || log.length < log.start) return;
  const frame = { logId, epoch, writer: secondary.writer, from: log.length, keys: [] };
  const messages = packMessages(['something else']);
  machine.receive({ ...frame, messages, epochs: null }, ({ kind }) => {
    const message = `${machine.id}: accepted a conflicting message for an existing seq`;
    mustEqual('total-order', kind, 'rejected', message);
  });
};

/**
 * The current master omits a part of its epoch list, wrongly assuming that the secondary has it.
 * The secondary then cannot determine where the logs diverge.
 */
const skipEpochs: Forgery = (world, machine) => {
  const { leadership, log } = findMaster(world, machine) ?? {};
  const { length } = machine.node.log;
  const offset = firstLacking(world, machine);
  if (!leadership || log === undefined || offset < 1) return;
  const frame = { ...leadership, from: length + 1, messages: packMessages([]), keys: [] };
  // The offset must not accidentally continue a part that the master has just sent.
  const part = { offset: offset + 1_000_000, hasMore: false };
  machine.receive({ ...frame, epochs: log.epochs.slice(offset), part }, ({ kind }) => {
    const message = `${machine.id}: accepted an epoch list with a missing prefix`;
    mustEqual('total-order', kind, 'rejected', message);
  });
  world.reached('epochs-skipped');
};

/** While a master recovers, sends a newer prepare from a candidate that is never seen again. */
const outbid: Forgery = (world, machine) => {
  const { logId, epoch } = machine.node;
  if (logId === null || !isRecovering(world)) return;
  const prepare = { logId, epoch: epoch + 1, writer: 'somebody' };
  machine.heartbeat({ prepare, bootId: null, completeFrom: null, committed: 0 });
  world.reached('outbid');
};

/** Delivers two frames of the current master in the wrong order. */
const openGap: Forgery = (world, machine) => {
  const { node, disk } = machine;
  const master = findMaster(world, machine);
  const first = node.log.length + 1;
  if (master === undefined || master.leadership === null || first < master.log.start) return;
  const { leadership, keys } = master;
  const last = Math.min(master.length, first + 1 + Math.floor(world.random() * 4));
  if (last <= first || keys.runEnd(first) > first) return;
  const { bufferedCount: buffered } = node.secondary;
  const { truncations: cuts } = node.log;
  machine.receive(buildFrame(master, leadership, first + 1, keys.runEnd(last)), () => {});
  if (node.secondary.bufferedCount === buffered) return;
  machine.receive(buildFrame(master, leadership, first, first), (response) => {
    if (response.kind === 'rejected' || machine.node !== node || node.log.truncations !== cuts)
      return;
    world.reached('gap-closed');
    const isShown = node.log.length > first || disk.isFull;
    must(
      'gap-closes',
      isShown,
      `${machine.id}: buffered entries were not applied when the gap closed`,
    );
  });
};

/**
 * Replaces this machine with one from another cluster, which has either just a log id or a complete
 * log. That log is older than all logs here, so no master adopts it.
 */
const foreignMachine: Forgery = (world, machine) => {
  if (!world.happens(0.2) || !world.cluster.mayLose(machine)) return;
  machine.crash(true);
  machine.start();
  const hasLog = world.happens(0.5);
  const { bootId } = machine.node;
  // Sorts before all real writer names.
  const writer = hasLog ? 'a' : '';
  const ballot = { epoch: hasLog ? 1 : 9, writer };
  // Each comes from a different cluster, because two logs with the same id would be the same log.
  const logId = `elsewhere-${bootId}`;
  const frame = { logId, ...ballot, from: 1, messages: packMessages([]), keys: [] };
  const start = { epochs: [{ ...ballot, firstSeq: 1 }], bootId, completeFrom: 0 };
  machine.now(() => {
    machine.receive({ ...frame, ...(hasLog ? start : { epochs: null }) }, () => {});
    if (machine.node.isComplete) world.reached('foreign-node-complete');
  });
};

const FORGERIES = [strayFrame, conflictingEntry, openGap, foreignMachine];

/**
 * The index of the master's first epoch that starts beyond this secondary's log; below 1 if there
 * is none to skip to.
 */
function firstLacking(world: World, machine: Machine): number {
  const { length } = machine.node.log;
  const epochs = findMaster(world, machine)?.log.epochs ?? [];
  return epochs.findIndex(({ firstSeq }) => firstSeq - 1 > length);
}

/** Sends a forged frame to a secondary, unless it is paused, or delays or reorders frames. */
export function forge(world: World, machine: Machine): void {
  const { faults } = machine.node.secondary;
  const isLate = faults.delayMs > 0 || faults.reorder === true;
  if (isLate || machine.node.role !== 'secondary' || machine.isPaused) return;
  // Prefer these when possible: a secondary rarely lags by a whole epoch, and a master is rarely
  // recovering.
  const rare = [
    ...(firstLacking(world, machine) > 0 ? [skipEpochs] : []),
    ...(isRecovering(world) ? [outbid] : []),
  ];
  const forgery = world.pick(rare.length > 0 ? rare : FORGERIES);
  machine.now(() => forgery(world, machine));
}

/** Whether any master is still recovering. */
function isRecovering({ running }: World): boolean {
  return running.some(({ node }) => node.master?.leadership === null);
}

/** The master that writes this secondary's log; undefined if there is none now. */
function findMaster({ running }: World, { node: { secondary } }: Machine): Master | undefined {
  const masters = running.flatMap(({ node }) => node.master ?? []);
  return masters.find(
    ({ leadership }) =>
      leadership?.writer === secondary.writer && leadership.logId === secondary.logId,
  );
}
