/** Checks the files that are not replayed: indexes, lookup files, leftovers, consumers and members. */
import { crc32 } from 'node:zlib';
import { CONSUMERS_NAME, ConsumerFile, PATCH_NAME } from '../consumer-file.ts';
import { type Directory, indexFile, type SegmentName, segmentFile } from '../directory.ts';
import { isSystemError, readAll } from '../disk.ts';
import { DISK_NAME, LIST_NAME, readIdentity, readList } from '../member-file.ts';
import { isPartialIndex, readIndex, readPart, type StoredIndex } from '../sealed/index-file.ts';
import { findLookupFiles, LookupFile } from '../sealed/lookup-file.ts';
import { SealedSegment } from '../sealed/sealed-segment.ts';
import { COLUMN } from '../sealed/segment-index.ts';
import { decodeRecord } from '../startup/decode.ts';
import { LineTooLongError, readLines } from '../startup/line-reader.ts';
import { type Findings, hasHole } from './findings.ts';

const DERIVED =
  'damaged: a checksum is wrong; deleting this file is safe, because a node rebuilds it';

/** Checks all indexes, and the blocks of the `needed` segments against theirs. */
export function checkIndexes(
  directory: Directory,
  findings: Findings,
  needed: readonly SegmentName[],
  buffer: Buffer,
): void {
  const segments = new Map(needed.map((name) => [indexFile(name), name]));
  for (const indexed of directory.indexedSegments()) {
    const file = indexFile({ ...indexed, isSynced: true });
    const segment = segments.get(file);
    const name = segment ?? { ...indexed, isSynced: true };
    const index = findings.check(file, (fd) => {
      const stored = readIndex(directory, name);
      const extents = Object.values(stored?.extents ?? {});
      if (stored && extents.every((extent) => readPart(directory, name, extent) !== null))
        return stored;
      // An index is not synced, so a crash can tear it.
      const bytes = readAll(directory.disk, fd, 0, directory.disk.fstatSync(fd).size);
      if (isPartialIndex(bytes) || hasHole(bytes))
        findings.addNote(file, 'is incomplete; a node rebuilds it');
      else findings.addDamage(file, DERIVED);
      return null;
    });
    if (segment === undefined || index === null) continue;
    if (!index.isCurrent) {
      // An interrupted repair leaves a stale index. So does damage, which is already reported.
      if (findings.isClean)
        findings.addNote(file, 'does not match its segment; a node rebuilds it');
      continue;
    }
    findings.check(segmentFile(segment), (fd) => {
      const offset = findBadBlock(directory, segment, fd, index, buffer);
      if (offset === null) return;
      const reason = `damaged: the block at byte ${offset} differs from its checksum in ${file}`;
      findings.addDamage(segmentFile(segment), reason);
    });
  }
}

/** The offset of the first block that a node would reject; null if there is none. */
function findBadBlock(
  { disk }: Directory,
  name: SegmentName,
  fd: number,
  index: StoredIndex,
  buffer: Buffer,
): number | null {
  const segment = new SealedSegment({ ...name, file: null }, index, 0);
  for (let block = 0; block < segment.blocks; block += 1) {
    const offset = segment.at(block, COLUMN.offset);
    const end = segment.at(block, COLUMN.end);
    let crc = 0;
    for (let at = offset; at < end;) {
      const count = disk.readSync(fd, buffer, 0, Math.min(buffer.length, end - at), at);
      if (count === 0) return offset;
      crc = crc32(buffer.subarray(0, count), crc);
      at += count;
    }
    if (crc !== segment.at(block, COLUMN.crc)) return offset;
  }
  return null;
}

/** A lookup file gets its name after it is synced, so no crash can tear it. */
export function checkLookupFiles(directory: Directory, findings: Findings): void {
  for (const { name, summary } of findLookupFiles(directory)) {
    if (name.endsWith('.new')) continue;
    findings.check(name, (fd) => {
      if (summary === null) return findings.addDamage(name, DERIVED);
      try {
        for (const _ of new LookupFile(directory, summary, fd).readPieces());
      } catch (error) {
        if (isSystemError(error)) throw error;
        findings.addDamage(name, DERIVED);
      }
    });
  }
}

/**
 * Checks the checksum of each line, in a file of records that is not replayed. Its end may be torn.
 * @param advice appended to the reason
 */
export function checkLines(
  directory: Directory,
  findings: Findings,
  file: string,
  buffer: Buffer,
  advice: string,
): void {
  findings.check(file, (fd) => {
    let number = 1;
    const report = (problem: string) =>
      findings.addDamage(file, `damaged at line ${number}: ${problem}${advice}`);
    try {
      for (const { bytes, start, end, hasNewline } of readLines(directory.disk, fd, buffer)) {
        const decoded = decodeRecord(bytes, start, end);
        if (hasNewline && 'problem' in decoded && !hasHole(bytes.subarray(start, end)))
          return report(decoded.problem);
        number += 1;
      }
    } catch (error) {
      if (!(error instanceof LineTooLongError)) throw error;
      report('the line is longer than any record');
    }
  });
}

/** Returns the names of the consumers; null if their table is damaged or unreadable. */
export function checkConsumers(directory: Directory, findings: Findings): string[] | null {
  const files = directory.disk.readdirSync(directory.path);
  if (!files.includes(CONSUMERS_NAME)) return [];
  if (files.includes(PATCH_NAME) && findings.check(PATCH_NAME, () => true) === null) return null;
  const noReserve = { ensure: () => false, release: () => false };
  const table = findings.check(
    CONSUMERS_NAME,
    () => new ConsumerFile(directory, noReserve).restored,
  );
  return table?.consumers.map(({ name }) => name) ?? null;
}

/** These files have no checksum, so only their form is checked. */
export function checkMemberFiles(directory: Directory, findings: Findings): void {
  const files = directory.disk.readdirSync(directory.path);
  if (files.includes(LIST_NAME)) findings.check(LIST_NAME, () => readList(directory));
  if (files.includes(DISK_NAME))
    findings.check(DISK_NAME, () => readIdentity(directory, DISK_NAME));
}
