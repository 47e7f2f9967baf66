/** Finds out whether the master has no `MAX_LOG_BYTES`, which allows a much cheaper way to keep rows in order. */
import type { Log } from './append-rows.ts';
import type { LogState } from './log-change.ts';

/** The interval between attempts to reach the master. */
const CHECK_MS = 5000;

type Master = Pick<LogState, 'logId' | 'epoch'>;

export class SizeLimit {
  readonly #log: Log;
  /** A master's settings change only with a restart, which begins a new epoch. */
  #known: (Master & { readonly isSet: boolean }) | null = null;
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(log: Log) {
    this.#log = log;
  }

  /** True unless this master is known to have no limit. Asks the nodes in the background. */
  mayBeSet({ logId, epoch }: Master, signal: AbortSignal): boolean {
    if (this.#known?.logId === logId && this.#known.epoch === epoch) return this.#known.isSet;
    if (performance.now() - this.#checkedAt >= CHECK_MS) {
      this.#checkedAt = performance.now();
      this.#check(signal).catch(() => {});
    }
    return true;
  }

  async #check(signal: AbortSignal): Promise<void> {
    const ask = async (node: string) => {
      const health = await this.#log.health(node, { signal });
      if (health.role !== 'master' || health.logId === null) return;
      const { logId, epoch, limits } = health;
      this.#known = { logId, epoch, isSet: limits?.maxLogBytes !== undefined };
    };
    await Promise.all(this.#log.nodes.map(ask));
  }
}
