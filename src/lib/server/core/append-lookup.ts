/**
 * Resolve first, then place: everything that the appends of one request need from the log is looked
 * up in small steps, between which the log may change. If the master places the appends directly
 * after the last step, it loads no block. Skipping steps costs time, but never changes a result.
 */
import { KeyLookup } from './keys/key-lookup.ts';
import { type LogKeys, TieredKeys } from './keys/log-keys.ts';
import type { Step } from './log/block-queue.ts';
import type { Log } from './log/log.ts';
import { type PackedMessages, packMessages } from './log/messages.ts';
import type { Condition } from './tags/condition.ts';
import { ConditionSearch } from './tags/condition-search.ts';

export interface LookupRequest {
  readonly messages: PackedMessages;
  /** One key for each message, or one for all of them; null for none. */
  readonly keys: readonly string[] | null;
  /** The key of an append that the log must already have. */
  readonly afterKey: string | null;
  readonly conditions?: readonly (Condition | null)[] | undefined;
}

const NO_MESSAGES = packMessages([]);

export class AppendLookup {
  /** This field and `afterKey` are null without such keys, or if the log is only in memory. */
  readonly keys: KeyLookup | null;
  readonly afterKey: KeyLookup | null;
  readonly #parts: readonly { step(): Step }[];
  /** The index of the part that does the next step. */
  #current = 0;

  /** The caller must call `close`. */
  constructor(log: Log, logKeys: LogKeys, { messages, keys, afterKey, conditions }: LookupRequest) {
    const isTiered = logKeys instanceof TieredKeys;
    this.keys = isTiered && keys !== null ? new KeyLookup(log, logKeys, keys, messages) : null;
    this.afterKey =
      isTiered && afterKey !== null ? new KeyLookup(log, logKeys, [afterKey], NO_MESSAGES) : null;
    const search = conditions === undefined ? null : new ConditionSearch(log, conditions);
    this.#parts = [this.afterKey, this.keys, search].filter((part) => part !== null);
  }

  /** Reads at most one block. Returns `done` only if all parts are done for the current log. */
  step(): Step {
    const parts = this.#parts;
    for (let left = parts.length; left > 0; left -= 1) {
      const next = (parts[this.#current] as (typeof parts)[number]).step();
      if (next !== 'done') return next;
      this.#current = (this.#current + 1) % parts.length;
    }
    return 'done';
  }

  close(): void {
    this.keys?.close();
    this.afterKey?.close();
  }
}
