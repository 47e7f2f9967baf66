/**
 * Marks an idempotency key as that of a worker's result while the result is being appended. The mark is no option
 * of `append`, because a subclass that overrides `append` could drop an option, or forward it to another log.
 */

export interface ResultMark {
  /** The value of `formatResultOf`. */
  readonly preferences: string;
  /** The worker's nodes. A client that has none of them appends to another log on purpose. */
  readonly nodes: readonly string[];
}

const marks = new Map<string, ResultMark>();

export function markResult(key: string, mark: ResultMark): void {
  marks.set(key, mark);
}

/** Keeps the mark of a later delivery with the same key. */
export function unmarkResult(key: string, mark: ResultMark): void {
  if (marks.get(key) === mark) marks.delete(key);
}

/** The preferences of an append with this key to these nodes; undefined if it is no result. */
export function findResultPreferences(key: string, nodes: readonly string[]): string | undefined {
  const mark = marks.get(key);
  return mark?.nodes.some((url) => nodes.includes(url)) ? mark.preferences : undefined;
}
