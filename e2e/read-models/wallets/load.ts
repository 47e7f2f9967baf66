/** HTTP clients of the wallet service. They report to the oracle, and check each query's response. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Balances, Oracle } from '../../../harness/sdk/postgres/wallets/oracle.ts';
import {
  type Command,
  type Copy,
  call,
  post,
  type Service,
} from '../../../harness/sdk/postgres/wallets/service.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';

/** These wallets only transfer among themselves, so half a transfer would change their sum. */
const TRADERS = ['trader-0', 'trader-1', 'trader-2'];
const TRADER_CENTS = 100;
const PAUSE_MS = 20;
const ROUNDS_PER_STEP = 7;

export class Load {
  readonly oracle = new Oracle();
  readonly counts = { commands: 0, queries: 0, rejected: 0, unavailable: 0, disconnected: 0 };
  readonly #service: Service;
  readonly #signal: AbortSignal;
  readonly #clients = [
    ...TRADERS.map((_, index) => (round: number) => this.#trade(index, round)),
    (round: number) => this.#readOwnWrite('saver-0', round),
    (round: number) => this.#readOwnWrite('saver-1', round + 1),
    (round: number) => this.#payOut(round),
    (round: number) => this.query(round),
  ].map((act) => ({ act, round: 0 }));

  constructor(service: Service, signal: AbortSignal) {
    this.#service = service;
    this.#signal = signal;
  }

  async fundWallets(): Promise<void> {
    for (const wallet of TRADERS)
      await this.#send({ wallet, operation: 'top-ups', cents: TRADER_CENTS });
    await this.#send({ wallet: 'payer', operation: 'top-ups', cents: 1_000_000 });
  }

  /** Runs the clients before, during and after `action`. At the end, each command has an outcome. */
  async runDuring(action: () => Promise<void>): Promise<void> {
    let isRunning = true;
    const clients = this.#clients.map(async (client) => {
      for (; isRunning; client.round++) {
        await client.act(client.round);
        await sleep(PAUSE_MS);
      }
    });
    const operate = async () => {
      await this.awaitProgress();
      await action();
      await this.awaitProgress();
      isRunning = false;
    };
    await Promise.all([operate(), ...clients]);
  }

  async awaitProgress(): Promise<void> {
    const goals = this.#clients.map((client) => ({ client, goal: client.round + ROUNDS_PER_STEP }));
    const isReached = () => goals.every(({ client, goal }) => client.round >= goal);
    await waitFor('each client', () => this.#signal.aborted || isReached(), 3 * DEADLINE_MS);
    this.#signal.throwIfAborted();
  }

  /** Sends every fifth accepted command again, to another copy. Returns the next copy's turn. */
  async #send(command: Command, firstTurn = 0): Promise<number> {
    const key = this.counts.commands++;
    const request = (copy: Copy) => post(copy, command, `${key}`);
    const { status, text, turn } = await this.#retry(firstTurn, request);
    if (status === 409 && command.operation === 'transfers') {
      this.counts.rejected += 1;
      return turn + 1;
    }
    const record = this.oracle.record(command, { status, text });
    if (key % 5 !== 0) return turn + 1;
    const repeated = await this.#retry(turn + 1, request);
    if (this.oracle.accepted.includes(record)) assert.equal(repeated.text, text, 'not idempotent');
    // A restore has lost the first command in between.
    else if (repeated.status === 200) this.oracle.record(command, repeated);
    return turn + 1;
  }

  async query(turn: number): Promise<Balances> {
    const { status, text } = await this.#retry(turn, (copy) => call(copy, '/balances'));
    assert.equal(status, 200, text);
    this.counts.queries += 1;
    const rows: { wallet: string; cents: number }[] = JSON.parse(text);
    const balances = Object.fromEntries(rows.map(({ wallet, cents }) => [wallet, cents]));
    const sum = TRADERS.reduce((total, wallet) => total + (balances[wallet] ?? 0), 0);
    assert.equal(sum, TRADERS.length * TRADER_CENTS, `half a transfer: ${text}`);
    assert(Math.min(...Object.values(balances)) >= 0, `an overdraft: ${text}`);
    return balances;
  }

  #trade(index: number, round: number) {
    const wallet = `trader-${index}`;
    const to = `trader-${(index + 1 + (round % 2)) % TRADERS.length}`;
    const cents = 1 + ((round * 37 + index * 53) % (1.5 * TRADER_CENTS));
    return this.#send({ wallet, operation: 'transfers', to, cents }, round + index);
  }

  /** Only this client changes the wallet, so another copy must return exactly the oracle's balance. */
  async #readOwnWrite(wallet: string, round: number): Promise<void> {
    const nextTurn = await this.#send({ wallet, operation: 'top-ups', cents: round + 1 }, round);
    const actual = (await this.query(nextTurn))[wallet];
    const expected = this.oracle.computeBalances()[wallet];
    assert.equal(actual, expected, `after its top-up, ${wallet} has ${actual}, not ${expected}`);
  }

  #payOut(round: number) {
    const account = round % 7 === 0 ? 'closed' : 'open';
    const cents = 1 + (round % 10);
    return this.#send({ wallet: 'payer', operation: 'payouts', account, cents }, round);
  }

  /** Tries the copies in turn, until a response is final. */
  async #retry(firstTurn: number, request: (copy: Copy) => ReturnType<typeof call>) {
    const { copies } = this.#service;
    for (let turn = firstTurn; ; turn++) {
      this.#signal.throwIfAborted();
      const response = await request(copies[turn % copies.length] as Copy).catch(() => null);
      if (response !== null && response.status !== 503) return { ...response, turn };
      this.counts[response === null ? 'disconnected' : 'unavailable'] += 1;
      await sleep(5 * PAUSE_MS);
    }
  }
}
