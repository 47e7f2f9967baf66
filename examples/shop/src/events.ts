/** The shop's events. Each is tagged with its type, everything whose state it changes, and its queue. */
import { type EventLog, type EventOf, event, type Job } from 'replicated-log/events';
import { z } from 'zod';

export const customerTag = (id: string) => `customer:${id}`;
export const emailTag = (hash: string) => `email:${hash}`;
export const orderTag = (id: string) => `order:${id}`;

/** Messages have no headers, so the id of the HTTP request that caused an event is a field. */
const Request = z.object({ requestId: z.string() });
const Customer = Request.extend({ customer: z.string(), emailHash: z.string() });
const Order = Request.extend({ order: z.string(), customer: z.string() });

const tagCustomer = (e: z.infer<typeof Customer>) => [
  customerTag(e.customer),
  emailTag(e.emailHash),
];
const tagOrder = (e: { order: string }) => [orderTag(e.order)];
const tagMail = (e: { order: string }) => [orderTag(e.order), 'to:mailer'];

export const definitions = {
  'customer-registered': event(Customer.extend({ encryptedEmail: z.string() }), tagCustomer),
  'customer-erased': event(Customer, tagCustomer),
  'order-placed': event(Order.extend({ item: z.string(), cents: z.int() }), tagOrder),
  'order-paid': event(Order, tagMail),
  'order-cancelled': event(Order, tagOrder),
  'order-reminded': event(Order, tagMail),
  'mail-sent': event(Request.extend({ order: z.string(), subject: z.string() }), tagOrder),
};

export type Events = EventLog<typeof definitions>;
export type ShopEvent<Type extends keyof typeof definitions> = EventOf<typeof definitions, Type>;
export type ShopJob<Type extends keyof typeof definitions> = Job<typeof definitions, Type>;
