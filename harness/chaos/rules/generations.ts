/**
 * Splits a consumer's history at its resets. A pull that overlaps a reset may have been served before
 * or after it, so its deliveries can excuse a missing message, but cannot violate a rule.
 */
import type { Consumer, Delivery, Reset } from '../history.ts';

/** The period from one reset to the next. */
export interface Generation {
  /** Null for the period that begins with the creation. */
  readonly reset: Reset | null;
  /** When the next reset was first sent; Infinity if there is none. */
  readonly endsAt: number;
  /** The deliveries that belong to this generation. */
  readonly certain: readonly Delivery[];
  /** Those, and the deliveries that may belong to it. */
  readonly possible: readonly Delivery[];
}

export function splitAtResets(
  deliveries: Consumer['deliveries'],
  resets: readonly Reset[],
): Generation[] {
  return [null, ...resets].map((reset, index) => {
    const begin = reset ?? { sentAt: 0, at: 0 };
    const end = resets[index] ?? { sentAt: Number.POSITIVE_INFINITY, at: Number.POSITIVE_INFINITY };
    const possible = deliveries.filter(({ sentAt, at }) => at >= begin.sentAt && sentAt <= end.at);
    const certain = possible.filter(({ sentAt, at }) => sentAt > begin.at && at < end.sentAt);
    return { reset, endsAt: end.sentAt, certain, possible };
  });
}

/** Returns a function that finds the deliveries of a seq, in the order of their arrival. */
export function indexBySeq(deliveries: readonly Delivery[]): (seq: number) => readonly Delivery[] {
  const bySeq = new Map<number, Delivery[]>();
  for (const one of deliveries) bySeq.set(one.seq, [...(bySeq.get(one.seq) ?? []), one]);
  return (seq) => bySeq.get(seq) ?? [];
}
