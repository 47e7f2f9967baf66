/**
 * One request of an `AppendClient` at one machine. It is both the driver and the route of the core's
 * `Placement`, and has `AttemptChecks` check every call between them.
 */

import type { WriteConcern } from '../../../src/lib/protocol/appends/write-concern-value.ts';
import type { AppendLookup } from '../../../src/lib/server/core/append-lookup.ts';
import type { Disposition } from '../../../src/lib/server/core/append-queue.ts';
import type { Accepted, AppendRequest } from '../../../src/lib/server/core/appends.ts';
import type { ConfirmEnd } from '../../../src/lib/server/core/concerns/read-index.ts';
import type { WaitEnd, Waiter } from '../../../src/lib/server/core/concerns/write-concern.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import {
  Placement,
  type PlacementClient,
  type PlacementHost,
  type PlacementRejection,
  REJECTION_WAIT_MS,
  type StoredAppends,
  type WaitListener,
} from '../../../src/lib/server/core/placement.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import { AttemptChecks, needsLeadershipCheck } from '../checks/attempt-checks.ts';
import { must } from '../checks/invariant-ids.ts';
import { AppendServer, MeteredLookup, type ServedRequest } from '../world/append-server.ts';
import { countBlocks, uncounted } from '../world/block-meter.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { AppendClient } from './append-client.ts';

/** A connection to a machine. Its requests arrive in order. */
export interface Connection {
  readonly machine: Machine;
  /** The number of requests that were sent on it. */
  sent: number;
  /** The number of the latest request that the master has seen, from 1. */
  placed: number;
}

export type AppendResult = WaitEnd | PlacementRejection;

/** What the attempt reports to its client. */
export interface AttemptListener {
  /** The master has accepted the appends from this index. */
  onAccepted(at: number, accepted: Accepted, epoch: number): void;
  /** The appends have begun to wait. */
  onWaiting(): void;
  /** Every append has its result. */
  onResults(results: readonly AppendResult[]): void;
}

const NOT_MASTER: Rejection = { kind: 'rejected', problem: 'no-master', reason: null };

export class AppendAttempt implements PlacementHost<null>, PlacementClient<null> {
  readonly origin = null;
  core: Node;
  readonly #world: World;
  readonly #client: AppendClient;
  readonly #connection: Connection;
  readonly #machine: Machine;
  readonly #afterKey: string | null;
  readonly #listener: AttemptListener;
  readonly #checks: AttemptChecks;
  readonly #results: AppendResult[] = [];
  readonly #waiters = new Map<Waiter, Master>();
  #request: ServedRequest;
  /** The lookup that has begun before the request has arrived. */
  #earlyLookup: MeteredLookup | null = null;
  #placement: Placement<null> | null = null;
  #isAnswered = false;

  constructor(
    world: World,
    client: AppendClient,
    connection: Connection,
    afterKey: string | null,
    listener: AttemptListener,
  ) {
    this.#world = world;
    this.#client = client;
    this.#connection = connection;
    this.#machine = connection.machine;
    this.#afterKey = afterKey;
    this.#listener = listener;
    this.core = this.#machine.node;
    this.#checks = new AttemptChecks(world, client, connection, afterKey);
    this.#request = this.#decode();
    // The log changes between these steps and the remaining ones.
    this.#earlyLookup = this.#takeLookup();
    for (let left = this.#variant % 5; left > 0; left -= 1) this.#earlyLookup.step();
  }

  /** Varies between attempts. A random number would change the order of all later events. */
  get #variant(): number {
    return this.#world.calls + this.#client.attempt;
  }

