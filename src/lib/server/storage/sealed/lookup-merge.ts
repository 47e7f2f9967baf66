/**
 * Chooses and merges lookup tables. Two tables are merged unless one is four times as large as the
 * other, so their number grows with the logarithm of the log: at most 5 files for 100 million rows.
 */
import { statfsSync } from 'node:fs';
import type { Directory } from '../directory.ts';
import { getBlockBytes } from '../disk-space.ts';
import { BLOCK_MAX, HASH_ROW, HASH_ROW_BYTES, mergeRows, NO_ROWS } from './hash-rows.ts';
import type { LookupFileWriter } from './lookup-file.ts';
import {
  countRows,
  type LookupTable,
  type Member,
  MemoryRows,
  numberBlocks,
} from './lookup-table.ts';
import type { SealedSegment } from './sealed-segment.ts';

const SIZE_RATIO = 4;
/** Bounds a file to 1 GiB, and with it the time and the disk space of one merge. */
const TABLE_ROWS_MAX = 2 ** 27;
/** A merge syncs after this many bytes, so that a sync of the log never waits for more. */
const SYNC_BYTES = 8 * 1024 * 1024;

/** A pause between two steps of background work; a number asks for a sync of that descriptor. */
export type Pause = number | undefined;

/**
 * The one or two tables to rewrite next, smallest first; none if there is nothing to do.
 * @param memoryRowsMax a larger table belongs in a file
 */
export function chooseSources(tables: readonly LookupTable[], memoryRowsMax: number) {
  const sized = tables
    .filter(({ isDamaged }) => !isDamaged)
    .map((table) => {
      const live = table.listLiveMembers();
      const blocks = live.reduce((sum, member) => sum + member.blocks, 0);
      return { table, rows: countRows(live), blocks };
    })
    .sort((a, b) => a.rows - b.rows);
  for (const [index, { table, rows, blocks }] of sized.entries()) {
    const next = sized[index + 1];
    const fits = next && rows + next.rows <= TABLE_ROWS_MAX && blocks + next.blocks <= BLOCK_MAX;
    if (fits && next.rows < SIZE_RATIO * rows) return [table, next.table];
    const isMostlyRemoved = 2 * rows < countRows(table.members);
    if (isMostlyRemoved || (table.rows instanceof MemoryRows && rows > memoryRowsMax))
      return [table];
  }
  return [];
}

/** Whether a file of this many rows leaves at least as much space for the log. */
export function hasSpace({ path }: Directory, rows: number): boolean {
  try {
    const stats = statfsSync(path);
    return stats.bavail * getBlockBytes(stats) >= 2 * rows * HASH_ROW_BYTES;
  } catch {
    // A write finds out.
    return true;
  }
}

/** One merge of the members that the sources have at its start. */
export class Merge {
  /** The members of the new table, and their segments. */
  readonly members: readonly Member[];
  readonly segments: readonly SealedSegment[];
  readonly #pieces: Iterable<Uint32Array>;

  /** @param onReadError called before the error of a source is thrown */
  constructor(
    sources: readonly LookupTable[],
    onReadError: (source: LookupTable, error: unknown) => void,
  ) {
    const live = sources
      .flatMap(({ members, segments }) =>
        segments.flatMap((segment, i) =>
          segment ? [{ segment, member: members[i] as Member }] : [],
        ),
      )
      .sort((a, b) => a.segment.name.number - b.segment.name.number);
    this.members = live.map(({ member }) => member);
    this.segments = live.map(({ segment }) => segment);
    const firstBlocks = numberBlocks(this.members);
    const firstBlockOf = new Map(this.segments.map((it, i) => [it, firstBlocks[i] as number]));
    const [first, second = [].values()] = sources.map((source) =>
      renumber(source, mapBlocks(source, firstBlockOf), onReadError),
    );
    this.#pieces = mergeRows(first as Iterator<Uint32Array>, second);
  }

  *intoMemory(): Generator<Pause, MemoryRows> {
    const rows = new Uint32Array(countRows(this.members) * HASH_ROW);
    let end = 0;
    for (const piece of this.#pieces) {
      rows.set(piece, end);
      end += piece.length;
      yield;
    }
    return new MemoryRows(rows);
  }

  /** Writes and syncs the whole file. */
  *intoFile(writer: LookupFileWriter): Generator<Pause, void> {
    let unsyncedBytes = 0;
    for (const piece of this.#pieces) {
      writer.write(piece);
      unsyncedBytes += piece.byteLength;
      yield unsyncedBytes < SYNC_BYTES ? undefined : writer.fd;
      if (unsyncedBytes >= SYNC_BYTES) unsyncedBytes = 0;
    }
    writer.writeSummary();
    yield writer.fd;
  }
}

/** The new number of each block of a source; -1 for a block that is dropped. */
function mapBlocks(source: LookupTable, firstBlockOf: ReadonlyMap<SealedSegment, number>) {
  const { members, segments, firstBlocks } = source;
  const numbers = new Int32Array(members.reduce((sum, { blocks }) => sum + blocks, 0)).fill(-1);
  for (const [index, segment] of segments.entries()) {
    if (segment === null) continue;
    const from = firstBlocks[index] as number;
    const to = firstBlockOf.get(segment) as number;
    for (let block = 0; block < (members[index] as Member).blocks; block += 1)
      numbers[from + block] = to + block;
  }
  return numbers;
}

/** The rows of a source with their new block numbers. These keep their order, so the rows do too. */
function* renumber(
  source: LookupTable,
  numbers: Int32Array,
  onReadError: (source: LookupTable, error: unknown) => void,
): Generator<Uint32Array> {
  let kept = NO_ROWS;
  try {
    for (const rows of source.rows.readPieces()) {
      if (kept.length < rows.length) kept = new Uint32Array(rows.length);
      yield kept.subarray(0, renumberPiece(rows, numbers, kept));
    }
  } catch (error) {
    onReadError(source, error);
    throw error;
  }
}

/** Returns the number of words in `kept`. */
function renumberPiece(rows: Uint32Array, numbers: Int32Array, kept: Uint32Array): number {
  let end = 0;
  for (let at = 0; at < rows.length; at += HASH_ROW) {
    const place = rows[at + 1] as number;
    const block = numbers[place & BLOCK_MAX] as number;
    if (block < 0) continue;
    kept[end] = rows[at] as number;
    kept[end + 1] = (place & ~BLOCK_MAX) | block;
    end += HASH_ROW;
  }
  return end;
}
