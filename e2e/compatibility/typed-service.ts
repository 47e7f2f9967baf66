/** A service whose exports have inferred types from every entry point. It is compiled, and never run. */
import { ReplicatedLogClient } from '../../src/client.ts';
import { type EventDefinitions, EventLog, event } from '../../src/events.ts';
import { Outbox, type Queryable, ReadModel } from '../../src/postgres.ts';
import { startLog } from '../../src/testing.ts';

declare const pool: Queryable;

export const log = new ReplicatedLogClient({ nodes: ['http://127.0.0.1:8080'] });
export const definitions = {
  changed: event<{ wallet: string; cents: number }>(({ wallet }) => [`wallet:${wallet}`]),
};
export const events = new EventLog(log, definitions);
export const wallets = events.entity({
  tags: (id) => [`wallet:${id}`],
  initial: () => ({ cents: 0 }),
  evolve: (state, { cents }) => ({ cents: state.cents + cents }),
});
export const outbox = new Outbox(pool, log);
export const balances = new ReadModel(pool, log, { name: 'balances', tags: ['changed'] });

// A spread has no name of its own, so the compiler must name the types in the signature of each method.
declare function listMethods<Owner>(owner: Owner): { [Name in keyof Owner]: Owner[Name] };
export const methods = {
  log: { ...listMethods(log) },
  events: { ...listMethods(events) },
  wallets: { ...listMethods(wallets) },
  outbox: { ...listMethods(outbox) },
  balances: { ...listMethods(balances) },
};

export const startTestLog = async () => ({ ...listMethods(await startLog()) });

export const bindEvents = <Definitions extends EventDefinitions>(one: EventLog<Definitions>) => ({
  append: one.append.bind(one),
  decide: one.decide.bind(one),
  work: one.work.bind(one),
});
