/**
 * The records of a log on disk. Each is one line of JSON, readable with `cat` and `grep`. It ends with a CRC-32 of the
 * bytes before it, which tells whether the line is whole:
 * `{"seq":3,"epoch":1,"key":"k","message":"Msg3","crc":"1a2b3c4d"}`
 */

import { type Ballot, NO_BALLOT } from '../core/ballot.ts';
import type { EpochStart } from '../core/log/epochs.ts';

/** The name of this format; it is in the first record of every file. */
export const FORMAT = 'replicated-log/2';
/** The format in which a log was a single file. */
export const OLD_FORMAT = 'replicated-log/1';

/**
 * The first record of a file: which log this is, and all that must be known of what came before it. It is one record, so
 * that a file of which a crash has left a part counts with all of that or not at all.
 */
export interface HeaderRecord {
  readonly format: string;
  readonly logId: string;
  /** The seq of the first entry that may follow. Entries from there on in the files before are cut off. */
  readonly firstSeq: number;
  /** Where the log began when this file did: the files before it are needed if that is before `firstSeq`. */
  readonly start: number;
  /** The epochs of the entries before `firstSeq` that a trimmed log still knows (`startsKept`). */
  readonly epochs: readonly EpochStart[];
  /** The newest ballot that the node has promised to obey. */
  readonly ballot: Ballot;
  /** Whether the node is complete; `machineRun` as in `CompleteRecord`. */
  readonly complete: boolean;
  readonly machineRun: string | null;
  /** Whether entries from `firstSeq` on were cut off, so that the node had a log, though it may be empty now. */
  readonly isCut: boolean;
}

/** What the header of a file says of a node of which nothing else is known. */
export const NOTHING_PROMISED = {
  ballot: NO_BALLOT,
  complete: false,
  machineRun: null,
  isCut: false,
} as const;

/**
 * The node is complete, with all records before this one. `machineRun`: this counts only during that run of the
 * machine, because not everything was synced; null: it always counts.
 */
export interface CompleteRecord {
  readonly complete: true;
  readonly machineRun: string | null;
}

/** All records other than entries. */
export type RareRecord =
  | HeaderRecord
  | CompleteRecord
  /** The first record of a log in the old format. */
  | { readonly format: string; readonly logId: string }
  /** A ballot that the node has promised to obey. */
  | { readonly ballot: Ballot }
  /** The ballot that writes the entries from `from` on. */
  | (Ballot & { readonly from: number })
  /** The entries behind `cut` are cut off; only in the old format. */
  | { readonly cut: number }
  /** The log begins at `start`: what was before is trimmed. */
  | { readonly start: number }
  /** Nodes have had the log open for so many ms in all, up to this record. */
  | { readonly openMs: number }
  /** The time of the entries behind it, in ms since 1970, up to the next such record; 0: they have none. */
  | { readonly time: number };

/**
 * An entry. Its message is the JSON text at `textStart..textEnd - 1` of the bytes from which it was read. `more`: the
 * next entry belongs to the same keyed append; neither counts without the other.
 */
export interface EntryRecord {
  readonly seq: number;
  readonly epoch: number;
  readonly key: string | null;
  readonly more: boolean;
  readonly textStart: number;
  readonly textEnd: number;
}

/** How many digits a checksum has. */
export const CRC_DIGITS = 8;
/** `,"crc":"1a2b3c4d"}` */
export const SEAL_LENGTH = 18;
export const SEAL_HEAD = ',"crc":"';
export const SEAL_TAIL = '"}';
/** An unnamed writer on disk, and as the core has it. Quotes in a text are escaped, so neither can be part of one. */
export const [NO_WRITER, EMPTY_WRITER] = ['"writer":null', '"writer":""'];
