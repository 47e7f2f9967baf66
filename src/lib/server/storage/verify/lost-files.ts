/** Finds the segments that are missing, and compares a directory with its checkpoint. */
import {
  CHECKPOINT_BYTES,
  CHECKPOINT_NAME,
  isBefore,
  parseCheckpoint,
  type StoredCheckpoint,
} from '../checkpoint.ts';
import { CONSUMERS_NAME } from '../consumer-file.ts';
import { type Directory, type SegmentName, segmentFile } from '../directory.ts';
import { type Finding, type Findings, hasHole } from './findings.ts';
import type { Replayed } from './segment-checker.ts';

/** Reports the gaps among the segments that have the entries from the log's start on. */
export function checkForGaps(
  directory: Directory,
  findings: Findings,
  { earlier, needed, log }: Replayed,
): void {
  // Only the last segment records how far the log is trimmed.
  if (log === null) return;
  const indexed = directory.indexedSegments();
  const before = [...earlier];
  let { number } = needed[0] as SegmentName;
  let firstSeq = needed.reduce((lowest, name) => Math.min(lowest, name.firstSeq), log.length + 1);
  while (firstSeq > log.start) {
    const previous = before.at(-1);
    if (previous !== undefined && previous.number >= number - 1) {
      if (previous.number === number) {
        const reason = 'has the same number as another segment; two copies were mixed';
        findings.addDamage(segmentFile(previous), reason);
      }
      before.pop();
      number = previous.number;
      firstSeq = Math.min(firstSeq, previous.firstSeq);
      continue;
    }
    number -= 1;
    const known = indexed.find((name) => name.number === number);
    const reason = `is missing; the log begins at seq ${log.start}, but the later files at seq ${firstSeq}`;
    findings.addDamage(nameMissing(directory, number), reason);
    if (known !== undefined) firstSeq = Math.min(firstSeq, known.firstSeq);
    else if (previous === undefined) return;
    // Without indexes, a gap is reported once.
    else number = previous.number + 1;
  }
}

/** The file name of a missing segment. Only its index records its first seq. */
function nameMissing(directory: Directory, number: number): string {
  const known = directory.indexedSegments().find((name) => name.number === number);
  // With `FSYNC=never` no segment loses its `.unsynced` suffix.
  const names = directory.segments();
  const isSynced = (names.find((name) => name.number > number) ?? names.at(-1))?.isSynced ?? true;
  const file = segmentFile({
    number: Math.max(0, number),
    firstSeq: known?.firstSeq ?? 0,
    isSynced,
  });
  return file.replace('-from-0.', '-from-*.');
}

/**
 * Reports a lost end of the log and a lost consumer table as damage, and a torn tail as a note.
 * @param bootId the current OS boot id
 */
export function checkEnd(
  directory: Directory,
  findings: Findings,
  replayed: Replayed,
  bootId: string,
): void {
  const files = directory.disk.readdirSync(directory.path);
  const checkpoint = files.includes(CHECKPOINT_NAME) ? checkCheckpoint(directory, findings) : null;
  if (checkpoint?.hasConsumers && !files.includes(CONSUMERS_NAME))
    findings.addDamage(CONSUMERS_NAME, `is missing, but ${CHECKPOINT_NAME} records it`);
  const loss = checkpoint
    ? findLoss(directory, replayed, checkpoint)
    : findLostSuccessor(directory);
  if (loss !== null && (checkpoint?.machineRun ?? bootId) === bootId) {
    findings.addDamage(loss.file, loss.reason);
    return;
  }
  if (loss !== null) {
    const cause =
      'a power failure can cause that with FSYNC=never, and the node starts as incomplete';
    findings.addNote(loss.file, `${loss.reason}; ${cause}`);
  }
  const { log, dropped } = replayed;
  if (log !== null && log.droppedBytes > 0) {
    const reason = `the last ${log.droppedBytes} bytes are an incomplete write, which a node drops`;
    findings.addNote(segmentFile(log.segment), reason);
  }
  for (const name of dropped)
    findings.addNote(segmentFile(name), 'was begun just before a crash; a node drops it');
  if (log !== null && !files.includes(CHECKPOINT_NAME))
    findings.addNote(CHECKPOINT_NAME, 'does not exist, so a lost end of the log may go unnoticed');
}

function checkCheckpoint(directory: Directory, findings: Findings): StoredCheckpoint | null {
  const bytes = findings.check(CHECKPOINT_NAME, () => directory.readBytes(CHECKPOINT_NAME));
  if (bytes === null) return null;
  const checkpoint = parseCheckpoint(bytes.toString().trim());
  if (checkpoint !== null) return checkpoint;
  // The file is never synced.
  if (bytes.length < CHECKPOINT_BYTES || hasHole(bytes))
    findings.addNote(CHECKPOINT_NAME, 'is incomplete, so a lost end of the log may go unnoticed');
  else {
    const reason =
      'damaged: the checksum is wrong, so a lost end of the log may go unnoticed; a node writes the file again';
    findings.addDamage(CHECKPOINT_NAME, reason);
  }
  return null;
}

function findLoss(
  directory: Directory,
  { needed, dropped, log }: Replayed,
  checkpoint: StoredCheckpoint,
): Finding | null {
  const newest = dropped.at(-1) ?? needed.at(-1);
  if (newest === undefined || newest.number < checkpoint.segment) {
    const file = nameMissing(directory, checkpoint.segment);
    const reason = `is missing, but ${CHECKPOINT_NAME} records it`;
    const isNext = log?.segment.number === checkpoint.segment - 1 && file.includes('*');
    if (!isNext) return { file, reason };
    // A truncation starts a segment at a lower seq.
    return {
      file,
      reason: `${reason}; its name was probably ${file.replace('*', `${log.length + 1}`)}`,
    };
  }
  // The damage of the last segment is already reported.
  if (log === null && needed.length > 0) return null;
  if (log !== null && !isBefore({ segment: log.segment.number, bytes: log.end }, checkpoint))
    return null;
  const recorded = `${CHECKPOINT_NAME} records ${checkpoint.bytes} bytes of segment ${checkpoint.segment}`;
  const [next] = dropped;
  const isWhole = log?.droppedBytes === 0 && log.segment.number < checkpoint.segment;
  if (log === null || (isWhole && next !== undefined && next.firstSeq <= log.length + 1))
    return { file: segmentFile(next as SegmentName), reason: `has no header, but ${recorded}` };
  const reason = `damaged or shortened: the intact records end at byte ${log.end}, after seq ${log.length}, but ${recorded}`;
  return { file: segmentFile(log.segment), reason };
}

/** Without a checkpoint, an index still shows that its segment was sealed, and so had a successor. */
function findLostSuccessor(directory: Directory): Finding | null {
  const newest = directory.segments().at(-1)?.number ?? -1;
  const sealed = directory.indexedSegments().reduce((max, { number }) => Math.max(max, number), -1);
  if (sealed < 0 || sealed < newest) return null;
  const reason = `is missing: segment ${sealed} has an index, so it was not the newest`;
  return { file: nameMissing(directory, sealed + 1), reason };
}
