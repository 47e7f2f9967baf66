/**
 * Decides how far retention may trim a log that has consumers.
 *
 * 1. A trim stops at the first unfinished message of any consumer with `holdRetention`.
 * 2. The other consumers skip their messages up to there, and no further.
 * 3. The trim waits for a checkpoint: a version of the table, saved by a majority, in which no
 *    consumer needs the trimmed messages. A later master therefore never has a table that is older
 *    than a trim. It would report finished messages as skipped, and could not count the others.
 *
 * A node whose disk is full acknowledges a checkpoint without saving it, because only a trim can
 * free its space.
 */

import type { TrimPass, TrimPermission } from '../../core/retention.ts';
import { NO_VERSION } from '../../core/side-table.ts';
import type { BackgroundWork } from '../background-work.ts';
import type { Consumer } from '../consumer.ts';
import type { ConsumerReplica } from '../table/replica.ts';
import { findFloor } from '../table/state.ts';
import type { TableFeed } from '../table/table-feed.ts';

/** Every node writes a checkpoint synchronously, so they are this far apart, in ms. */
export const CHECKPOINT_INTERVAL_MS = 1000;
/** A trim that frees this share of the retained entries does not wait for that interval. */
const URGENT_SHARE = 1 / 16;

interface Checkpoint {
  /** No consumer needs the entries before this seq. */
  readonly start: number;
  /** The first version of the table that has this progress. */
  readonly progressVersion: number;
  /** The version that the nodes save before they acknowledge it. */
  readonly savedVersion: number;
}

export class TrimGate implements TrimPermission {
  readonly #replica: ConsumerReplica;
  readonly #consumers: ReadonlyMap<string, Consumer>;
  readonly #feed: TableFeed;
  readonly #background: BackgroundWork;
  readonly #replicated: (own: number) => number;
  /** The start of the last checkpoint that a majority has. Usually far ahead of retention. */
  #safeStart = 1;
  #pending: Checkpoint | null = null;
  #checkpointAt = Number.NEGATIVE_INFINITY;

  /** @param replicated returns the newest version that a majority has, given this master's own */
  constructor(
    replica: ConsumerReplica,
    consumers: ReadonlyMap<string, Consumer>,
    feed: TableFeed,
    background: BackgroundWork,
    replicated: (own: number) => number,
  ) {
    this.#replica = replica;
    this.#consumers = consumers;
    this.#feed = feed;
    this.#background = background;
    this.#replicated = replicated;
  }

  /** Call after a definition has changed: a consumer may now need or hold earlier messages. */
  reset(): void {
    this.#safeStart = 1;
    this.#pending = null;
    this.#background.limitSkips(this.#replica.table.heldFrom);
  }

  /** Returns the start to which retention may trim the log now, at most `wanted`. */
  allow(wanted: number, pass: TrimPass): number {
    if (this.#feed.version === NO_VERSION || wanted <= this.#replica.trimmedStart) return wanted;
    this.#settle(pass);
    if (wanted > this.#safeStart && this.#pending === null && this.#isDue(wanted, pass)) {
      this.#skipBefore(wanted);
      this.#beginCheckpoint(pass.now);
      this.#settle(pass);
    }
    return Math.min(this.#safeStart, wanted);
  }

  /** The names of the consumers that hold messages before `start`, furthest behind first. */
  listHolders(start: number): string[] {
    return this.#listBehind(start, true).map(({ state }) => state.name);
  }

  #isDue(wanted: number, { now, isAwaited }: TrimPass): boolean {
    if (isAwaited || now >= this.#checkpointAt + CHECKPOINT_INTERVAL_MS) return true;
    const { log, table, trimmedStart } = this.#replica;
    const freed = Math.min(wanted, table.heldFrom) - trimmedStart;
    return freed >= (log.length + 1 - trimmedStart) * URGENT_SHARE;
  }

  #skipBefore(wanted: number): void {
    // A holder skips nothing, but advances to its next match.
    this.#background.skipBefore(wanted, this.#listBehind(wanted, true));
    const start = Math.min(wanted, this.#replica.table.heldFrom);
    this.#background.skipBefore(start, this.#listBehind(start, false));
  }

  /**
   * The work of a tick is limited, so the consumers that are furthest behind go first. In a fixed
   * order, the last consumers might never advance.
   */
  #listBehind(start: number, holdsRetention: boolean): Consumer[] {
    return [...this.#consumers.values()]
      .filter(({ state }) => state.settings.holdRetention === holdsRetention)
      .map((consumer) => [consumer, findFloor(consumer.state)] as const)
      .filter(([, floor]) => floor < start)
      .sort(([, a], [, b]) => a - b)
      .map(([consumer]) => consumer);
  }

  #beginCheckpoint(now: number): void {
    const start = this.#replica.table.neededFrom;
    if (start <= Math.max(this.#safeStart, this.#replica.trimmedStart)) return;
    const progressVersion = this.#feed.version;
    this.#pending = { start, progressVersion, savedVersion: this.#feed.checkpoint() };
    this.#checkpointAt = now;
  }

  #settle({ isFixedWithoutQuorum }: TrimPass): void {
    if (this.#pending === null) return;
    const { start, progressVersion, savedVersion } = this.#pending;
    // A fixed master takes part in every takeover, so its own disk is enough while the others are down.
    const required = isFixedWithoutQuorum ? progressVersion : savedVersion;
    if (this.#replicated(this.#feed.version) < required) return;
    this.#safeStart = start;
    this.#pending = null;
  }
}
