/**
 * The on-disk record format. Each record is one line of JSON, readable with `cat` and `grep`, and
 * ends with a CRC-32 of the preceding bytes, which detects torn and corrupt lines:
 * `{"seq":3,"epoch":1,"key":"k","message":"Msg3","crc":"1a2b3c4d"}`
 */

import { type Ballot, NO_BALLOT } from '../core/ballot.ts';
import type { EpochStart } from '../core/log/epochs.ts';

/** The format id in the header of every segment. */
export const FORMAT = 'replicated-log/2';
/** The earlier format, in which the log was a single file. */
export const LEGACY_FORMAT = 'replicated-log/1';

/**
 * The first record of a segment: the log id, and all state needed from earlier segments. It is a
 * single record so that it is atomic: after a crash either all of it applies or none.
 */
export interface HeaderRecord {
  readonly format: string;
  readonly logId: string;
  /**
   * The seq of the segment's first entry. Entries from this seq onward in earlier segments are
   * truncated.
   */
  readonly firstSeq: number;
  /**
   * The log's start when the segment was created. Earlier segments are needed if it is below
   * `firstSeq`.
   */
  readonly start: number;
  /** The epochs before `firstSeq` that a trimmed log still tracks. */
  readonly epochs: readonly EpochStart[];
  /** The highest ballot that the node has promised. */
  readonly ballot: Ballot;
  /** Whether the node is complete; `machineRun` as in `CompleteRecord`. */
  readonly complete: boolean;
  readonly machineRun: string | null;
  /**
   * Whether this segment was created by a truncation. The node then had entries, even if its log is
   * now empty.
   */
  readonly isCut: boolean;
}

/** The header fields of a node that has no other state. */
export const HEADER_DEFAULTS = {
  ballot: NO_BALLOT,
  complete: false,
  machineRun: null,
  isCut: false,
} as const;

/**
 * Marks the node as complete: up to this record, it has lost nothing that it could have
 * acknowledged. `machineRun` is the OS boot id during which this is valid, because not all writes
 * were synced; null means always.
 */
export interface CompleteRecord {
  readonly complete: true;
  readonly machineRun: string | null;
}

/** All records other than entries. */
export type MetaRecord =
  | HeaderRecord
  | CompleteRecord
  /** The header of a format 1 log. */
  | { readonly format: string; readonly logId: string }
  /** A ballot that the node has promised. */
  | { readonly ballot: Ballot }
  /** A writer record: the ballot that wrote the entries from seq `from` onward. */
  | (Ballot & { readonly from: number })
  /** Truncates the entries after `cut`. Format 1 only. */
  | { readonly cut: number }
  /** Trims the entries before `start`. */
  | { readonly start: number }
  /** The total time that the log has been open up to this record, across restarts. */
  | { readonly openMs: number }
  /** The timestamp of the following entries, in Unix ms, until the next time record; 0 for none. */
  | { readonly time: number };

/**
 * An entry. Its message is the JSON text at `textStart..textEnd - 1` of the buffer that it was read
 * from. `more` means that the next entry belongs to the same keyed append, which is restored either
 * entirely or not at all.
 */
export interface EntryRecord {
  readonly seq: number;
  readonly epoch: number;
  readonly key: string | null;
  readonly more: boolean;
  /** The tags, joined by commas; absent for none. */
  readonly tags?: string;
  readonly textStart: number;
  readonly textEnd: number;
}

/** The number of hex digits in a checksum. */
export const CRC_DIGITS = 8;
/** The length of `,"crc":"1a2b3c4d"}`. */
export const CRC_SUFFIX_LENGTH = 18;
export const CRC_HEAD = ',"crc":"';
export const CRC_TAIL = '"}';
/**
 * An empty writer id as it is stored. Quotes inside strings are escaped, so neither this text nor
 * `EMPTY_WRITER` can occur in a string value.
 */
export const NO_WRITER = '"writer":null';
/** An empty writer id as the core represents it. */
export const EMPTY_WRITER = '"writer":""';
