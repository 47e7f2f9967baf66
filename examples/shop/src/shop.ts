/** Connects the parts of the shop, and stops them in order. */
import { join } from 'node:path';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog } from 'replicated-log/events';
import { definitions } from './events.ts';
import { serve } from './http.ts';
import { createOutbox, type SendMail } from './mail.ts';
import { defineOrders } from './orders.ts';
import { ReadModel } from './read-model.ts';
import { Vault } from './vault.ts';
import { runEraser, runMailer, runReminder } from './workers.ts';

export interface ShopOptions {
  log: ReplicatedLogClient;
  /** For the keys, the read model and the outbox. */
  directory: string;
  port: number;
  remindAfterMs: number;
  sendMail?: SendMail;
}

export async function startShop({ log, directory, port, remindAfterMs, sendMail }: ShopOptions) {
  const events = new EventLog(log, definitions);
  const orders = defineOrders(events);
  const vault = new Vault(join(directory, 'keys'));
  const model = new ReadModel(join(directory, 'orders.json'));
  const server = await serve(port, { events, orders, vault }, model);
  const stopping = new AbortController();
  const parts = { events, orders, vault, signal: stopping.signal };
  const tasks = [
    nameFailure('read model', model.follow(events, stopping.signal)),
    nameFailure('mailer', runMailer(parts, sendMail ?? createOutbox(join(directory, 'outbox')))),
    nameFailure('reminder', runReminder(parts, remindAfterMs)),
    nameFailure('eraser', runEraser(parts)),
  ];
  return {
    url: server.url,
    /** Rejects as soon as a task fails, and resolves after `stop`. */
    running: Promise.all(tasks),
    /** Lets running requests and handlers finish. */
    async stop() {
      await server.close();
      stopping.abort();
      await Promise.allSettled(tasks);
    },
  };
}

function nameFailure(name: string, task: Promise<void>): Promise<void> {
  return task.catch((cause) => {
    throw new Error(`the ${name} stopped: ${cause}`, { cause });
  });
}
