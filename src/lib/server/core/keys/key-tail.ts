/** The newest keyed entry of a log, which decides whether the next entry joins its run. */
import { hasNextDigit, stemBound } from '../../../protocol/appends/key-encoding.ts';

/**
 * How an entry is linked to the previous entry: by the same key (a batch), by the next UUID (a
 * range), or not at all. The entries of a run all have the same link.
 */
export type Link = 'batch' | 'range' | 'none';

export class KeyTail {
  #key: string;
  #seq: number;
  #link: Link;
  /** The `stemBound` of the key, computed once for a range. */
  #bound: string | null = null;

  constructor(key = '', seq = -1, link: Link = 'none') {
    this.#key = key;
    this.#seq = seq;
    this.#link = link;
  }

  get link(): Link {
    return this.#link;
  }

  copy(): KeyTail {
    return new KeyTail(this.#key, this.#seq, this.#link);
  }

  /** How an entry with this key and seq would be linked to the tail. */
  classifyLink(key: string, seq: number): Link {
    if (seq !== this.#seq + 1) return 'none';
    if (!hasNextDigit(this.#key, key)) return key === this.#key ? 'batch' : 'none';
    if (this.#link === 'batch') return 'none';
    // A key that sorts between the previous key and its `stemBound` has the same stem. These two
    // comparisons take half the time of comparing the stems as slices.
    this.#bound ??= stemBound(this.#key);
    return this.#key < key && key < this.#bound ? 'range' : 'none';
  }

  /**
   * Whether an entry with this link needs a new run. That includes an entry that repeats the last
   * key of a range: both entries then form a batch, and the range ends before them.
   */
  needsRun(link: Link): boolean {
    return link === 'none' || (link === 'batch' && this.#link === 'range');
  }

  advance(key: string, seq: number, link: Link): void {
    this.#key = key;
    this.#seq = seq;
    this.#link = link;
    if (link === 'none') this.#bound = null;
  }
}
