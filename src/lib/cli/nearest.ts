/** Suggests a correction for a mistyped command or option. */

/**
 * The first word with the smallest edit distance. Null if every word needs more than two edits, or
 * more than one per three letters.
 */
export function nearest(typed: string, words: readonly string[]): string | null {
  const word = typed.toLowerCase();
  for (const edits of [0, 1, 2]) {
    const found = words.find((one) => one.length >= 3 * edits && isWithin(edits, word, one));
    if (found !== undefined) return found;
  }
  return null;
}

/**
 * Whether at most `edits` insertions, deletions, substitutions or adjacent swaps turn `from` into
 * `to`.
 */
function isWithin(edits: number, from: string, to: string): boolean {
  if (from === '' || to === '') return from.length + to.length <= edits;
  if (from[0] === to[0]) return isWithin(edits, from.slice(1), to.slice(1));
  if (edits === 0) return false;
  const isSwapped = from[0] === to[1] && from[1] === to[0];
  return (
    isWithin(edits - 1, from.slice(1), to) ||
    isWithin(edits - 1, from, to.slice(1)) ||
    isWithin(edits - 1, from.slice(1), to.slice(1)) ||
    (isSwapped && isWithin(edits - 1, from.slice(2), to.slice(2)))
  );
}
