/** Compares a possibly mistyped name with a real one. */

/**
 * Whether at most `edits` insertions, deletions, substitutions or adjacent swaps turn `from` into
 * `to`.
 */
export function isWithinEditDistance(edits: number, from: string, to: string): boolean {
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
