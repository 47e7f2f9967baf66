/**
 * Turns the master's changes of the consumer table into versions and updates for its streams.
 * Changes accumulate until a stream can send them, so one version covers many pulls.
 */
import type { Consumer } from './consumer.ts';
import { buildChange, type ConsumerChange } from './state.ts';
import type { ConsumerTable, TableUpdate } from './table.ts';

/**
 * How many versions are kept as changes. A secondary that is further behind gets the whole table.
 */
const HISTORY_MAX = 32;
/** The version of a table that a node does not have. */
export const NO_VERSION = -1;

export class TableFeed {
  readonly #table: ConsumerTable;
  readonly #changed = new Set<Consumer>();
  /** The changes of the newest versions, oldest first. */
  #history: (readonly ConsumerChange[])[] = [];

  constructor(table: ConsumerTable) {
    this.#table = table;
  }

  /** The version that has all changes so far. */
  get version(): number {
    return this.#endedVersion + (this.#changed.size > 0 ? 1 : 0);
  }

  get #endedVersion(): number {
    return this.#table.head?.count ?? NO_VERSION;
  }

  changed(consumer: Consumer): void {
    this.#changed.add(consumer);
  }

  /** Ends the current version, if anything has changed. */
  endVersion(): void {
    if (this.#changed.size === 0) return;
    const count = this.version;
    const changes = [...this.#changed].map(({ state, changedSeqs }) => {
      const change = buildChange(state, changedSeqs);
      changedSeqs.clear();
      return change;
    });
    this.#changed.clear();
    if (this.#history.push(changes) > HISTORY_MAX) this.#history.shift();
    this.#table.advance({ count });
  }

  /**
   * Call after a definition has changed. Changes have no definitions, so the whole table must be
   * sent.
   */
  reset(): void {
    this.#history = [];
  }

  /** The update for a node that has version `base`, which must be below `version`. */
  updateFrom(base: number): TableUpdate {
    this.endVersion();
    const count = this.#endedVersion;
    if (base === NO_VERSION || count - base > this.#history.length) return this.#table.snapshot();
    return { base, count, changes: this.#history.slice(base - count).flat() };
  }
}
