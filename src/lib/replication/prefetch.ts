/** Lets a response wait for entries on disk without blocking other requests. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../core/log/log.ts';
import { PREFETCH_BYTES, PREFETCH_PAUSE_MS } from './limits.ts';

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

/**
 * Returns a `prefetch` for a client's long read, which ends at `to`. While the log grows, the read
 * takes smaller steps and pauses between them, so that appends keep most of the CPU.
 */
export function pacedPrefetch(log: Log, to: number): (from: number) => Promise<number> {
  let { length } = log;
  return async (from) => {
    if (log.length === length) return prefetch(log, from, to, PREFETCH_BYTES);
    length = log.length;
    await sleep(PREFETCH_PAUSE_MS);
    return prefetch(log, from, to, PREFETCH_BYTES / 2);
  };
}
