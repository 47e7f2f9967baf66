/** The list of orders and the revenue, derived from the log. Deleting its file rebuilds it. */
import { existsSync, readFileSync } from 'node:fs';
import { LogResetError } from 'replicated-log';
import type { InvalidEventError } from 'replicated-log/events';
import type { Events, ShopEvent } from './events.ts';
import { writeAtomically } from './files.ts';

const types = ['order-placed', 'order-paid', 'order-cancelled', 'mail-sent'] as const;
const ORDERS_SHOWN = 50;

interface Order {
  id: string;
  item: string;
  cents: number;
  status: 'open' | 'paid' | 'cancelled';
  mails: string[];
}

/** A skip is permanent, so an event that a newer schema may accept stops the read model instead. */
function onInvalid(error: InvalidEventError): void {
  if (types.some((type) => type === error.type)) throw error;
  console.warn(`The read model skips a message: ${error}`);
}

export class ReadModel {
  /** Grows with every change. */
  version = 0;
  readonly #file: string;
  #orders = new Map<string, Order>();
  #revenueCents = 0;
  /** The data includes the log up to here. */
  #position: string | undefined;

  constructor(file: string) {
    this.#file = file;
    if (!existsSync(file)) return;
    const saved = JSON.parse(readFileSync(file, 'utf8'));
    // The position of another filter may be past events that this one matches, so rebuild.
    if (saved.types?.join() !== types.join()) return;
    this.#position = saved.position;
    this.#orders = new Map(saved.orders);
    this.#revenueCents = saved.revenueCents;
  }

  /** The revenue and the newest orders. */
  view() {
    const orders = [...this.#orders.values()].slice(-ORDERS_SHOWN).reverse();
    return { revenueCents: this.#revenueCents, orders };
  }

  /** Follows the log until `signal` aborts. */
  async follow(events: Events, signal: AbortSignal): Promise<void> {
    const options = { after: this.#position, types, onInvalid, signal };
    try {
      for await (const { entries, position } of events.tailBatches(options)) {
        for (const { event } of entries) this.#apply(event);
        this.#save(position);
      }
    } catch (error) {
      if (signal.aborted) return;
      // After a trim, the events that a rebuild needs are gone.
      if (!(error instanceof LogResetError) || error.reason === 'trimmed') throw error;
      console.warn(`The log was restored or replaced (${error.reason}); rebuilding the orders.`);
      this.#orders.clear();
      this.#revenueCents = 0;
      this.#save(undefined);
      return this.follow(events, signal);
    }
  }

  #apply(event: ShopEvent<(typeof types)[number]>): void {
    if (event.type === 'order-placed') {
      const { order: id, item, cents } = event;
      this.#orders.set(id, { id, item, cents, status: 'open', mails: [] });
    }
    const order = this.#orders.get(event.order);
    if (!order) return;
    if (event.type === 'mail-sent') order.mails.push(event.subject);
    if (event.type === 'order-cancelled') order.status = 'cancelled';
    if (event.type === 'order-paid') {
      order.status = 'paid';
      this.#revenueCents += order.cents;
    }
  }

  /** One atomic write has both the data and the position, so a crash cannot apply an event twice. */
  #save(position: string | undefined): void {
    const data = { orders: [...this.#orders], revenueCents: this.#revenueCents };
    writeAtomically(this.#file, JSON.stringify({ position, types, ...data }));
    this.#position = position;
    this.version += 1;
  }
}