  #decode(): ServedRequest {
    const { texts, keys, plan } = this.#client;
    const { tags } = this.#world;
    const conditions = uncounted(() =>
      plan.conditions.map(
        (unless) => unless && (tags?.newCondition(unless, this.core.log) ?? null),
      ),
    );
    return {
      messages: {
        ...packMessages(texts),
        tags: tags ? texts.map((text) => tags.tagsOf(text).join()) : undefined,
      },
      keys: keys.length === 0 ? null : keys,
      afterKey: this.#afterKey,
      conditions: conditions.length === 0 ? undefined : conditions,
      takeLookup: () => {
        const lookup = this.#takeLookup();
        lookup.isSkipped = this.#variant % 3 === 0;
        return lookup;
      },
      place: (isConfirmed, lookup) => this.#place(isConfirmed, lookup),
      confirm: (onEnd) => this.#confirm(onEnd),
    };
  }

  #takeLookup(): MeteredLookup {
    const { log, keys } = this.core;
    const lookup = this.#earlyLookup ?? new MeteredLookup(log, keys, this.#request);
    this.#earlyLookup = null;
    return lookup;
  }

  arrive(): void {
    const world = this.#world;
    if (this.core !== this.#machine.node) {
      this.core = this.#machine.node;
      this.#request = this.#decode();
      this.#earlyLookup = null;
    }
    const isConfirmed = !needsLeadershipCheck(world, this.core);
    const server = AppendServer.of(world, this.#machine);
    server.submit(this.#connection, this.#request, isConfirmed, () => this.#earlyLookup?.close());
  }

  /** The client has disconnected. */
  cancel(): void {
    this.#placement?.cancel();
    for (const [waiter, master] of this.#waiters)
      if (waiter.isOver) this.#world.checker.masters.ended(master, waiter);
  }

  #place(isConfirmed: boolean, lookup: AppendLookup | null): Disposition {
    const { w, plan, timeoutMs, keys, isBulk, count } = this.#client;
    const { core } = this;
    if (isBulk && core.activeMaster !== null && !uncounted(() => core.keys.areNew(keys))) {
      this.#world.reached('bulk-append-retried');
      // Placing it would change the order of events in the seeds without workloads.
      if (this.#world.tags === null) return this.#rejectAll(NOT_MASTER);
    }
    const deadline = this.now() + timeoutMs;
    const { conditions } = this.#request;
    const placement = new Placement(
      this,
      { ...plan, ...this.#request, conditions, w, deadline },
      this,
    );
    const { coldLength } = core.log;
    uncounted(() => this.#checks.placing(deadline));
    const { result: outcome, blocks } = countBlocks(() => placement.place(isConfirmed, lookup));
    // An append may seal the entries that a later condition of its request has to search.
    const mayLoad =
      (lookup as MeteredLookup)?.isSkipped || (count > 1 && core.log.coldLength > coldLength);
    const message = `${this.#machine.id}: a resolved append loaded ${blocks} blocks`;
    must('bounded-work', mayLoad || blocks === 0, message);
    if (outcome === 'unconfirmed') return outcome;
    if (outcome !== 'placed') return this.#rejectAll(outcome);
    this.#placement = placement;
    if (this.#waiters.size > 0) this.#listener.onWaiting();
    return 'decided';
  }

  #rejectAll(rejection: PlacementRejection): 'decided' {
    this.onRejected(0, this.#client.count, rejection);
    this.flush();
    return 'decided';
  }

  #confirm(onEnd: (isMaster: boolean) => void): void {
    this.#world.reached('rejection-confirmed');
    const end = (isMaster: boolean) =>
      this.#machine.later(0, () => {
        if (!isMaster) this.#rejectAll(NOT_MASTER);
        onEnd(isMaster);
      });
    const deadline = this.now() + REJECTION_WAIT_MS;
    if (this.confirmMaster(deadline, (how) => end(how === 'confirmed')) !== null) end(false);
  }

  // --- the driver --------------------------------------------------------------------------------

  now(): number {
    return this.#machine.clock;
  }

  append(request: AppendRequest, listener: WaitListener): Accepted | Rejection {
    const machine = this.#machine;
    const { activeMaster: master, length, epoch } = this.core;
    if (master === null) return this.core.notMasterRejection(this.now());
    const at = Math.max(0, this.#client.keys.indexOf(request.key as string));
    const before = { length, status: master.status() };
    const outcome = this.#track(master, listener, (onEnd) =>
      master.append(request, this.now(), onEnd, machine.time),
    );
    uncounted(() => this.#checks.decided(at, request, outcome, before));
    if (outcome.kind === 'rejected') return outcome;
    uncounted(() => this.#listener.onAccepted(at, outcome, epoch));
    machine.later(0, () => master.flush(machine.clock));
    return outcome;
  }

  await(seq: number, w: WriteConcern, deadline: number, listener: WaitListener) {
    const master = this.core.activeMaster as Master;
    return this.#track(master, listener, (onEnd) =>
      master.await(seq, w, deadline, this.now(), onEnd),
    );
  }

  /** Runs a call that may start a wait, and reports that wait to the checks of the master. */
  #track(
    master: Master,
    listener: WaitListener,
    call: (onEnd: (end: WaitEnd) => void) => Accepted | Rejection,
  ): Accepted | Rejection {
    const { checker, profile } = this.#world;
    const outcome = call((end) => {
      checker.masters.ended(master, (outcome as Accepted).wait as Waiter);
      listener.onWaitEnd(end);
    });
    if (outcome.kind === 'rejected' || typeof outcome.wait === 'string') return outcome;
    const mayWait = outcome.w > 1 || profile.disk === 'always';
    must(
      'waits-complete',
      mayWait,
      `${this.#machine.id}: w=1 waits although the disk needs no sync`,
    );
    checker.masters.waits(master, outcome.wait);
    this.#waiters.set(outcome.wait, master);
    return outcome;
  }

  confirmMaster(deadline: number, onEnd: (end: ConfirmEnd) => void): Rejection | null {
    const wait = (this.core.activeMaster as Master).confirmLeadership(
      deadline,
      this.now(),
      (end) => {
        if (end === 'confirmed') this.#checks.confirmed();
        onEnd(end);
      },
    );
    return 'problem' in wait ? wait : null;
  }

  // --- the route ---------------------------------------------------------------------------------

  newKey(): string {
    return `generated-${this.#client.texts[0]}`;
  }

  onStored(appends: StoredAppends, end: WaitEnd): void {
    uncounted(() => this.#checks.stored(appends, end));
    this.#record(appends.at, appends.count, end);
  }

  onRejected(at: number, count: number, rejection: PlacementRejection): void {
    uncounted(() => this.#checks.rejected(at, count, rejection));
    this.#record(at, count, rejection);
  }

  #record(at: number, count: number, result: AppendResult): void {
    for (let index = at; index < at + count; index += 1) {
      const isFirst = index < this.#client.count && this.#results[index] === undefined;
      must('appends-are-independent', isFirst, `append ${index} has a second result`);
      this.#results[index] = result;
    }
  }

  flush(): void {
    if (this.#isAnswered || Object.keys(this.#results).length < this.#client.count) return;
    this.#isAnswered = true;
    this.#listener.onResults(this.#results);
  }
}
