/**
 * Saves truncated entries to a separate file in the log's format, for operators to inspect. The
 * file is written in chunks, because the entries may be most of a large log.
 */

import type { LogKeys } from '../core/keys/log-keys.ts';
import { DamagedError, unlessDamaged } from '../core/log/cold-log.ts';
import { type EpochStart, findEpochStart } from '../core/log/epochs.ts';
import type { Log } from '../core/log/log.ts';
import type { Directory } from './directory.ts';
import { isRetryable } from './disk.ts';
import type { LogFile } from './log-file.ts';
import { FORMAT, HEADER_DEFAULTS } from './record.ts';
import { RecordBuffer } from './record-buffer.ts';

const CHUNK_BYTES = 1024 * 1024;
const CHUNK_ENTRIES = 1000;

/**
 * Writes the entries from seq `from` onward to a new file, except damaged ones. Returns its name,
 * or null if the disk is full or an entry cannot be read at the moment. Throws if the disk has
 * failed.
 */
export function saveDiscarded(
  directory: Directory,
  logId: string,
  log: Log,
  keys: LogKeys,
  from: number,
): string | null {
  let created: { name: string; file: LogFile } | null = null;
  try {
    created = directory.createDiscardFile();
    const records = new RecordBuffer();
    records.time = 0;
    const place = { logId, firstSeq: from, start: from, epochs: [] };
    records.add({ format: FORMAT, ...place, ...HEADER_DEFAULTS });
    let writer: EpochStart | undefined;
    const addChunk = (first: number): number => {
      // Reading one block at a time loses no intact entry to a damaged neighbour.
      const chunk = first > log.coldLength ? null : log.cold?.loadBlock(first).chunk;
      const end = chunk ? chunk.firstSeq + chunk.count : first + CHUNK_ENTRIES;
      const last = Math.min(end - 1, log.length);
      const keyOf = new Map(keys.within(first, last));
      let seq = first;
      for (; seq <= last && records.length < CHUNK_BYTES; seq += 1) {
        const start = findEpochStart(log.epochs, seq) as EpochStart;
        if (start !== writer) records.add({ epoch: start.epoch, writer: start.writer, from: seq });
        writer = start;
        records.addTime(log.timeAt(seq));
        const text = log.textAt(seq);
        const entry = {
          seq,
          epoch: start.epoch,
          key: keyOf.get(seq) ?? null,
          more: false,
          tags: log.tagsAt(seq),
        };
        records.addEntry(entry, text, 0, text.length);
      }
      return seq;
    };
    for (let seq = from; seq <= log.length;) {
      seq = unlessDamaged(
        () => addChunk(seq),
        (damage) => {
          if (damage.isTransient) throw damage;
          return damage.to + 1;
        },
      );
      created.file.append(records.bytes);
      records.clear();
    }
    if (directory.isSynced) created.file.sync();
    directory.sync();
    return created.name;
  } catch (error) {
    if (created !== null) directory.remove(created.name);
    if (error instanceof DamagedError || isRetryable(error)) return null;
    throw error;
  } finally {
    created?.file.close();
  }
}
