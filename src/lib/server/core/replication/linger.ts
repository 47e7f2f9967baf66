/**
 * How long a frame lingers to collect more messages. Regardless of its size, a frame costs both
 * ends about as much as ten appends, so a steady flow of messages is batched as in Nagle's
 * algorithm (RFC 896). The first message after an idle period is sent immediately.
 *
 * A secondary is spare if the nodes that are ahead of it suffice for every waiting client. Its
 * frames linger too. If one of those nodes hangs, the clients wait for that linger time once, and
 * then the spare secondary is ahead.
 */

export interface Linger {
  /**
   * The linger time for awaited entries while an earlier frame is unacknowledged, or while the
   * secondary is spare, in ms.
   */
  readonly awaitedMs: number;
  /** The interval between frames while no client waits for their entries, in ms. */
  readonly unawaitedMs: number;
}

/** What the clients of a master wait for. */
export interface Demand {
  /** The largest seq that a client waits for or has waited for. */
  lastAwaited(): number;
  /** The largest write concern of a waiting append, but at least the majority that commits it. */
  nodesNeeded(): number;
  /** The id of the newest leadership check if a majority has not confirmed it yet; otherwise 0. */
  awaitedCheck(): number;
}

export const LINGER: Linger = { awaitedMs: 2, unawaitedMs: 10 };

/** The maximum linger time for a read replica, in ms. */
const READER_LINGER_MS_MAX = 1000;

/**
 * How long after the previous frame a frame that is not full may be sent, in ms.
 *
 * @param readers the number of read replicas if the frame is for one, otherwise 0; together they
 *   get no more frames than one member
 * @param inFlight the number of unacknowledged frames that have entries
 * @param isSpare called only if the result depends on it, because it compares all members
 */
export function lingerMs(
  linger: Linger,
  readers: number,
  inFlight: number,
  isAwaited: boolean,
  isSpare: () => boolean,
): number {
  if (readers > 0) return Math.min(readers * linger.unawaitedMs, READER_LINGER_MS_MAX);
  if (!isAwaited) return linger.unawaitedMs;
  return inFlight === 0 && !isSpare() ? 0 : linger.awaitedMs;
}
