/** The write side of the wallet service: its events, its commands, and the worker for payouts. */
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, type EventOf, event } from 'replicated-log/events';

type Amount = { wallet: string; cents: number };
export type Payout = Amount & { id: string; account: string };
export type CommandOptions = { commandId: string; signal: AbortSignal };

export interface Bank {
  /** Pays at most once for each `payout.id`. */
  pay(payout: Payout, signal: AbortSignal): Promise<void>;
  /** Returns true if the payout has not been paid, and never will be. */
  cancel(payout: Payout, signal: AbortSignal): Promise<boolean>;
}

export class InsufficientFundsError extends Error {}

const tagWallet = ({ wallet }: Amount) => ['of:wallets', `wallet:${wallet}`];
const definitions = {
  'topped-up': event<Amount>(tagWallet),
  'transfer-sent': event<Amount & { to: string }>(tagWallet),
  'transfer-received': event<Amount & { from: string }>(tagWallet),
  'payout-requested': event<Payout>((e) => [...tagWallet(e), 'to:payouts']),
  'payout-refunded': event<Payout>(tagWallet),
};
export type WalletEvent = EventOf<typeof definitions>;
export type WalletEvents = EventLog<typeof definitions>;

/** The cents that an event adds to its wallet. The compiler reports a type without a case. */
export function computeChange(event: WalletEvent): number {
  switch (event.type) {
    case 'topped-up':
    case 'transfer-received':
    case 'payout-refunded':
      return event.cents;
    case 'transfer-sent':
    case 'payout-requested':
      return -event.cents;
  }
}

function requireFunds(balance: number, cents: number) {
  if (balance < cents) throw new InsufficientFundsError(`the wallet has only ${balance} cents`);
}

export function openWallets(log: ReplicatedLogClient, bank: Bank) {
  const events = new EventLog(log, definitions);
  const wallets = events.entity({
    tags: (id) => [`wallet:${id}`],
    initial: () => 0,
    evolve: (balance, event) => balance + computeChange(event),
  });

  function topUp(wallet: string, cents: number, options: CommandOptions) {
    return wallets.decide(wallet, () => ({ type: 'topped-up', wallet, cents }), options);
  }

  function transfer(from: string, to: string, cents: number, options: CommandOptions) {
    return wallets.decideAcross(
      [from, to],
      ([balance]) => {
        requireFunds(balance, cents);
        return [
          { type: 'transfer-sent', wallet: from, to, cents },
          { type: 'transfer-received', wallet: to, from, cents },
        ];
      },
      options,
    );
  }

  /** One event is both the debit and the job, so neither exists without the other. */
  function payOut(wallet: string, account: string, cents: number, options: CommandOptions) {
    return wallets.decide(
      wallet,
      (balance) => {
        requireFunds(balance, cents);
        return { type: 'payout-requested', id: options.commandId, wallet, account, cents };
      },
      options,
    );
  }

  function runPayouts(stop: AbortSignal) {
    return events.work(
      'payouts',
      {
        tags: ['to:payouts'],
        concurrency: 8,
        handlerTimeoutMs: 20_000,
        ackTimeoutMs: 5000, // The jobs of a crashed copy wait this long.
        maxAttempts: 3, // To outlast an outage of a real bank, allow more: 36 take about a day.
        signal: stop,
        onError: (error, { seq }) => console.error(`job ${seq} failed: ${error}`),
        onFinalFailure: async ({ event, emit, signal }) => {
          // A timeout or a crash may have hidden a success, so only the bank can allow a refund.
          if (event.type === 'payout-requested' && (await bank.cancel(event, signal)))
            emit({ ...event, type: 'payout-refunded' });
        },
      },
      { 'payout-requested': ({ event, signal }) => bank.pay(event, signal) },
    );
  }

  return { events, topUp, transfer, payOut, runPayouts };
}

export type Wallets = ReturnType<typeof openWallets>;
