/**
 * Builds a stand-in for the index of a sealed segment that is damaged and has no index. The intact
 * records still give the segment's epochs, so the node can start. All its entries count as one
 * damaged block until they are fetched from another node.
 */
import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { SegmentName } from '../directory.ts';
import type { SegmentIndex } from '../sealed/segment-index.ts';
import { SegmentLayout } from '../sealed/segment-layout.ts';
import { asBytes } from '../sealed/typed-bytes.ts';
import { decodeRecord } from './decode.ts';
import type { Line } from './line-reader.ts';

/** No checksum has this value. */
const UNKNOWN_CRC = -1;

/**
 * Returns null if the segment may have lost a writer record or a truncation. The caller's replay of
 * the result validates the segment's header, and compares its epochs with the next segment's
 * header.
 *
 * @param timeBefore the newest timestamp of the earlier segments, used if this segment's record of
 *   it is corrupt
 */
export function salvageIndex(
  lines: Iterable<Line>,
  { firstSeq }: SegmentName,
  next: SegmentName,
  timeBefore: number,
  hashKey: HashKey,
): SegmentIndex | null {
  const layout = new SegmentLayout();
  let nextSeq = firstSeq;
  let epoch = 0;
  let newestTime = timeBefore;
  let size = 0;
  let textBytes = 0;
  for (const line of lines) {
    const decoded = decodeRecord(line.bytes, line.start, line.end);
    size += line.end - line.start + 1;
    if (decoded.kind === 'entry') {
      const { entry } = decoded;
      if (entry.epoch !== epoch) return null;
      nextSeq = entry.seq + 1;
      textBytes += entry.textEnd - entry.textStart + 1;
    } else if (decoded.kind === 'meta') {
      const { record } = decoded;
      if ('from' in record) {
        // The corrupt lines before this record may have included another writer record. That is
        // ruled out only if no epoch lies between the previous one and this one.
        const mayHideEpoch = record.from > nextSeq && record.epoch > epoch + 1;
        if (mayHideEpoch || record.from < nextSeq) return null;
        epoch = record.epoch;
        nextSeq = record.from;
      }
      if ('time' in record) newestTime = Math.max(newestTime, record.time);
      if ('cut' in record) {
        layout.recordTruncation(record.cut, size);
        nextSeq = record.cut + 1;
      } else layout.addRecord(record, nextSeq);
    }
  }
  const lastSeq = Math.max(nextSeq, next.firstSeq) - 1;
  const firstWriterAt = layout.records.find(([, record]) => 'from' in record)?.[0];
  if (lastSeq >= firstSeq && firstWriterAt !== firstSeq) return null;
  const inherited = layout.records[1]?.[1];
  const before = inherited !== undefined && 'time' in inherited ? inherited.time : timeBefore;
  const rows = lastSeq < firstSeq ? [] : [firstSeq, 0, 0, UNKNOWN_CRC, 0, 0, before, 0];
  const { records } = layout;
  const sizes = { size, start: 1, trimmedTime: 0, lastSeq, textBytes, keyBytes: 0, tagBytes: 0 };
  return {
    head: { ...sizes, newestTime, hashKey, keyRanges: [], records },
    parts: { blocks: asBytes(Float64Array.from(rows)) },
  };
}
