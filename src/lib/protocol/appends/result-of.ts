/**
 * The preferences that mark appends as a worker's results: `result-of=<Log-Id of the pull>`, and `replayed` for
 * such deliveries. They are the same for many results, which can therefore share a request. Unlike a
 * header of their own, they pass every CORS preflight.
 */

export interface ResultOf {
  /** Percent-encoded, as in `Log-Id`. */
  readonly logId: string;
  readonly isReplayed: boolean;
}

export function formatResultOf({ logId, isReplayed }: ResultOf): string {
  return `result-of=${logId}${isReplayed ? ', replayed' : ''}`;
}
