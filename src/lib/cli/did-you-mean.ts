/** Suggests a correction for a mistyped command or option. */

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

/**
 * Whether at most `edits` insertions, deletions, substitutions or adjacent swaps turn `from` into
 * `to`.
 */
function isWithinEditDistance(edits: number, from: string, to: string): boolean {
  if (from === '' || to === '') return from.length + to.length <= edits;
  if (from[0] === to[0]) return isWithinEditDistance(edits, from.slice(1), to.slice(1));
  if (edits === 0) return false;
  const isSwapped = from[0] === to[1] && from[1] === to[0];
  return (
    isWithinEditDistance(edits - 1, from.slice(1), to) ||
    isWithinEditDistance(edits - 1, from, to.slice(1)) ||
    isWithinEditDistance(edits - 1, from.slice(1), to.slice(1)) ||
    (isSwapped && isWithinEditDistance(edits - 1, from.slice(2), to.slice(2)))
  );
}
