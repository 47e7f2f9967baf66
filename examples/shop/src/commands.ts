/**
 * The business rules. Each command reads the events that it depends on, and appends one event
 * unless those have changed. The caller chooses the ids, so repeating a command is harmless.
 */
import { customerTag, type Events, emailTag, orderTag } from './events.ts';
import type { Vault } from './vault.ts';

/** What a command needs, for one HTTP request or one delivery. */
export interface Context {
  events: Events;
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

/** Linearizable, so that a rejection is never based on a node that lags. */
const CONSISTENT = { readConcern: 'linearizable', w: 'majority' } as const;

export async function register(context: Context, customer: string, email: string) {
  const { events, vault, requestId, signal } = context;
  const emailHash = vault.hashEmail(email);
  const tags = [[customerTag(customer)], [emailTag(emailHash)]];
  await events.decide({ tags, ...CONSISTENT, signal }, (history) => {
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
  await events.decide({ tags: [customerTag(customer)], ...CONSISTENT, signal }, (history) => {
    const last = history.at(-1);
    if (!last) throw new Rejection(404, 'no such customer');
    if (last.type !== 'customer-registered') return null;
    return { type: 'customer-erased', customer, emailHash: last.emailHash, requestId };
  });
}

/** Returns null for an unknown or erased customer. */
export async function findEmail({ events, vault, signal }: Context, customer: string) {
  const tags = [customerTag(customer)];
  const newest = events.readAll({ tags, last: 1, readConcern: 'linearizable', signal });
  for await (const { event } of newest) {
    if (event.type === 'customer-registered') return vault.decrypt(customer, event.encryptedEmail);
  }
  return null;
}

export async function placeOrder(
  { events, requestId, signal }: Context,
  order: string,
  { customer, item, cents }: { customer: string; item: string; cents: number },
) {
  const tags = [[orderTag(order)], [customerTag(customer)]];
  await events.decide({ tags, ...CONSISTENT, signal }, (history) => {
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
  { events, requestId, signal }: Context,
  order: string,
  type: 'order-paid' | 'order-cancelled',
) {
  const types = ['order-placed', 'order-paid', 'order-cancelled'] as const;
  await events.decide({ types, tags: [orderTag(order)], ...CONSISTENT, signal }, (history) => {
    const [placed, closing] = history;
    if (placed?.type !== 'order-placed') throw new Rejection(404, 'no such order');
    if (closing?.type === type) return null;
    if (closing) throw new Rejection(409, `the order is already ${closing.type.slice(6)}`);
    return { type, order, customer: placed.customer, requestId };
  });
}

/** A reminder is a decision too, so it cannot follow a payment that races with it. */
export async function remind(context: Context, order: string, customer: string) {
  const { events, requestId, signal } = context;
  const types = ['order-paid', 'order-cancelled', 'order-reminded'] as const;
  await events.decide({ types, tags: [orderTag(order)], ...CONSISTENT, signal }, (history) =>
    history.length > 0 ? null : { type: 'order-reminded', order, customer, requestId },
  );
}
