/** Loads entries from disk for a frame or a response, without blocking other requests. */
import type { Log } from '../core/log/log.ts';

/**
 * Loads about `bytesMax` bytes of entries from `from` on. Resolves with the last seq, at most `to`,
 * that should be read next. The log may change meanwhile, so the caller must check it again.
 */
export function prefetch(log: Log, from: number, to: number, bytesMax: number): Promise<number> {
  return new Promise((resolve) => {
    if (log.cold === null || from > log.coldLength) resolve(to);
    else log.cold.prefetch(from, to, bytesMax, resolve);
  });
}
