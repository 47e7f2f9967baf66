/**
 * The business rules. Each command reads the events that it depends on, and appends one event
 * unless those have changed. The caller chooses the ids, so repeating a command is harmless.
 */
import { customerTag, type Events, emailTag, orderTag } from './events.ts';
import type { Orders } from './orders.ts';
import type { Vault } from './vault.ts';

/** What a command needs, for one HTTP request or one delivery. */
export interface Context {
  events: Events;
  orders: Orders;
  vault: Vault;
  requestId: string;
  signal: AbortSignal;
}

/** An error for the caller, with its HTTP status. */
export class Rejection extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** As for entities: the shop keeps taking commands while one node is down. */
const w = 'majority';

export async function register(context: Context, customer: string, email: string) {
  const { events, vault, requestId, signal } = context;
  const emailHash = vault.hashEmail(email);
  const tags = [[customerTag(customer)], [emailTag(emailHash)]];
  await events.decide({ tags, w, signal }, (history) => {
    const own = history.findLast((e) => 'customer' in e && e.customer === customer);
    if (own?.type === 'customer-registered' && own.emailHash === emailHash) return null;
    if (own) throw new Rejection(409, 'the customer id is taken');
    if (history.at(-1)?.type === 'customer-registered') {
      throw new Rejection(409, 'the e-mail address is taken');
    }
    const encryptedEmail = vault.encrypt(customer, email);
    return { type: 'customer-registered', customer, emailHash, encryptedEmail, requestId };
  });
}

/** Frees the address. The worker `eraser` then deletes the key, even if this process crashes. */
export async function erase({ events, requestId, signal }: Context, customer: string) {
  await events.decide({ tags: [customerTag(customer)], w, signal }, (history) => {
    const last = history.at(-1);
    if (!last) throw new Rejection(404, 'no such customer');
    if (last.type !== 'customer-registered') return null;
    return { type: 'customer-erased', customer, emailHash: last.emailHash, requestId };
  });
}

/** Returns null for an unknown or erased customer. */
export async function findEmail({ events, vault, signal }: Context, customer: string) {
  const newest = events.readAll({ tags: [customerTag(customer)], last: 1, signal });
  for await (const { event } of newest) {
    if (event.type === 'customer-registered') return vault.decrypt(customer, event.encryptedEmail);
  }
  return null;
}

/** This rule spans an order and a customer, so it is no command of one kind of entity. */
export async function placeOrder(
  { events, requestId, signal }: Context,
  order: string,
  { customer, item, cents }: { customer: string; item: string; cents: number },
) {
  const tags = [[orderTag(order)], [customerTag(customer)]];
  await events.decide({ tags, w, signal }, (history) => {
    const placed = history.find((e) => e.type === 'order-placed');
    if (placed?.customer === customer && placed.item === item && placed.cents === cents)
      return null;
    if (placed) throw new Rejection(409, 'the order id is taken');
    if (history.at(-1)?.type !== 'customer-registered')
      throw new Rejection(404, 'no such customer');
    return { type: 'order-placed', order, customer, item, cents, requestId };
  });
}

/** An order is paid or cancelled, never both. */
export async function closeOrder(
  { orders, requestId, signal }: Context,
  order: string,
  type: 'order-paid' | 'order-cancelled',
) {
  await orders.decide(
    order,
    (state) => {
      if (state === null) throw new Rejection(404, 'no such order');
      if (type === `order-${state.status}`) return null;
      if (state.status !== 'open') throw new Rejection(409, `the order is already ${state.status}`);
      return { type, order, customer: state.customer, requestId };
    },
    { signal },
  );
}

/** A reminder is a decision too, so it cannot follow a payment that races with it. */
export async function remind({ orders, requestId, signal }: Context, order: string) {
  await orders.decide(
    order,
    (state) => {
      if (state?.status !== 'open' || state.isReminded) return null;
      return { type: 'order-reminded', order, customer: state.customer, requestId };
    },
    { signal },
  );
}
