/** A service with a worker, a schedule and an outbox, and a fake outbox for its tests. */
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';
import {
  type AddOptions,
  Outbox,
  type OutboxOptions,
  type OutboxStatus,
  type Queryable,
  type RelayOptions,
} from '../../../src/postgres.ts';

export function startService(pool: Queryable, log: ReplicatedLogClient, signal: AbortSignal) {
  const events = new EventLog(log, {
    due: event<{ at: string }>(() => ['to:billing']),
    billed: event<{ at: string }>(),
  });
  const outbox = new Outbox(pool, log, { table: 'jobs', keepMs: 1 } satisfies OutboxOptions);
  const onError: RelayOptions['onError'] = (error, row) => console.error(error.message, row?.id);
  const next = (after: Date) => new Date(after.getTime() + 1000);
  const running = Promise.all([
    outbox.relay({ signal, onError }),
    events.schedule('billing', { next, signal }, (at) => ({ type: 'due', at: at.toISOString() })),
    events.work(
      'billing',
      { tags: ['to:billing'], maxPerMinute: 60, signal },
      {
        due: ({ event, emit }) => emit({ type: 'billed', at: event.at }),
      },
    ),
  ]);
  const add = async (tx: Queryable, at: string, options: AddOptions) =>
    outbox.add(tx, await events.encode({ type: 'due', at }), options);
  return { running, add };
}

async function countRows(db: Queryable): Promise<number> {
  return (await db.query('TABLE jobs', [])).rows.length;
}

export const fake: Pick<Outbox, 'add' | 'cancel' | 'status'> = {
  add: async (tx) => console.log(await countRows(tx)),
  cancel: async (tx, name) => (await tx.query('SELECT $1', [name])).rows.length > 0,
  status: async () => ({ due: 0, scheduled: 0, failed: 0, oldestDueMs: 0 }) satisfies OutboxStatus,
};
