/**
 * Builds a data directory with one epoch per entry, as if each had been written by a new master.
 */
import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import { FORMAT, HEADER_DEFAULTS } from '../../../src/lib/server/storage/record.ts';
import { RecordBuffer } from '../../../src/lib/server/storage/record-buffer.ts';

const PIECE_BYTES = 4 * 1024 * 1024;

/** Writes log L, in which the entry at seq n has the text `n`, epoch n and a writer of its own. */
export function makeManyEpochs(directory: string, epochs: number): void {
  mkdirSync(directory, { recursive: true });
  const fd = openSync(join(directory, 'log-000001-from-1.ndjson'), 'w');
  const records = new RecordBuffer();
  const place = { logId: 'L', firstSeq: 1, start: 1, epochs: [] };
  records.add({ format: FORMAT, ...place, ...HEADER_DEFAULTS });
  for (let epoch = 1; epoch <= epochs; epoch += 1) {
    records.add({ epoch, writer: writerOf(epoch), from: epoch });
    records.addEntries(epoch, packMessages([String(epoch)]), epoch, []);
    if (records.length < PIECE_BYTES) continue;
    writeSync(fd, records.bytes);
    records.clear();
  }
  writeSync(fd, records.bytes);
  closeSync(fd);
}

/** A writer id of the same length as those that masters generate. */
function writerOf(epoch: number): string {
  return `master-${epoch.toString(16).padStart(16, '0')}`;
}
