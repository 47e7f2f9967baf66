/** Computes the balances from the commands that got a 200. It reads neither the log nor Postgres. */
import assert from 'node:assert/strict';
import type { Command } from './service.ts';

export type Balances = Record<string, number>;

export class Oracle {
  accepted: (Command & { readonly seq: number })[] = [];

  record(command: Command, { status, text }: { status: number; text: string }) {
    assert.equal(status, 200, text);
    const record = { ...command, seq: JSON.parse(text).seq };
    this.accepted.push(record);
    return record;
  }

  /** A restore loses the commands after its backup. Returns their number. */
  dropAfter(lastSeq: number): number {
    const count = this.accepted.length;
    this.accepted = this.accepted.filter(({ seq }) => seq <= lastSeq);
    return count - this.accepted.length;
  }

  /** The balances once each payout to the account `closed` has been refunded. */
  computeBalances(): Balances {
    const balances: Balances = {};
    const add = (wallet: string, cents: number) => {
      balances[wallet] = (balances[wallet] ?? 0) + cents;
    };
    for (const { operation, wallet, cents, to, account } of this.accepted) {
      if (operation === 'top-ups' || operation === 'bonuses') add(wallet, cents);
      else if (account !== 'closed') add(wallet, -cents);
      if (to !== undefined) add(to, cents);
    }
    return balances;
  }
}
