/**
 * Predicts which reads a node would decline as lines. A declined line costs an extra round trip, and the node's work
 * up to the limit. Only the node knows the size of a result, so the client goes by earlier ones.
 */
import type { DeclineReason } from '../../../protocol/reads/read-lines.ts';

/** Escaping a longer result can cost more than a request, so such a read counts as declined. */
const RESULT_CHARACTERS_MAX = 16 * 1024;
/** The number of paths that are remembered as too large. The oldest is forgotten first. */
const PATHS_MAX = 256;
/** The number of reads that are sent as requests after a decline. It doubles while lines are declined in a row. */
const SKIPPED_READS_MIN = 8;
const SKIPPED_READS_MAX = 256;

export class DeclinedReads {
  /** A log only grows, so the same read stays too large. */
  readonly #largePaths = new Set<string>();
  /** Covers large reads that differ in their paths, such as the first loads of many entities. */
  #readsToSkip = 0;
  #nextSkip = SKIPPED_READS_MIN;

  /** Counts a read. Returns whether it should be a request. */
  skips(path: string): boolean {
    if (this.#largePaths.size > 0 && this.#largePaths.has(path)) return true;
    if (this.#readsToSkip === 0) return false;
    this.#readsToSkip -= 1;
    return true;
  }

  noteServed(path: string, characters: number): void {
    if (characters > RESULT_CHARACTERS_MAX) this.noteDeclined(path, 'too-large');
    else this.#nextSkip = SKIPPED_READS_MIN;
  }

  noteDeclined(path: string, reason: DeclineReason | undefined): void {
    this.#readsToSkip = Math.max(this.#readsToSkip, this.#nextSkip);
    this.#nextSkip = Math.min(2 * this.#nextSkip, SKIPPED_READS_MAX);
    if (reason !== 'too-large') return;
    const paths = this.#largePaths.add(path);
    const [oldest = ''] = paths;
    if (paths.size > PATHS_MAX) paths.delete(oldest);
  }
}
