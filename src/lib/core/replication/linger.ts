/**
 * How long a frame waits for more messages to travel with it. A frame costs both its ends as much as
 * some ten appends, whatever it carries; so while messages keep coming they share frames, as small
 * packets do by Nagle's algorithm (RFC 896). What comes after a quiet time goes at once.
 */

export interface Linger {
  /** While a frame has no ack, the next one with something a client waits for may wait so long, in ms. */
  readonly awaitedMs: number;
  /** The same from frame to frame while no client waits for what they carry, in ms. */
  readonly unawaitedMs: number;
}

export const LINGER: Linger = { awaitedMs: 2, unawaitedMs: 10 };

/** A frame for a reader waits no longer than this, in ms. */
const READER_LINGER_MS_MAX = 1000;

/**
 * How long after the last frame the next one may go, if it is not full, in ms.
 *
 * @param readers how many readers there are, if it is for one: together they get no more frames than one member
 * @param inFlight how many frames have no ack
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
