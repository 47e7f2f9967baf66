/**
 * The append route of one incarnation. It runs the core's queue and placement as `api/append/` does,
 * except that a node that is not the master redirects instead of forwarding.
 */
import { AppendLookup, type LookupRequest } from '../../../src/lib/server/core/append-lookup.ts';
import {
  AppendQueue,
  type Disposition,
  QueuedAppend,
  type QueueHost,
  SLICE_MS,
} from '../../../src/lib/server/core/append-queue.ts';
import type { Step } from '../../../src/lib/server/core/log/block-queue.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import { must } from '../checks/invariant-ids.ts';
import { countBlocks } from './block-meter.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

/** A lookup that checks the blocks of each step. */
export class MeteredLookup extends AppendLookup {
  /** Makes the lookup end early. An append must also be correct then. */
  isSkipped = false;

  override step(): Step {
    if (this.isSkipped) return 'done';
    const { result, blocks } = countBlocks(() => super.step());
    must('bounded-work', blocks <= 1, `a step of a lookup loaded ${blocks} blocks`);
    return result;
  }
}

/** A request as the server sees it. */
export interface ServedRequest extends LookupRequest {
  /** Returns its lookup, which may have begun already. */
  readonly takeLookup: () => MeteredLookup;
  readonly place: (isConfirmed: boolean, lookup: AppendLookup | null) => Disposition;
  /** Runs the leadership check, and rejects the request if that fails. */
  readonly confirm: (onEnd: (isMaster: boolean) => void) => void;
}

const servers = new WeakMap<Node, AppendServer>();

export class AppendServer implements QueueHost {
  readonly core: Node;
  readonly #world: World;
  readonly #machine: Machine;
  readonly #queue = new AppendQueue(this);
  /** Without workloads a request never waits for a turn or a block; see `workloads.ts`. */
  readonly #dueAtOnce: (() => void)[] | null;
  #workMs = 0;

  static of(world: World, machine: Machine): AppendServer {
    const server = servers.get(machine.node) ?? new AppendServer(world, machine);
    servers.set(machine.node, server);
    return server;
  }

  private constructor(world: World, machine: Machine) {
    this.core = machine.node;
    this.#world = world;
    this.#machine = machine;
    this.#dueAtOnce = world.tags === null ? [] : null;
  }

  submit(connection: object, request: ServedRequest, isConfirmed: boolean, onClose = () => {}) {
    const append = new ServedAppend(request, isConfirmed, onClose, (onPlaced) =>
      request.confirm((isMaster) => {
        if (isMaster) this.submit({}, request, true, onPlaced);
        else onPlaced();
      }),
    );
    if (this.#queue.add(connection, append)) this.#world.reached('append-queued');
    this.#runDue();
  }

  #runDue(): void {
    while (this.#dueAtOnce?.length) this.#dueAtOnce.shift()?.();
  }

  /** A slice has a few steps. */
  now(): number {
    this.#workMs += SLICE_MS / 4;
    return this.#workMs;
  }

  createLookup(request: LookupRequest): AppendLookup {
    return (request as ServedRequest).takeLookup();
  }

  atEndOfTurn(run: () => void): void {
    if (this.#dueAtOnce !== null) this.#dueAtOnce.push(run);
    else this.#machine.later(this.#world.random(), run);
  }

  prefetch(_seq: number, onLoaded: () => void): void {
    if (this.#dueAtOnce !== null) this.#dueAtOnce.push(onLoaded);
    else this.#machine.later(this.#world.fsyncMs(), onLoaded);
  }

  whenHandedOver(onEnd: () => void): boolean {
    if (!this.core.isHandingOver) return false;
    this.#world.reached('waits-for-handover');
    this.#machine.afterHandover.push(() => {
      onEnd();
      this.#runDue();
    });
    return true;
  }
}

class ServedAppend extends QueuedAppend {
  readonly #isConfirmed: boolean;
  readonly #onClose: () => void;
  readonly #confirmAndPlace: (onPlaced: () => void) => void;
  #isPlaced = false;
  #onPlaced = () => {};

  constructor(
    request: ServedRequest,
    isConfirmed: boolean,
    onClose: () => void,
    confirmAndPlace: (onPlaced: () => void) => void,
  ) {
    super(request);
    this.#isConfirmed = isConfirmed;
    this.#onClose = onClose;
    this.#confirmAndPlace = confirmAndPlace;
  }

  place(): Disposition {
    const disposition = (this.request as ServedRequest).place(this.#isConfirmed, this.lookup);
    if (disposition === 'decided') return disposition;
    this.#confirmAndPlace(() => {
      this.#isPlaced = true;
      this.#onPlaced();
    });
    return disposition;
  }

  /** No simulated fault makes an append throw, so this is a violated invariant. */
  fail(error: unknown): void {
    throw error;
  }

  override whenPlaced(onPlaced: () => void): void {
    if (this.#isPlaced) onPlaced();
    else this.#onPlaced = onPlaced;
  }

  close(): void {
    this.#onClose();
  }
}
