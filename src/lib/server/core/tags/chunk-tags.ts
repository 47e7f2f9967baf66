/**
 * The tags of a chunk's messages, and their index. The index is a hash table whose chains lead from
 * the newest message to the oldest. It is extended only when a search needs it, so an append only
 * copies bytes. It is freed with its chunk, so there is no dictionary of tags to trim or truncate.
 */
import { type HashKey, halfSipHash } from '../../../protocol/encoding/half-sip-hash.ts';
import { TAG_OVERHEAD_BYTES } from '../../../protocol/tags/tags.ts';

/**
 * A chunk in memory with this many tags takes no more tagged messages. This bounds one step of a
 * search.
 */
export const CHUNK_TAGS_MAX = 20_000;
/** Like `CHUNK_TAGS_MAX`, for the bytes of the tags. */
export const CHUNK_TAG_BYTES_MAX = 512 * 1024;

const COMMA = 0x2c;
/**
 * The words in a link of a chain: the tag's hash, the index of its message, and the number of the
 * bucket's previous link plus one. 0 in the third word ends the chain.
 */
const LINK = 3;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class ChunkTags {
  #bytes: Uint8Array;
  /** For each message, the bytes and the number of tags up to and including it. */
  #totals: Uint32Array;
  /** How many messages `#totals` covers. Later messages have no tags. */
  #count = 0;
  #links = new Uint32Array(0);
  /** For each bucket, its newest link plus one. */
  #heads = new Uint32Array(0);
  /** How many messages the index covers. */
  #indexed = 0;

  /** @param before the tags of the previous chunk, whose size this one will probably reach */
  constructor(before: ChunkTags | null = null) {
    this.#bytes = new Uint8Array(before === null ? 0 : before.#bytesBefore(before.#count));
    this.#totals = new Uint32Array(before === null ? 0 : 2 * before.#count);
  }

  #bytesBefore(index: number): number {
    const count = Math.min(index, this.#count);
    return count === 0 ? 0 : (this.#totals[2 * count - 2] as number);
  }

  #tagsBefore(index: number): number {
    const count = Math.min(index, this.#count);
    return count === 0 ? 0 : (this.#totals[2 * count - 1] as number);
  }

  /** What the tags of the first `count` messages count towards the size of a log. */
  sizeBefore(count: number): number {
    return this.#bytesBefore(count) + TAG_OVERHEAD_BYTES * this.#tagsBefore(count);
  }

  get isFull(): boolean {
    const count = this.#count;
    return (
      this.#tagsBefore(count) >= CHUNK_TAGS_MAX || this.#bytesBefore(count) >= CHUNK_TAG_BYTES_MAX
    );
  }

  /** The tag string of the message at `index`. */
  at(index: number): string {
    const [start, end] = [this.#bytesBefore(index), this.#bytesBefore(index + 1)];
    return start === end ? '' : decodeTags(this.#bytes, start, end);
  }

  /** Drops the tags from the message at `index` on, which must not have been indexed. */
  dropFrom(index: number): void {
    this.#count = Math.min(this.#count, index);
  }

  /**
   * Sets the tag string of the message at `index`. It must not be empty, and no later message may
   * have tags.
   */
  add(index: number, tags: string): void {
    const start = this.#reserve(index, tags.length);
    const bytes = this.#bytes;
    for (let i = 0; i < tags.length; i += 1) {
      const code = tags.charCodeAt(i);
      if (code > 0x7f) {
        const encoded = encoder.encode(tags);
        this.addBytes(index, encoded, 0, encoded.length);
        return;
      }
      bytes[start + i] = code;
    }
    this.#finish(index, start, start + tags.length);
  }

  /** As `add`, from the UTF-8 at `start..end - 1`. */
  addBytes(index: number, source: Uint8Array, start: number, end: number): void {
    const at = this.#reserve(index, end - start);
    for (let i = start; i < end; i += 1) this.#bytes[at + i - start] = source[i] as number;
    this.#finish(index, at, at + end - start);
  }

  /** Makes room for the message at `index`, and returns the offset of its tags. */
  #reserve(index: number, bytes: number): number {
    const start = this.#bytesBefore(index);
    if (start + bytes > this.#bytes.length)
      this.#bytes = grown(this.#bytes, start + bytes, Uint8Array);
    if (2 * index + 2 > this.#totals.length)
      this.#totals = grown(this.#totals, 2 * index + 2, Uint32Array);
    return start;
  }

  #finish(index: number, start: number, end: number): void {
    let tags = this.#tagsBefore(index);
    for (let skipped = this.#count; skipped < index; skipped += 1) {
      this.#totals[2 * skipped] = start;
      this.#totals[2 * skipped + 1] = tags;
    }
    for (let at = start; at < end; at += 1) if (this.#bytes[at] === COMMA) tags += 1;
    this.#totals[2 * index] = end;
    this.#totals[2 * index + 1] = tags + 1;
    this.#count = index + 1;
  }

  /** A copy with the tags of only the first `count` messages. */
  shortened(count: number): ChunkTags {
    const copy = new ChunkTags();
    copy.#bytes = this.#bytes.slice();
    copy.#totals = this.#totals.slice();
    copy.#count = Math.min(count, this.#count);
    return copy;
  }

  /** Visits the hash of each tag of the messages `first..end - 1`, in order. */
  forEachHash(
    first: number,
    end: number,
    key: HashKey,
    visit: (hash: number, index: number) => void,
  ): void {
    const bytes = this.#bytes;
    for (let index = first; index < Math.min(end, this.#count); index += 1) {
      const last = this.#bytesBefore(index + 1);
      for (let start = this.#bytesBefore(index), at = start; start < last; start = at + 1) {
        for (at = start; at < last && bytes[at] !== COMMA;) at += 1;
        visit(halfSipHash(bytes, start, at, key), index);
      }
    }
  }

  /**
   * Extends the index to the first `count` messages, and returns how many tags that has added. The key
   * must always be the same.
   */
  indexUpTo(count: number, key: HashKey): number {
    if (count <= this.#indexed) return 0;
    const before = this.#tagsBefore(this.#indexed);
    let link = before;
    const needed = this.#tagsBefore(count);
    if (LINK * needed > this.#links.length) {
      const capacity = Math.max(needed, Math.min(2 * link, CHUNK_TAGS_MAX));
      const links = new Uint32Array(LINK * capacity);
      const heads = new Uint32Array(capacity);
      links.set(this.#links);
      this.#links = links;
      this.#heads = heads;
      for (let old = 0; old < link; old += 1) this.#chain(old);
    }
    this.forEachHash(this.#indexed, count, key, (hash, index) => {
      this.#links[LINK * link] = hash;
      this.#links[LINK * link + 1] = index;
      this.#chain(link);
      link += 1;
    });
    this.#indexed = count;
    return needed - before;
  }

  #chain(link: number): void {
    const bucket = (this.#links[LINK * link] as number) % this.#heads.length;
    this.#links[LINK * link + 2] = this.#heads[bucket] as number;
    this.#heads[bucket] = link + 1;
  }

  /**
   * Whether the index covers `count` messages, and shows that none of them has any of these hashes.
   */
  lacksAll(hashes: readonly number[], count: number): boolean {
    if (this.#indexed < count) return false;
    const links = this.#links;
    const heads = this.#heads;
    for (const hash of hashes) {
      for (let next = heads[hash % heads.length] as number; next > 0;) {
        if (links[LINK * (next - 1)] === hash) return false;
        next = links[LINK * (next - 1) + 2] as number;
      }
    }
    return true;
  }

  /** The indexed messages at `first..last` that have a tag with this hash, ascending. */
  messagesWith(hash: number, first: number, last: number): number[] {
    const links = this.#links;
    const found: number[] = [];
    let previous = -1;
    let next = this.#heads.length === 0 ? 0 : (this.#heads[hash % this.#heads.length] as number);
    while (next > 0) {
      const at = LINK * (next - 1);
      const index = links[at + 1] as number;
      if (index < first) break;
      if (links[at] === hash && index <= last && index !== previous) {
        found.push(index);
        previous = index;
      }
      next = links[at + 2] as number;
    }
    return found.reverse();
  }
}

/** The last decoded tag string that is ASCII. */
let lastAscii = '';

/** Decoding is slow, and neighbouring messages often have the same tags, such as only their writer. */
function decodeTags(bytes: Uint8Array, start: number, end: number): string {
  let isSame = end - start === lastAscii.length;
  for (let at = start; isSame && at < end; at += 1)
    isSame = bytes[at] === lastAscii.charCodeAt(at - start);
  if (isSame) return lastAscii;
  const tags = decoder.decode(bytes.subarray(start, end));
  if (tags.length === end - start) lastAscii = tags;
  return tags;
}

/**
 * A copy with at least `length` items. It grows by only a quarter, so a full chunk wastes little
 * memory.
 */
function grown<List extends Uint8Array | Uint32Array>(
  list: List,
  length: number,
  Type: new (length: number) => List,
): List {
  const copy = new Type(Math.max(length, 64 + Math.ceil(1.25 * list.length)));
  copy.set(list);
  return copy;
}
