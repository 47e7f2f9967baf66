/** Checks what a worker is promised about each delivery: its attempts and its key. */

import type { Consumer } from '../../../src/lib/server/consumers/consumer.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { DeliveryId } from '../../../src/lib/server/consumers/delivery/delivery.ts';
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import { type ConsumerState, IN_FLIGHT } from '../../../src/lib/server/consumers/table/state.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Prepare } from '../../../src/lib/server/core/rpc.ts';
import type { Received } from '../clients/pull-server.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer } from './checker.ts';
import { type DefinitionChecks, type Model, nameJob, nameKey } from './definition-checks.ts';
import { must } from './invariant-ids.ts';
import { isNewer } from './oracle.ts';

export function nameDelivery(model: Model, { seq, serial }: Omit<DeliveryId, 'prefix'>): string {
  return `${nameJob(model, seq)}.${serial}`;
}

export class DeliveryChecks implements Observer {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  /** The deliveries that a master has taken and not sent, with the number of crashes before. */
  readonly #unsent = new Map<string, { readonly master: Master; readonly crashes: number }>();
  /** By machine: the master of its last transfer. */
  readonly #handingOver = new Map<Machine, Master>();
  readonly #failedHandovers = new WeakSet<Master>();
  /** The message of each idempotency key, and the key of each message. */
  readonly #messages = new Map<string, string>();
  readonly #keys = new Map<string, string>();
  #deletion: { readonly ballot: Prepare; readonly name: string } | null = null;
  #crashes = 0;

  constructor(world: World, definitions: DefinitionChecks) {
    this.#definitions = definitions;
    this.#world = world;
  }

  /** Whether a version of the table that a majority had after this many crashes cannot have been lost. */
  isKept(crashes: number): boolean {
    const { misrouteRate, membershipRate } = this.#world.profile;
    return crashes === this.#crashes && misrouteRate + membershipRate === 0;
  }

  get #wipes(): number {
    return this.#world.machines.reduce((sum, { generation }) => sum + generation, 0);
  }

  /** A master has added the last of these messages to a response. */
  taken(master: Master, messages: readonly Received[]): void {
    const { id, model } = messages.at(-1) as Received;
    this.#unsent.set(nameDelivery(model, id), { master, crashes: this.#crashes });
    const isAlone = messages.length === 1 || messages.every((one) => !one.id.timedOut);
    must('timed-out-alone', isAlone, `${model.id} delivers seq ${id.seq} with others`);
  }

  sent(master: Master, received: Received): void {
    this.#unsent.delete(nameDelivery(received.model, received.id));
    this.#checkKey(received, (master.leadership as Prepare).logId);
  }

  /** Keys differ even after a loss of committed entries. */
  #checkKey({ id, model, message, idempotencyKey: key }: Received, logId: string): void {
    const name = `${nameKey(model, id.seq)} '${message}'`;
    const other = this.#messages.get(key) ?? name;
    must('keys-identify-messages', other === name, `${name} has the key of ${other}`);
    const isStable = (this.#keys.get(name) ?? key) === key;
    const isCovered = this.#world.checker.durability.holds(logId);
    must('keys-identify-messages', isStable || !isCovered, `${name} has another key than before`);
    this.#messages.set(key, name);
    this.#keys.set(name, key);
  }

  /** A pull has failed, or its worker has disconnected. */
  undone(master: Master, state: ConsumerState, messages: readonly Received[]): void {
    if (master.fencedBy !== null) return;
    for (const { id, model } of messages) {
      if (nameJob(model, id.seq) !== nameJob(this.#definitions.get(state), id.seq)) continue;
      const { status, serial } = state.open.get(id.seq) ?? {};
      const isInFlight = status === IN_FLIGHT && serial === id.serial;
      must('attempts-reach-workers', !isInFlight, `${state.id} keeps seq ${id.seq} in flight`);
    }
  }

  /** A pull has been waiting, and nothing has woken it. */
  waiting(master: Master, consumer: Consumer): void {
    const hasReady = consumer.hasWork(0) && !getCoordinator(master).isHandingOver;
    must('polls-wake', !hasReady, `a pull of ${consumer.state.id} waits beside a ready message`);
  }

  /** A `DELETE` has returned 200 or 404, and no `PUT` of that name follows. */
  deleted(master: Master, name: string): void {
    this.#deletion = { ballot: master.leadership as Prepare, name };
    for (const { node } of this.#world.running) {
      if (node.activeMaster?.leadership) this.#checkDeleted(node.activeMaster);
    }
  }

  #checkDeleted(master: Master): void {
    const { disk, misrouteRate, membershipRate, fullRate } = this.#world.profile;
    if (this.#deletion === null || disk !== 'always') return;
    const { ballot, name } = this.#deletion;
    if (this.#wipes > 0 || misrouteRate + membershipRate + fullRate > 0) return;
    if (!isNewer(master.leadership as Prepare, ballot)) return;
    this.#world.reached('failover-after-delete');
    must(
      'deleted-stays-deleted',
      !getCoordinator(master).get(name),
      `${name} exists after its DELETE`,
    );
  }

  // --- events ------------------------------------------------------------------------------------

  crashed(): void {
    this.#crashes += 1;
  }

  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void {
    if (event === 'handing-over') this.#handingOver.set(machine, machine.node.master as Master);
    if (event === 'handover-over' && 'reason' in fields)
      this.#failedHandovers.add(this.#handingOver.get(machine) as Master);
  }

  tookOver(_: Machine, successor: Master): void {
    this.#checkDeleted(successor);
    const { handover, handedOverBy } = successor.config;
    // A forced recovery also names the old master's ballot, but does not wait for its pulls.
    if (handedOverBy === undefined) return;
    for (const state of getTable(successor).consumers.values()) {
      for (const message of state.open.values()) {
        const name = nameDelivery(this.#definitions.get(state), message);
        const unsent = message.status === IN_FLIGHT ? this.#unsent.get(name) : undefined;
        if (unsent === undefined || handover?.writer !== unsent.master.leadership?.writer) continue;
        const isExcused = this.#failedHandovers.has(unsent.master) || !this.isKept(unsent.crashes);
        must(
          'attempts-reach-workers',
          isExcused,
          `after a transfer, ${name} is in flight to no worker`,
        );
      }
    }
  }
}
