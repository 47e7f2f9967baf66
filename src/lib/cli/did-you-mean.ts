/** Suggests a correction for a mistyped command or option. */
import { isWithinEditDistance } from '../sdk/client/edit-distance.ts';

/**
 * The first word with the smallest edit distance. Null if every word needs more than two edits, or
 * more than one per three letters.
 */
export function didYouMean(typed: string, words: readonly string[]): string | null {
  const word = typed.toLowerCase();
  for (const edits of [0, 1, 2]) {
    const found = words.find(
      (candidate) => candidate.length >= 3 * edits && isWithinEditDistance(edits, word, candidate),
    );
    if (found !== undefined) return found;
  }
  return null;
}
