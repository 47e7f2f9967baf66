/** Side effects. A worker gets each message at least once, so every handler can safely run twice. */
import { findEmail, remind } from './commands.ts';
import type { Events, ShopJob } from './events.ts';
import type { SendMail } from './mail.ts';
import type { Orders } from './orders.ts';
import type { Vault } from './vault.ts';

interface Parts {
  events: Events;
  orders: Orders;
  vault: Vault;
  /** Stops the worker, after its running handlers have finished. */
  signal: AbortSignal;
}

const handlerTimeoutMs = 10_000;

export function runMailer({ events, orders, vault, signal }: Parts, sendMail: SendMail) {
  const mail = async (job: ShopJob<'order-paid' | 'order-reminded'>, subject: string) => {
    const { event, idempotencyKey, signal, emit } = job;
    const { order, customer, requestId } = event;
    const to = await findEmail({ events, orders, vault, requestId, signal }, customer);
    if (to === null) return;
    await sendMail({ to, subject, requestId, idempotencyKey }, signal).catch((error) => {
      // A dead letter keeps the error and its causes, and a provider's error may quote the address.
      throw new Error(`the mail of request ${requestId} failed: ${error.code ?? error.name}`);
    });
    emit({ type: 'mail-sent', order, subject, requestId });
  };
  const tags = ['to:mailer'];
  const options = { tags, orderBy: 'order:', concurrency: 10, handlerTimeoutMs, signal };
  return events.work('mailer', options, {
    'order-paid': (job) => mail(job, 'Your receipt'),
    'order-reminded': (job) => mail(job, 'Please pay your order'),
  });
}

// These two follow a single type, so its name is their fixed tag.

export function runReminder({ events, orders, vault, signal }: Parts, delayMs: number) {
  const options = { tags: ['order-placed'], delayMs, handlerTimeoutMs, signal };
  return events.work('reminder', options, {
    'order-placed': ({ event: { order, requestId }, signal }) =>
      remind({ events, orders, vault, requestId, signal }, order),
  });
}

export function runEraser({ events, vault, signal }: Parts) {
  const options = { tags: ['customer-erased'], signal };
  return events.work('eraser', options, {
    'customer-erased': ({ event }) => vault.deleteKey(event.customer),
  });
}
