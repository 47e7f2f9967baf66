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
  /** The calls since the wallet was last reopened or cleared. */
  recent: { calls: number[] };
  /** The last call with each remainder. */
  slots: number[];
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

/** These states are too large to be copied after each event. */
const LARGE_IDS = ['a', 'c'];
const LARGE_SLOTS = 200;

export function createWallet(id: string): Wallet {
  const slots = new Array(LARGE_IDS.includes(id) ? LARGE_SLOTS : 1).fill(0);
  return { cents: 0, digest: 0, recent: { calls: [] }, slots };
}

export const createConstants = () => ({ reopened: { recent: { calls: [] } }, noCalls: [] });

/** Changes `wallet`, and may store `constants` in it. The clients share those, whereas the checker does not. */
export function applyChange(
  wallet: Wallet,
  { call, cents }: Change,
  id: string,
  constants = createConstants(),
): Wallet {
  wallet.cents += cents[id] ?? 0;
  wallet.digest = (wallet.digest * 31 + call) % 1_000_000_007;
  wallet.slots[call % wallet.slots.length] = call;
  wallet.recent.calls.push(call);
  if (call % 5 === 0) wallet.recent.calls = constants.noCalls;
  return call % 5 === 1 ? { ...wallet, ...constants.reopened } : wallet;
}

export function wouldOverdraw({ ids, changes }: Call, view: View): boolean {
  return view.some(({ state }, at) => {
    const id = ids[at] as string;
    return changes.reduce((sum, { cents }) => sum + (cents[id] ?? 0), state.cents) < 0;
  });
}
