/** The wallets that the tests of entities share. */
import type { TestContext } from 'node:test';
import { z } from 'zod';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { type EntityOptions, EventLog, event } from '../../../src/events.ts';
import type { Environment } from '../../support/nodes/local.ts';
import { startNodes } from '../client/layouts.ts';
import { clientOf } from '../client/support.ts';

export const DEFINITIONS = {
  changed: event(
    z.object({ wallet: z.string(), cents: z.int(), note: z.string().optional() }),
    (e) => [`wallet:${e.wallet}`],
  ),
  moved: event<{ from: string; to: string; cents: number }>((e) => [
    `wallet:${e.from}`,
    `wallet:${e.to}`,
  ]),
};

export interface Wallet {
  cents: number;
}
export type WalletOptions = EntityOptions<typeof DEFINITIONS, Wallet>;

export const WALLET: WalletOptions = {
  tags: (id) => [`wallet:${id}`],
  initial: () => ({ cents: 0 }),
  // It changes its state, which must be harmless in every test.
  evolve(state, event, id) {
    state.cents += event.type === 'moved' && event.from === id ? -event.cents : event.cents;
    return state;
  },
};

export const change = (cents: number, wallet = 'a') =>
  ({ type: 'changed', wallet, cents }) as const;
export const move = (cents: number, from: string, to: string) =>
  ({ type: 'moved', from, to, cents }) as const;

export const charge = (cents: number) => (state: Wallet) => {
  if (state.cents < cents) throw new Error('no funds');
  return change(-cents);
};

/** Each result has its own cache, as another process would. */
export function openWallets(log: ReplicatedLogClient, options: Partial<WalletOptions> = {}) {
  return new EventLog(log, DEFINITIONS).entity({ ...WALLET, ...options });
}

/** The wallet `a` has 100 cents from seq 1, and is cached. */
export async function setUp(
  t: TestContext,
  options: Partial<WalletOptions> = {},
  environment: Environment = {},
) {
  const { nodes } = await startNodes(t, environment);
  const log = clientOf(nodes, { signal: t.signal });
  const events = new EventLog(log, DEFINITIONS);
  await events.append(change(100));
  const wallets = openWallets(log, options);
  await wallets.load('a');
  return { nodes, log, events, wallets };
}

/** For each call, its seq, its null, or the message of its error. */
export function listOutcomes(calls: readonly Promise<{ seq: number } | null>[]) {
  return Promise.all(
    calls.map((call) =>
      call.then(
        (receipt) => receipt?.seq ?? null,
        (error: Error) => error.message,
      ),
    ),
  );
}
