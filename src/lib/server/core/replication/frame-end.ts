/**
 * Chooses frame boundaries. A frame has a bounded size, and never splits a keyed append. An append
 * that exceeds the limits gets a frame of its own, so nothing else adds to that frame's size.
 */

import type { LogKeys } from '../keys/log-keys.ts';
import type { Log } from '../log/log.ts';

/** The maximum bytes of messages in a frame. A larger message or keyed append is sent alone. */
export const FRAME_MESSAGE_BYTES_MAX = 1024 * 1024;
/** The maximum number of messages in a frame, which bounds the size of their idempotency keys. */
export const FRAME_MESSAGES_MAX = 16_384;

/** The last seq of the frame that begins at `from`, in a log of `length` entries. */
export function frameEnd(
  log: Log,
  keys: LogKeys,
  from: number,
  length: number,
  bytesMax = FRAME_MESSAGE_BYTES_MAX,
): number {
  const last = Math.min(length, from + FRAME_MESSAGES_MAX - 1);
  const end = log.pageEnd(from, last, bytesMax);
  const runEnd = keys.runEnd(end);
  if (runEnd === end) return end;
  const runStart = keys.runStart(end);
  return runStart > from ? runStart - 1 : Math.min(runEnd, length);
}
