/**
 * Ballots order the incarnations of masters. A starting master takes a higher epoch (Raft: term)
 * than any it has seen. Two masters that start without seeing each other can take the same epoch,
 * so each incarnation also has a unique id, its writer, which breaks the tie as in a Paxos ballot
 * number. Without the writer, two different logs of the same epoch would be indistinguishable and
 * could be mixed.
 */

export interface Ballot {
  readonly epoch: number;
  /** The id of the master's incarnation; empty if unspecified, as in a hand-written frame. */
  readonly writer: string;
}

/**
 * The highest epoch, 2^48. Larger values are rejected on every input: a single frame with the
 * largest integer would leave no epoch for the next master. At 1,000 master changes per second, a
 * cluster reaches it in 9,000 years.
 */
export const EPOCH_MAX = 2 ** 48;

/** The ballot of a node that has not seen any master. */
export const NO_BALLOT: Ballot = { epoch: 0, writer: '' };

/**
 * Negative if `a` is older than `b`, positive if it is newer. A ballot without a writer is the
 * oldest of its epoch.
 */
export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.epoch !== b.epoch) return a.epoch - b.epoch;
  if (a.writer === b.writer) return 0;
  return a.writer < b.writer ? -1 : 1;
}

/** Whether both epoch and writer are equal; false if `a` is undefined. */
export function isSameBallot(a: Ballot | undefined, b: Ballot): boolean {
  return a !== undefined && compareBallots(a, b) === 0;
}

/**
 * Whether `received` counts as the `known` ballot. An empty writer in `received` matches every
 * writer of its epoch.
 */
export function ballotMatches(received: Ballot, known: Ballot): boolean {
  return (
    received.epoch === known.epoch && (received.writer === known.writer || received.writer === '')
  );
}

/** Whether the two can be the same ballot: `ballotMatches` in either direction. */
export function ballotsCompatible(a: Ballot, b: Ballot): boolean {
  return ballotMatches(a, b) || ballotMatches(b, a);
}

/** The newer of two ballots; `a` if they are equal. */
export function newerBallot(a: Ballot, b: Ballot): Ballot {
  return compareBallots(a, b) < 0 ? b : a;
}

/** Whether `value` is a valid epoch for a master: an integer from 1 to `EPOCH_MAX`. */
export function isEpoch(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1 && (value as number) <= EPOCH_MAX;
}

/**
 * Returns a ballot for `writer` that is newer than `seen`. At `EPOCH_MAX` it keeps the epoch and
 * uses a writer id that sorts after the one seen. That id ends with `writer`, so it is still
 * unique.
 */
export function nextBallot(seen: Ballot, writer: string): Ballot {
  if (seen.epoch < EPOCH_MAX) return { epoch: seen.epoch + 1, writer };
  const sortsAfter = seen.writer < writer;
  return {
    epoch: EPOCH_MAX,
    writer: sortsAfter ? writer : `${prefixSortingAfter(seen.writer)}${writer}`,
  };
}

/**
 * A short prefix that sorts after `name`; `name` itself if none of its characters can be
 * incremented.
 */
function prefixSortingAfter(name: string): string {
  for (let i = 0; i < name.length; i += 1) {
    const code = name.charCodeAt(i);
    // The code units from 0xd800 on are surrogates, which are not valid on their own.
    if (code < 0xd7ff) return `${name.slice(0, i)}${String.fromCharCode(code + 1)}`;
  }
  return name;
}
