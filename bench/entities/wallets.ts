/** The application of the entity scenarios: wallets, and a command that charges one cent. */

/** More than any slice can charge. */
const OPENING_CENTS = 1_000_000_000;
const FILL_BATCH = 1000;

export interface Wallet {
  readonly cents: number;
}

export interface WalletEvent {
  readonly type: 'charged';
  readonly wallet: string;
  readonly cents: number;
}

/** One system's client. */
export interface Wallets {
  /** Stores a new wallet with a history of `count` charges, without commands. */
  create(id: string, count: number): Promise<unknown>;
  /** Runs after the wallets of a slice have been created. */
  analyze?(): Promise<unknown>;
  /** The measured command. It checks the balance, and retries conflicts. */
  charge(id: string): Promise<unknown>;
  readCents(id: string): Promise<number>;
}

export function openWallet(): Wallet {
  return { cents: OPENING_CENTS };
}

export function evolve(wallet: Wallet, event: Pick<WalletEvent, 'cents'>): Wallet {
  return { cents: wallet.cents - event.cents };
}

export function createCharge(id: string): WalletEvent {
  return { type: 'charged', wallet: id, cents: 1 };
}

export function decideCharge(id: string, wallet: Wallet): WalletEvent {
  if (wallet.cents < 1) throw new Error('insufficient funds');
  return createCharge(id);
}

/** Yields `count` charges, in batches. */
export function* generateHistory(id: string, count: number): Generator<WalletEvent[]> {
  for (let left = count; left > 0; left -= FILL_BATCH)
    yield new Array(Math.min(left, FILL_BATCH)).fill(createCharge(id));
}

/** Throws unless the wallet's balance is the result of exactly `charges` charges. */
export async function verifyBalance(
  wallets: Pick<Wallets, 'readCents'>,
  id: string,
  charges: number,
): Promise<void> {
  const stored = OPENING_CENTS - (await wallets.readCents(id));
  if (stored !== charges) throw new Error(`wallet ${id} has ${stored} charges, not ${charges}`);
}
