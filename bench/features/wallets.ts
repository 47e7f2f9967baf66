/** The rows of typed events: `events.decide`, and an entity's command and `load`. */
import { connectLog } from '../entities/replicated-log.ts';
import { verifyBalance } from '../entities/wallets.ts';
import type { Deployment } from './deployments.ts';
import { CALLERS_MAX, createTag, type Feature, NAMES, type Session } from './feature.ts';
import { runCallers, time } from './slices.ts';

/** The events of a loaded wallet. `events.decide` reads a whole history, so it gets no longer ones. */
export const HISTORY_LENGTH = 10;

const through = 'JavaScript';

export const WALLET_FEATURES: readonly Feature[] = [
  { name: NAMES.decide, through, open: (each) => openCommands(each, 'decide', HISTORY_LENGTH) },
  { name: "an entity's command", through, open: (each) => openCommands(each, 'entity', Infinity) },
  { name: "an entity's load", through, open: openLoad },
];

/** Gives each caller its own wallet, so that no command conflicts, and counts the charges. */
export class ChargeCounts {
  readonly byWallet = new Map<string, number>();
  readonly #current = new Map<number, string>();
  readonly #chargesMax: number;

  /** @param chargesMax after this many charges, a caller gets a new wallet */
  constructor(chargesMax = Infinity) {
    this.#chargesMax = chargesMax;
  }

  /** Returns the caller's wallet, and its charges including this one. */
  add(caller: number): { id: string; charges: number } {
    const id = this.#current.get(caller) ?? createTag();
    const charges = (this.byWallet.get(id) ?? 0) + 1;
    this.byWallet.set(id, charges);
    if (charges === this.#chargesMax) this.#current.delete(caller);
    else this.#current.set(caller, id);
    return { id, charges };
  }
}

async function openCommands(
  { nodes }: Deployment,
  command: 'decide' | 'entity',
  chargesMax: number,
): Promise<Session> {
  const wallets = connectLog(nodes, command);
  const counts = new ChargeCounts(chargesMax);
  const charge = (caller: number) => time(() => wallets.charge(counts.add(caller).id));
  return {
    runSlice: (slice) => runCallers(charge, slice),
    async close() {
      const uncached = connectLog(nodes, 'entity');
      for (const [id, charges] of counts.byWallet) await verifyBalance(uncached, id, charges);
    },
  };
}

async function openLoad({ nodes }: Deployment): Promise<Session> {
  const wallets = connectLog(nodes, 'entity');
  const ids = Array.from({ length: CALLERS_MAX }, createTag);
  await Promise.all(ids.map((id) => wallets.create(id, HISTORY_LENGTH)));
  const load = (caller: number) =>
    time(() => verifyBalance(wallets, ids[caller] as string, HISTORY_LENGTH));
  return { runSlice: (slice) => runCallers(load, slice) };
}
