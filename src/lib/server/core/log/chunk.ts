/** Chunks: the large off-heap buffers in which a log stores its messages. */
import { firstWhere } from '../binary-search.ts';
import { ChunkTags } from '../tags/chunk-tags.ts';
import { ChunkTimes } from './chunk-times.ts';
import type { PackedMessages, TimeRun } from './messages.ts';

/**
 * The size of a full chunk, in bytes; a larger message gets a chunk of its own size. With the
 * allocator's overhead, a chunk is exactly one Linux huge page on x86 and ARM. With huge pages
 * enabled, first use costs one page fault instead of 512.
 */
export const CHUNK_BYTES = 2 * 1024 * 1024 - 32;

/** Chunks start small and double in size, so that a short log uses little memory. */
export const FIRST_CHUNK_BYTES = 16 * 1024;

/** The initial capacity of a chunk's `ends`. */
const ENDS_MIN = 64;

/** Consecutive messages, stored contiguously. */
export interface Chunk {
  readonly firstSeq: number;
  readonly bytes: Uint8Array;
  /**
   * For each message, the offset just after its comma. Grows by doubling; the first `count` are in
   * use.
   */
  ends: Uint32Array;
  readonly times: ChunkTimes;
  /** Null until a message has tags. */
  tags: ChunkTags | null;
  count: number;
}

/**
 * Allocates the chunk that follows `before`, for messages from `firstSeq` on. `bytes` is the size
 * of its first message.
 *
 * @param isAppendOnly whether the log was never trimmed or truncated. V8 starts a garbage
 *   collection whenever much external memory was allocated. Shared memory does not count towards
 *   that, and an append-only log produces no garbage.
 */
export function newChunk(
  firstSeq: number,
  bytes: number,
  before: Chunk | undefined,
  isAppendOnly: boolean,
): Chunk {
  // A chunk that its tags have filled leaves some of its bytes unused.
  const isTagged = before?.tags?.isFull === true;
  const usedBefore = before?.ends[before.count - 1] as number;
  const usual =
    before === undefined ? FIRST_CHUNK_BYTES : 2 * (isTagged ? usedBefore : before.bytes.length);
  const size = Math.max(Math.min(usual, CHUNK_BYTES), bytes);
  const Memory = isAppendOnly ? SharedArrayBuffer : ArrayBuffer;
  return {
    firstSeq,
    bytes: new Uint8Array(new Memory(size)),
    // The new chunk will probably get as many messages as the previous one, so this avoids growing.
    ends: new Uint32Array(Math.max(ENDS_MIN, before?.count ?? 0)),
    times: new ChunkTimes(),
    tags: before?.tags ? new ChunkTags(before.tags) : null,
    count: 0,
  };
}

/**
 * Copies as many messages as fit, starting at `index`, to the end of the chunk, and returns how
 * many. Does not update `chunk.count`.
 *
 * @param before the newest timestamp of the preceding messages
 */
export function fill(
  chunk: Chunk,
  messages: PackedMessages,
  index: number,
  before: number,
): number {
  const start = index === 0 ? 0 : (messages.ends[index - 1] as number);
  const used = chunk.count === 0 ? 0 : (chunk.ends[chunk.count - 1] as number);
  const room = chunk.bytes.length - used;
  const fitting =
    firstWhere(index, messages.ends.length, (i) => (messages.ends[i] as number) > start + room) - 1;
  const last = copyTags(chunk, messages, index, fitting);
  const taken = last - index + 1;
  if (taken === 0) return 0;
  reserveEnds(chunk, taken);
  const { ends } = chunk;
  for (let i = 0; i < taken; i += 1) {
    ends[chunk.count + i] = used + (messages.ends[index + i] as number) - start;
  }
  copyTimes(chunk, messages.times ?? [], index, taken, before);
  const end = messages.ends[last] as number;
  const isAll = end - start === messages.bytes.length;
  chunk.bytes.set(isAll ? messages.bytes : messages.bytes.subarray(start, end), used);
  return taken;
}

/**
 * Copies the tags of the messages `index..last` as far as they fit, and returns the last that does.
 */
function copyTags(chunk: Chunk, { tags }: PackedMessages, index: number, last: number): number {
  chunk.tags?.dropFrom(chunk.count);
  for (let i = index; tags !== undefined && i <= last; i += 1) {
    if (tags[i] === '') continue;
    chunk.tags ??= new ChunkTags();
    if (chunk.tags.isFull) return i - 1;
    chunk.tags.add(chunk.count + i - index, tags[i] as string);
  }
  return last;
}

function copyTimes(
  { times, count }: Chunk,
  runs: readonly TimeRun[],
  index: number,
  taken: number,
  before: number,
): void {
  let newest = before;
  if ((runs[0]?.[0] ?? Number.POSITIVE_INFINITY) > index) times.set(count, -newest);
  for (const [from, time] of runs) {
    if (from >= index + taken) break;
    // Keep the master's timestamp as it is: entries trimmed here may have later ones that a new
    // master never saw.
    newest = time || newest;
    times.set(count + Math.max(0, from - index), time || -newest);
  }
}

/**
 * A copy of the chunk with only its first `count` messages. The bytes are copied because responses
 * in flight may still refer to slices of the old chunk, which must not be overwritten.
 */
export function shortened(chunk: Chunk, count: number): Chunk {
  const used = chunk.ends[count - 1] as number;
  const bytes = new Uint8Array(Math.max(Math.min(chunk.bytes.length, CHUNK_BYTES), used));
  bytes.set(chunk.bytes.subarray(0, used));
  const { firstSeq, ends, times } = chunk;
  const tags = chunk.tags?.shortened(count) ?? null;
  return { firstSeq, bytes, ends: ends.slice(), times: times.shortened(count), tags, count };
}

/** The bytes of the texts, commas and tags of the first `count` messages. */
export function sizeBefore({ ends, tags }: Chunk, count: number): number {
  return count === 0
    ? 0
    : (ends[count - 1] as number) + (tags === null ? 0 : tags.sizeBefore(count));
}

/** The newest timestamp among the first `count` messages; 0 if none has one. */
export function newestTimestamp({ times }: Chunk, count: number): number {
  return Math.abs(times.at(count - 1));
}

/** Grows `ends` to fit `more` additional messages. */
function reserveEnds(chunk: Chunk, more: number): void {
  const needed = chunk.count + more;
  if (needed <= chunk.ends.length) return;
  const ends = new Uint32Array(Math.max(needed, 2 * chunk.ends.length));
  ends.set(chunk.ends);
  chunk.ends = ends;
}
