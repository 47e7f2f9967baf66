/**
 * Keeps the appends of each connection in order, and runs their lookups (`append-lookup.ts`) with a
 * limited amount of work in each turn of the event loop for all requests together.
 *
 * A request that needs no block and fits in the turn's slice is placed at once. Any other request
 * waits here, as does every request during a handover. Waiting requests take turns step by step.
 * Connections do not wait for each other.
 */
import type { AppendLookup, LookupRequest } from './append-lookup.ts';
import type { Step } from './log/block-queue.ts';
import { copyMessages } from './log/messages.ts';
import type { Node } from './node.ts';

/** A turn has one slice for the requests that arrive in it, and one for those that wait. */
export const SLICE_STEPS_MAX = 2048;
/** A slice also ends after this long, in ms, because a step may read an index from a slow disk. */
export const SLICE_MS = 5;
/** The steps of one slice that may read a block, which the cache may have evicted again. */
export const SLICE_BLOCKS_MAX = 8;

export interface QueueHost {
  readonly core: Pick<Node, 'activeMaster' | 'log' | 'isHandingOver'>;
  /** A clock that also advances within a turn, in ms. */
  now(): number;
  createLookup(request: LookupRequest): AppendLookup;
  /** Calls `run` at the end of this turn of the event loop. */
  atEndOfTurn(run: () => void): void;
  /** Loads the block with this seq, and calls `onLoaded` asynchronously. */
  prefetch(seq: number, onLoaded: () => void): void;
  /** During a handover, returns true and calls `onEnd` when it ends. Otherwise returns false. */
  whenHandedOver(onEnd: () => void): boolean;
}

/**
 * What became of a request when it was first in line. `unconfirmed` and `forwarded` requests have no
 * position yet, and are placed later, at this node or another.
 */
export type Disposition = 'decided' | 'unconfirmed' | 'forwarded';

/** A request, and the route that has sent it. */
export abstract class QueuedAppend {
  /** Its messages are replaced by a copy if it has to wait, because their buffer may be reused. */
  request: LookupRequest;
  /** Null before the first step. */
  lookup: AppendLookup | null = null;
  /** Whether the next step reads a block. */
  readsBlock = false;
  /** Set once `place` must not be called any more. The route sets it to cancel the request. */
  isOver = false;

  constructor(request: LookupRequest) {
    this.request = request;
  }

  /**
   * Must place the appends before it returns, or copy their messages. `lookup` is null if this node
   * is not the master, or there was nothing to look up.
   */
  abstract place(): Disposition;
  /** Called if a lookup or `place` throws. Must not throw. */
  abstract fail(error: unknown): void;
  /**
   * Called at most once, after `place` has postponed the request. Must call `onPlaced` once, when every
   * append has a position or a result, or the client has disconnected.
   */
  abstract whenPlaced(onPlaced: () => void): void;
  /** Called when the queue has dropped the request and its messages. */
  abstract close(): void;
}

/** The waiting requests of one connection. Only the first one runs. */
interface Connection {
  readonly id: object;
  readonly waiting: QueuedAppend[];
  /** Whether they wait for an earlier request that is placed elsewhere. */
  isBlocked: boolean;
  onEmpty: (() => void) | null;
}

export class AppendQueue {
  readonly #host: QueueHost;
  readonly #connections = new Map<object, Connection>();
  /** The connections whose first request can do a step, in the order in which they will. */
  readonly #ready: Connection[] = [];
  /** What the requests that arrived in this turn have used of their slice. */
  #arrivalSteps = 0;
  #arrivalMs = 0;
  #isScheduled = false;

  constructor(host: QueueHost) {
    this.#host = host;
  }

  /**
   * Calls `place` or `fail`, unless the request is cancelled first. Returns true if the request has
   * to wait for that.
   * @param id identifies the connection
   */
  add(id: object, append: QueuedAppend): boolean {
    const earlier = this.#connections.get(id);
    const next = earlier || this.#host.core.isHandingOver ? 'more' : this.#runOnArrival(append);
    if (next === 'done') {
      if (this.#finish(append)) this.#block(this.#open(id, []), append);
      return false;
    }
    const messages = copyMessages(append.request.messages);
    append.request = { ...append.request, messages };
    if (append.lookup?.keys) append.lookup.keys.messages = messages;
    if (earlier) earlier.waiting.push(append);
    else this.#continue(this.#open(id, [append]), next);
    return true;
  }

  /**
   * If a request of this connection waits behind another one, returns true and calls `onEmpty` once
   * none waits. The caller should not read further requests until then.
   */
  whenEmpty(id: object, onEmpty: () => void): boolean {
    const connection = this.#connections.get(id);
    if (connection === undefined) return false;
    if (connection.waiting.length <= (connection.isBlocked ? 0 : 1)) return false;
    connection.onEmpty = onEmpty;
    return true;
  }

  #open(id: object, waiting: QueuedAppend[]): Connection {
    const connection = { id, waiting, isBlocked: false, onEmpty: null };
    this.#connections.set(id, connection);
    return connection;
  }

