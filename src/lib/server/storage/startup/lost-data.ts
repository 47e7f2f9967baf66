/**
 * Compares a directory with its checkpoint at a start. A node that has lost data which it may have
 * acknowledged must not vote as complete, or it could elect a master that lacks the data too.
 */
import { type Checkpoint, CheckpointWriter, isBefore, readCheckpoint } from '../checkpoint.ts';
import { CONSUMERS_NAME } from '../consumer-file.ts';
import { type Directory, segmentFile } from '../directory.ts';
import type { FilePosition } from '../segments.ts';
import { corruptionError } from './segment-reader.ts';

/**
 * Returns what the directory should contain, before the start changes any file. Throws if the
 * newest segment is missing, so that an operator can still put it back.
 *
 * @param bootId the current OS boot id
 */
export function readExpectedFiles(directory: Directory, bootId: string): Checkpoint | null {
  const checkpoint = readCheckpoint(directory, bootId);
  const last = directory.segments().at(-1);
  // Moving all segments away is the documented way to start empty.
  if (last === undefined) return checkpoint;
  if (checkpoint !== null && checkpoint.segment > last.number) {
    const path = directory.pathOf(segmentFile(last));
    throw corruptionError(path, `the following file, number ${checkpoint.segment}, is missing`);
  }
  if (checkpoint !== null) return checkpoint;
  // Earlier versions wrote no checkpoint, but they indexed a segment only after it was sealed. A
  // power failure can leave such an index too, so the node starts, as incomplete.
  if (!directory.indexedSegments().some(({ number }) => number >= last.number)) return null;
  const expected = { segment: last.number, bytes: Number.MAX_SAFE_INTEGER, hasConsumers: false };
  // The start removes that index, and may fail afterwards.
  const writer = new CheckpointWriter(directory, null);
  try {
    writer.write(expected, false);
  } finally {
    writer.close();
  }
  return expected;
}

/**
 * Describes what the opened directory has lost; null if it has lost nothing.
 * @param end the end of the restored log's files; null if there is no log
 */
export function findLoss(
  directory: Directory,
  expected: Checkpoint | null,
  end: FilePosition | null,
): string | null {
  if (expected === null) return null;
  if (end === null) return 'all segments are missing';
  if (isBefore(end, expected))
    return `the end of the log, in segment ${expected.segment}, is missing`;
  const path = directory.pathOf(CONSUMERS_NAME);
  if (expected.hasConsumers && !directory.disk.statSync(path, { throwIfNoEntry: false }))
    return `${CONSUMERS_NAME} is missing`;
  return null;
}
