/** Wallets that must not be overdrawn, and the record of a call. The clients and the checker share these rules. */
import { type CommandReceipt, event, type LoadedEntity } from '../../../../src/events.ts';

export interface Change {
  readonly type: 'changed';
  /** The `start` of its call. */
  readonly call: number;
  /** By wallet. */
  readonly cents: Readonly<Record<string, number>>;
}

export interface Wallet {
  cents: number;
  /** Differs between histories with the same balance. */
  digest: number;
}

export type View = readonly LoadedEntity<Wallet>[];

export type Outcome =
  | { readonly kind: 'receipt'; readonly receipt: CommandReceipt }
  | { readonly kind: 'loaded' | 'null' | 'thrown' | 'aborted' };

export interface Call {
  readonly method: 'decide' | 'decideAcross' | 'load' | 'append';
  readonly ids: readonly string[];
  readonly commandId: string | undefined;
  readonly changes: readonly Change[];
  readonly ifOverdrawn: 'null' | 'thrown';
  /** From a counter that all clients share, so it also identifies the call. */
  readonly start: number;
  /** Infinity for an aborted call, which may still take effect. */
  end: number;
  /** The result of `load`, or the arguments of the decider's last run. */
  view?: View;
  outcome?: Outcome;
}

export const DEFINITIONS = {
  changed: event<Omit<Change, 'type'>>(({ cents }) =>
    Object.keys(cents).map((id) => `wallet:${id}`),
  ),
};

export const createWallet = (): Wallet => ({ cents: 0, digest: 0 });

/** Changes `wallet`. */
export function applyChange(wallet: Wallet, { call, cents }: Change, id: string): Wallet {
  wallet.cents += cents[id] ?? 0;
  wallet.digest = (wallet.digest * 31 + call) % 1_000_000_007;
  return wallet;
}

export function wouldOverdraw({ ids, changes }: Call, view: View): boolean {
  return view.some(({ state }, at) => {
    const id = ids[at] as string;
    return changes.reduce((sum, { cents }) => sum + (cents[id] ?? 0), state.cents) < 0;
  });
}
