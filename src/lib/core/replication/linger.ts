/**
 * How long a frame lingers to collect more messages. Regardless of its size, a frame costs both
 * ends about as much as ten appends, so a steady flow of messages is batched as in Nagle's
 * algorithm (RFC 896). The first message after an idle period is sent immediately.
 */

export interface Linger {
  /**
   * The linger time for entries that a client waits for, while an earlier frame is unacknowledged,
   * in ms.
   */
  readonly awaitedMs: number;
  /** The interval between frames while no client waits for their entries, in ms. */
  readonly unawaitedMs: number;
}

export const LINGER: Linger = { awaitedMs: 2, unawaitedMs: 10 };

/** The maximum linger time for a read replica, in ms. */
const READER_LINGER_MS_MAX = 1000;

/**
 * How long after the previous frame a frame that is not full may be sent, in ms.
 *
 * @param readers the number of read replicas if the frame is for one, otherwise 0; together they
 *   get no more frames than one member
 * @param inFlight the number of unacknowledged frames
 */
export function lingerMs(
  linger: Linger,
  readers: number,
  inFlight: number,
  isAwaited: boolean,
): number {
  if (readers > 0) return Math.min(readers * linger.unawaitedMs, READER_LINGER_MS_MAX);
  if (!isAwaited) return linger.unawaitedMs;
  return inFlight === 0 ? 0 : linger.awaitedMs;
}
