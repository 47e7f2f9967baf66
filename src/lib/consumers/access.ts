/**
 * The consumer requests other than pulls, and when each gets its response. A success waits until a majority has
 * the change. A rejection that depends on the table waits for a leadership check too, because the table of a
 * deposed master may be outdated.
 *
 * Each function calls its `onEnd` once, possibly synchronously. The caller must flush the master afterwards.
 */

import type { Master } from '../core/master.ts';
import type { Node } from '../core/node.ts';
import type { Rejection } from '../core/rejection.ts';
import type { Consumer } from './consumer.ts';
import { getCoordinator } from './coordinator.ts';
import type { ResetRequest } from './reset.ts';
import { MAJORITY_WAIT_MS, type SettingsRequest } from './settings.ts';
import type { ConsumerState } from './state.ts';

type OnEnd<Result> = (outcome: Result | Rejection) => void;

/** The outcome of a pause, a resume or a reset. */
export interface Changed {
  readonly state: ConsumerState;
}

/** The outcome of a `PUT`. */
export interface Stored extends Changed {
  readonly isCreated: boolean;
}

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
    if (end === 'timeout') onEnd({ kind: 'rejected', problem: 'not-replicated' });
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

/** @param id a random string, used if the consumer is new */
export function putConsumer(
  node: Node,
  { name, id, settings }: { name: string; id: string; settings: SettingsRequest },
  now: number,
  onEnd: OnEnd<Stored>,
): void {
  withMaster(node, now, onEnd, (master) => {
    const outcome = getCoordinator(master).put(name, settings, id, now);
    if (typeof outcome !== 'string') return rejectConfirmed(node, outcome, now, onEnd);
    const { state } = getCoordinator(master).get(name) as Consumer;
    const result = { state, isCreated: outcome === 'created' };
    awaitMajority(master, now, (rejection) => onEnd(rejection ?? result));
  });
}

export function deleteConsumer(node: Node, name: string, now: number, onEnd: OnEnd<null>): void {
  withMaster(node, now, onEnd, (master) => {
    const consumer = getCoordinator(master).get(name);
    const rejection =
      consumer === undefined
        ? getCoordinator(master).ensureTable()
        : getCoordinator(master).delete(consumer);
    if (rejection !== null) onEnd(rejection);
    else if (consumer === undefined) rejectConfirmed(node, noSuchConsumer(name), now, onEnd);
    else awaitMajority(master, now, onEnd);
  });
}

/** Makes dead letters ready again: those at `seqs`, or all for null. */
export function retryDead(
  node: Node,
  name: string,
  seqs: readonly number[] | null,
  now: number,
  onEnd: OnEnd<{ readonly retried: number }>,
): void {
  withConsumer(node, name, now, onEnd, (consumer, master) => {
    getCoordinator(master).changed(consumer);
    const retried = consumer.retry(seqs, now);
    awaitMajority(master, now, (rejection) => onEnd(rejection ?? { retried }));
  });
}

export function setPaused(
  node: Node,
  name: string,
  isPaused: boolean,
  now: number,
  onEnd: OnEnd<Changed>,
): void {
  change(node, name, now, onEnd, (consumer, master) =>
    getCoordinator(master).setPaused(consumer, isPaused),
  );
}

export function resetConsumer(
  node: Node,
  name: string,
  request: ResetRequest,
  now: number,
  onEnd: OnEnd<Changed>,
): void {
  change(node, name, now, onEnd, (consumer, master) =>
    getCoordinator(master).reset(consumer, request, now),
  );
}

function change(
  node: Node,
  name: string,
  now: number,
  onEnd: OnEnd<Changed>,
  apply: (consumer: Consumer, master: Master) => Rejection | null,
): void {
  withConsumer(node, name, now, onEnd, (consumer, master) => {
    const rejection = apply(consumer, master);
    if (rejection !== null) rejectConfirmed(node, rejection, now, onEnd);
    else awaitMajority(master, now, (failure) => onEnd(failure ?? { state: consumer.state }));
  });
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
  const outcomes: (Rejection | null)[] = [];
  const collect = (outcome: Rejection | null) => {
    if (outcomes.push(outcome) === 2) onEnd(outcomes[0] ?? outcomes[1] ?? rejection);
  };
  if (rejection.problem === 'no-such-consumer') awaitMajority(master, now, collect);
  else collect(null);
  if (node.members === null) collect(null);
  else checkLeadership(node, master, now, collect);
}

function checkLeadership(node: Node, master: Master, now: number, onEnd: OnEnd<null>): void {
  const wait = master.confirmLeadership(now + MAJORITY_WAIT_MS, now, (end) => {
    onEnd(end === 'confirmed' ? null : (master.writeRejection() ?? node.notMasterRejection(now)));
  });
  if ('problem' in wait) onEnd(wait);
}
