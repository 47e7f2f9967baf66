/** Wallets as entities, and their balances as a read model. */
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { type CommandReceipt, EventLog, event } from '../../../src/events.ts';
import {
  type FollowOptions,
  type Queryable,
  ReadModel,
  type ReadModelError,
} from '../../../src/postgres.ts';

declare const log: ReplicatedLogClient;
declare const pool: Queryable;
declare function transact(work: (tx: Queryable) => Promise<void>): Promise<void>;

const events = new EventLog(log, {
  changed: event<{ wallet: string; cents: number }>(({ wallet }) => [`wallet:${wallet}`]),
});
const wallets = events.entity({
  tags: (id) => [`wallet:${id}`],
  initial: () => ({ cents: 0 }),
  evolve(state, { cents }) {
    state.cents += cents;
    return state;
  },
});
const balances = new ReadModel(pool, log, { name: 'balances', tags: ['changed'] });

export function charge(wallet: string, commandId: string): Promise<CommandReceipt | null> {
  return wallets.decide(
    wallet,
    ({ cents }) => (cents > 0 ? { type: 'changed', wallet, cents: -1 } : null),
    { commandId },
  );
}

export async function transferAll(from: string, to: string): Promise<number> {
  await wallets.decideAcross([from, to], ([{ cents }]) => [
    { type: 'changed', wallet: from, cents: -cents },
    { type: 'changed', wallet: to, cents },
  ]);
  return (await wallets.load(to)).state.cents;
}

export function followBalances(options: FollowOptions): Promise<void> {
  return balances.follow(events, options, (take) =>
    transact(async (tx) => {
      for (const { event } of await take(tx))
        await tx.query('CALL add_cents($1, $2)', [event.wallet, event.cents.toFixed()]);
    }),
  );
}

export const NEEDS_REBUILD: Record<ReadModelError['reason'], boolean> = {
  'event-failed': false,
  'filter-changed': true,
  'log-replaced': true,
  trimmed: true,
};
