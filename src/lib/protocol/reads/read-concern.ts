/**
 * Which entries a read returns: all that this node has (`local`), or only committed ones, which no
 * later master can truncate (`majority`).
 */
export type ReadConcern = 'local' | 'majority';

/** A node's visible length and its committed length. */
export interface VisibleLengths {
  readonly length: number;
  readonly committed: number;
}

/** How many entries are visible at this read concern. */
export function visibleLengthFor(
  { length, committed }: VisibleLengths,
  concern: ReadConcern,
): number {
  return concern === 'majority' ? Math.min(committed, length) : length;
}