  #runOnArrival(append: QueuedAppend): Step {
    if (!this.#needsLookup(append.request)) return 'done';
    this.#schedule();
    const startedAt = this.#host.now() - this.#arrivalMs;
    let next: Step = 'more';
    while (next === 'more' && this.#arrivalSteps < SLICE_STEPS_MAX && this.#arrivalMs < SLICE_MS) {
      next = this.#step(append);
      this.#arrivalSteps += 1;
      this.#arrivalMs = this.#host.now() - startedAt;
    }
    return next;
  }

  #needsLookup({ keys, afterKey, conditions }: LookupRequest): boolean {
    const { activeMaster, log } = this.#host.core;
    if (!activeMaster) return false;
    const hasKeys = keys !== null || afterKey !== null;
    return conditions !== undefined || (hasKeys && log.cold !== null);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#host.atEndOfTurn(() => this.#endTurn());
  }

  /** Runs the slice of the waiting requests, including the placement of those that finish. */
  #endTurn(): void {
    const endAt = this.#host.now() + SLICE_MS;
    let blocks = 0;
    for (let steps = 0; steps < SLICE_STEPS_MAX && blocks < SLICE_BLOCKS_MAX; steps += 1) {
      const connection = this.#ready.shift();
      if (connection === undefined) break;
      if ((connection.waiting[0] as QueuedAppend).readsBlock) blocks += 1;
      this.#runFirst(connection);
      if (this.#host.now() >= endAt) break;
    }
    this.#arrivalSteps = 0;
    this.#arrivalMs = 0;
    this.#isScheduled = false;
    if (this.#ready.length > 0) this.#schedule();
  }

  #runFirst(connection: Connection): void {
    if (this.#host.whenHandedOver(() => this.#continue(connection, 'more'))) return;
    const append = connection.waiting[0] as QueuedAppend;
    const next = !append.isOver && this.#needsLookup(append.request) ? this.#step(append) : 'done';
    append.readsBlock = false;
    if (next !== 'done') {
      this.#continue(connection, next);
      return;
    }
    const blocksLater = this.#finish(append);
    connection.waiting.shift();
    if (blocksLater) this.#block(connection, append);
    else this.#advance(connection);
  }

  #block(connection: Connection, append: QueuedAppend): void {
    connection.isBlocked = true;
    append.whenPlaced(() => {
      connection.isBlocked = false;
      this.#advance(connection);
    });
  }

  /** Proceeds to the next request of a connection. */
  #advance(connection: Connection): void {
    if (connection.waiting.length > 0) this.#continue(connection, 'more');
    else {
      this.#connections.delete(connection.id);
      connection.onEmpty?.();
    }
  }

  /** Queues the next step of a connection, once the block that it reads is loaded. */
  #continue(connection: Connection, next: 'more' | number): void {
    if (next === 'more') {
      this.#ready.push(connection);
      this.#schedule();
      return;
    }
    (connection.waiting[0] as QueuedAppend).readsBlock = true;
    this.#host.prefetch(next, () => this.#continue(connection, 'more'));
  }

  #step(append: QueuedAppend): Step {
    try {
      append.lookup ??= this.#host.createLookup(append.request);
      return append.lookup.step();
    } catch (error) {
      append.isOver = true;
      append.fail(error);
      return 'done';
    }
  }

  /**
   * Lets the route place a request. Returns whether later requests must still wait for it. An
   * unconfirmed request is checked again after the leadership check, and a forwarded condition may
   * need a long search at the master. Neither may see the appends that were sent after it.
   */
  #finish(append: QueuedAppend): boolean {
    let disposition: Disposition = 'decided';
    try {
      if (!append.isOver) disposition = append.place();
    } catch (error) {
      append.fail(error);
    }
    append.isOver = true;
    append.lookup?.close();
    append.lookup = null;
    append.close();
    if (disposition === 'forwarded') return append.request.conditions !== undefined;
    return disposition === 'unconfirmed';
  }
}
