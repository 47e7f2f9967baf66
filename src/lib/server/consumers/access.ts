/**
 * When a consumer request gets its response. A success waits until a majority has
 * the change. A rejection that depends on the table waits for a leadership check too, because the table of a
 * deposed master may be outdated.
 *
 * Each function calls its `onEnd` once, possibly synchronously. The caller must flush the master afterwards.
 */

import { MAJORITY_WAIT_MS } from '../../protocol/consumers/limits.ts';
import type { ConfirmEnd } from '../core/concerns/read-index.ts';
import type { Master } from '../core/master.ts';
import type { Node } from '../core/node.ts';
import type { Rejection } from '../core/rejection.ts';
import type { Consumer } from './consumer.ts';
import { type Coordinator, getCoordinator } from './coordinator.ts';

const NOT_REPLICATED: Rejection = { kind: 'rejected', problem: 'not-replicated' };

type OnEnd<Result> = (outcome: Result | Rejection) => void;

/** Changes the consumers in one step, or returns a rejection; see `commands.ts`. */
export type Command<Result> = (coordinator: Coordinator, now: number) => Result | Rejection;

export function noSuchConsumer(name: string): Rejection {
  return { kind: 'rejected', problem: 'no-such-consumer', name };
}

/** Waits until a majority has all changes to the consumer table so far. */
export function awaitMajority(master: Master, now: number, onEnd: OnEnd<null>): void {
  if (master.fencedBy !== null) {
    onEnd(master.writeRejection());
    return;
  }
  getCoordinator(master).awaitReplicated(now + MAJORITY_WAIT_MS, (end) => {
    if (end === 'timeout') onEnd(NOT_REPLICATED);
    else onEnd(end === 'acked' ? null : master.writeRejection());
  });
}

/** Calls `use` at once if this node accepts writes and has the consumer; otherwise calls `onRejected`. */
export function withConsumer(
  node: Node,
  name: string,
  now: number,
  onRejected: OnEnd<never>,
  use: (consumer: Consumer, master: Master) => void,
): void {
  withMaster(node, now, onRejected, (master) => {
    const consumer = getCoordinator(master).get(name);
    if (consumer === undefined) rejectConfirmed(node, noSuchConsumer(name), now, onRejected);
    else use(consumer, master);
  });
}

/** Applies a command at the master, and waits until a majority has its change. */
export function runCommand<Result extends object | null>(
  node: Node,
  command: Command<Result>,
  now: number,
  onEnd: OnEnd<Result>,
): void {
  withMaster(node, now, onEnd, (master) => {
    const outcome = command(getCoordinator(master), now);
    if (outcome !== null && 'problem' in outcome) rejectConfirmed(node, outcome, now, onEnd);
    else awaitMajority(master, now, (rejection) => onEnd(rejection ?? outcome));
  });
}

/**
 * Runs a command that changes nothing at the master. Its outcome waits until a majority has the table and the
 * entries that it has read, and has confirmed this master. No failover can then contradict it.
 */
export function runRead<Result extends object>(
  node: Node,
  read: Command<Result>,
  now: number,
  onEnd: OnEnd<Result>,
): void {
  withMaster(node, now, onEnd, (master) => {
    const outcome = read(getCoordinator(master), now);
    const collect = collectTwo((rejection) => onEnd(rejection ?? outcome));
    awaitMajority(master, now, collect);
    const wait = master.confirmRead(now + MAJORITY_WAIT_MS, now, (end) =>
      collect(end === 'confirmed' ? null : (master.writeRejection() ?? NOT_REPLICATED)),
    );
    if ('problem' in wait) collect(wait);
  });
}

/** Returns the callback of two waits. After both have ended, `onEnd` gets the first rejection, if any. */
function collectTwo(onEnd: OnEnd<null>): OnEnd<null> {
  const outcomes: (Rejection | null)[] = [];
  return (outcome) => {
    if (outcomes.push(outcome) === 2) onEnd(outcomes[0] ?? outcome);
  };
}

function withMaster(
  node: Node,
  now: number,
  onRejected: OnEnd<never>,
  use: (master: Master) => void,
): void {
  const master = node.activeMaster;
  const rejection = master === null ? node.notMasterRejection(now) : master.writeRejection();
  if (rejection === null) use(master as Master);
  else onRejected(rejection);
}

/**
 * A client that retries a `DELETE` treats a 404 as success. So the 404 also waits until a majority has the
 * table without that consumer.
 */
function rejectConfirmed(node: Node, rejection: Rejection, now: number, onEnd: OnEnd<never>): void {
  const master = node.activeMaster as Master;
  const collect = collectTwo((failure) => onEnd(failure ?? rejection));
  if (rejection.problem === 'no-such-consumer') awaitMajority(master, now, collect);
  else collect(null);
  const onChecked = (end: ConfirmEnd) =>
    collect(end === 'confirmed' ? null : (master.writeRejection() ?? node.notMasterRejection(now)));
  if (node.members === null) collect(null);
  else {
    const failure = node.confirmLeadership(now + MAJORITY_WAIT_MS, now, onChecked);
    if (failure !== null) collect(failure);
  }
}
