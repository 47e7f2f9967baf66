/**
 * A node's write-ahead log: on disk, or a no-op for a node that runs in memory. Writes are
 * synchronous, so an append either happens completely or not at all. Durability follows later, and
 * is reported by `durableLength`.
 */

import type { Ballot } from '../ballot.ts';
import type { EntryKeys } from '../keys/idempotency.ts';
import type { LogKeys } from '../keys/log-keys.ts';
import type { MemberStore } from '../member-list.ts';
import type { ColdLog } from './cold-log.ts';
import type { EpochStart } from './epochs.ts';
import type { Log, LogBase } from './log.ts';
import type { PackedMessages } from './messages.ts';

export interface Journal {
  /** Whether writes need no fsync: they are immediately as durable as they will ever be. */
  readonly isDurableAtOnce: boolean;
  /** The entries up to this seq survive a crash, if the journal itself does. */
  readonly durableLength: number;
  /** The largest log start that survives a crash. */
  readonly durableStart: number;
  /**
   * Whether the disk has rejected a write, and still has no space. May probe the disk. Absent if
   * there is no disk.
   */
  isDiskFull?(): boolean;
  /** The persistent store for membership; null if there is none. */
  readonly members?: MemberStore | null;
  /** Reads the entries of sealed segments; absent if all entries stay in memory. */
  readonly cold?: ColdLog;
  /**
   * Called before each append. If the open segment is full, seals it: `cold` then has all entries
   * of `log`, and the result is true.
   */
  sealIfFull?(log: Log, keys: LogKeys): boolean;
  /**
   * Like `sealIfFull`, whatever the size of the open segment (`seal-schedule.ts`). Its file is
   * deleted once all its entries are trimmed, even if nothing is written afterwards.
   */
  seal?(log: Log, keys: LogKeys): boolean;
  /**
   * Starts an empty log with this logId and base, preserving the promised `ballot`. Returns false
   * if the disk is full.
   */
  begin(logId: string, ballot: Ballot, base: LogBase): boolean;
  /**
   * Writes an epoch start marker: later entries belong to this ballot. Durable when it returns
   * true.
   */
  beginEpoch(ballot: Ballot): boolean;
  /**
   * Writes entries that follow the last entry of `log` and are not in it yet. The first is written
   * under `ballot`, and `later` lists the epochs that start after it. If one of those starts
   * directly after the last entry, the write is durable when it returns true. Returns false, with
   * nothing written, if the disk is full.
   */
  append(
    log: Log,
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[],
  ): boolean;
  /**
   * Removes the entries after `length`, which `log` and `keys` still contain, and saves a copy for
   * operators. Seals the open segment. Durable when it returns true; returns false if the disk is
   * full.
   */
  truncate(length: number, log: Log, keys: LogKeys): boolean;
  /**
   * Records that the log begins at `start`. Earlier entries may be deleted once that record is
   * durable. Returns false, with nothing written, if the disk is full.
   */
  trim(start: number): boolean;
  /**
   * Records how long the log has been open, in ms, so that a restart does not reset the age of its
   * messages. Best effort: a failure loses no data.
   */
  recordOpenTime(openMs: number): void;
  /**
   * Persists the newest ballot this node has seen. Durable when it returns true; returns false if
   * the disk is full.
   */
  promise(ballot: Ballot): boolean;
  /**
   * Persists that this node is complete, after the entries and the epoch start marker that make it
   * so are durable. Durable when it returns true; returns false if the disk is full.
   */
  markComplete(): boolean;
}

/** The journal of an in-memory node: every write succeeds and counts as durable immediately. */
export const MEMORY: Journal = {
  isDurableAtOnce: true,
  durableLength: Number.POSITIVE_INFINITY,
  durableStart: Number.POSITIVE_INFINITY,
  begin: () => true,
  beginEpoch: () => true,
  append: () => true,
  truncate: () => true,
  trim: () => true,
  recordOpenTime: () => {},
  promise: () => true,
  markComplete: () => true,
};
