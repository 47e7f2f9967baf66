/** A read model with Kysely, which is only compiled against the installed package. */
import type { Kysely } from 'kysely';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { fromKysely, ReadModel } from 'replicated-log/postgres';

type Database = Kysely<{ balances: { cents: number } }>;

declare const db: Database;
declare const log: ReplicatedLogClient;
declare const signal: AbortSignal;
declare function apply(tx: Database, event: { type: 'paid'; cents: number }): Promise<void>;

const events = new EventLog(log, { paid: event<{ cents: number }>(() => ['of:wallets']) });
const balances = new ReadModel(fromKysely(db), log, { name: 'balances-v1', tags: ['of:wallets'] });
await balances.migrate();
balances.follow(events, { signal }, (take) =>
  db.transaction().execute(async (tx) => {
    for (const { event } of await take(fromKysely(tx))) await apply(tx, event);
    // @ts-expect-error no event has this field
    for (const { event } of await take(fromKysely(tx))) event.euros;
    // @ts-expect-error the transaction needs its adapter
    await take(tx);
  }),
);
await balances.caughtUp({ signal });
(await balances.status()) satisfies { nextSeq: number | null; lagMs: number };
balances.project(events, { signal }, async ({ event }, tx) => {
  const { rows } = await tx.query<{ cents: number }>('SELECT $1::int AS cents', [event.cents]);
  // @ts-expect-error no row has this field
  rows[0]?.euros;
  // @ts-expect-error no event has this field
  event.euros;
});
