/** The result of a filter preview. */

/** The unfinished messages. Open messages count under any filter, because a new filter keeps them. */
export interface FilterPreview {
  readonly before: number;
  readonly after: number;
  /** The part of `before` that is not in `after`. */
  readonly dropped: number;
  /** Whether the counts are lower bounds, because of `BACKLOG_MAX` or `isLate`. */
  readonly partial: boolean;
}
