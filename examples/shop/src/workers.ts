/** Side effects. A worker gets each message at least once, so every handler can safely run twice. */
import { findEmail, remind } from './commands.ts';
import type { Events } from './events.ts';
import type { SendMail } from './mail.ts';
import type { Vault } from './vault.ts';

interface Parts {
  events: Events;
  vault: Vault;
  /** Stops the worker, after its running handlers have finished. */
  signal: AbortSignal;
}

const handlerTimeoutMs = 10_000;

export function runMailer({ events, vault, signal }: Parts, sendMail: SendMail) {
  const types = ['order-paid', 'order-reminded'] as const;
  const options = { types, orderBy: 'order:', concurrency: 10, handlerTimeoutMs, signal };
  return events.consume('mailer', options, async ({ event, idempotencyKey }, { signal }) => {
    const { order, customer, requestId } = event;
    const to = await findEmail({ events, vault, requestId, signal }, customer);
    if (to === null) return;
    const subject = event.type === 'order-paid' ? 'Your receipt' : 'Please pay your order';
    await sendMail({ to, subject, requestId, idempotencyKey }, signal).catch((error) => {
      // A dead letter keeps the error and its causes, and a provider's error may quote the address.
      throw new Error(`the mail of request ${requestId} failed: ${error.code ?? error.name}`);
    });
    return { type: 'mail-sent', order, subject, requestId };
  });
}

export function runReminder({ events, vault, signal }: Parts, delayMs: number) {
  const options = { types: ['order-placed'], delayMs, handlerTimeoutMs, signal } as const;
  return events.consume('reminder', options, async ({ event }, { signal }) => {
    const { order, customer, requestId } = event;
    await remind({ events, vault, requestId, signal }, order, customer);
  });
}

export function runEraser({ events, vault, signal }: Parts) {
  return events.consume('eraser', { types: ['customer-erased'], signal }, ({ event }) => {
    vault.deleteKey(event.customer);
  });
}
