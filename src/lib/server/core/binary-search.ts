/** The binary search that all sorted lists share. */

/**
 * The first integer in `from..end - 1` for which `isReached` is true; `end` if there is none. Once
 * true, `isReached` must be true for all greater integers. Requires `from <= end`. The bounds may
 * be seqs, which can exceed 32 bits.
 */
export function firstWhere(
  from: number,
  end: number,
  isReached: (index: number) => boolean,
): number {
  let low = from;
  let high = end;
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    if (isReached(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
