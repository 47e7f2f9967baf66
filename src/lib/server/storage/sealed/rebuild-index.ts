/**
 * Rebuilds the lost or damaged index of an intact segment while the node runs. The head and the
 * table of blocks are still in memory, so only the keys and the tags are read from the segment.
 */
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { type Directory, segmentFile } from '../directory.ts';
import { isTransient } from '../disk.ts';
import { DecodedBlock } from './decode-block.ts';
import { SealedSegment } from './sealed-segment.ts';
import { buildLookupParts, COLUMN, type SegmentIndex } from './segment-index.ts';

/**
 * Handles one block per turn of the event loop. Resolves with null if a block is unreadable or
 * corrupt, and rejects on a transient error.
 */
export async function rebuildIndex(
  directory: Directory,
  { name, head, blockTable }: SealedSegment,
): Promise<SegmentIndex | null> {
  // A power failure may undo a trim or a truncation, so the index must cover those entries too.
  const whole = new SealedSegment(name, { head, parts: { blocks: blockTable } }, 0);
  const blocks: DecodedBlock[] = [];
  for (let block = 0; block < whole.blocks; block += 1) {
    const raw = await readBlock(directory, whole, block);
    if (raw === null) return null;
    blocks.push(new DecodedBlock(raw, whole.startOf(block)));
  }
  const findBlock = (seq: number) => blocks[whole.findBlock(seq)] as DecodedBlock;
  const steps = buildLookupParts(
    { ...head, firstSeqs: blocks.map(({ chunk }) => chunk.firstSeq) },
    {
      forEachKey: (from, _, visit) => findBlock(from).forEachKey(visit),
      chunkOf: (seq) => findBlock(seq).chunk,
    },
  );
  let step = steps.next();
  for (; !step.done; step = steps.next()) await setImmediate();
  const { keyRanges, parts } = step.value;
  return { head: { ...head, keyRanges }, parts: { blocks: blockTable, ...parts } };
}

async function readBlock(directory: Directory, segment: SealedSegment, block: number) {
  const offset = segment.at(block, COLUMN.offset);
  const length = segment.at(block, COLUMN.end) - offset;
  try {
    const raw = await directory.readAsync(segmentFile(segment.name), offset, length);
    return raw.length === length && crc32(raw) === segment.at(block, COLUMN.crc) ? raw : null;
  } catch (error) {
    if (isTransient(error)) throw error;
    return null;
  }
}
