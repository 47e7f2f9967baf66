/**
 * Sizes the libuv threadpool, which runs DNS lookups and file syncs. A lookup blocks its thread for
 * as long as the DNS server is unresponsive. libuv lets lookups use at most half of the pool, so
 * two threads are added per hostname.
 */

/** libuv's default pool size. */
const DEFAULT_THREADS = 4;
/** The maximum number of added threads. More do not speed up the OS resolver. */
const EXTRA_THREADS_MAX = 124;

/**
 * Sets `UV_THREADPOOL_SIZE` for this many hostnames, unless it is already set. Has no effect once
 * the pool has been used, as it has by a loader such as tsx.
 */
export function sizeThreadpool(hostnames: number, environment: NodeJS.ProcessEnv): void {
  if (hostnames === 0 || environment.UV_THREADPOOL_SIZE !== undefined) return;
  environment.UV_THREADPOOL_SIZE = String(
    DEFAULT_THREADS + Math.min(2 * hostnames, EXTRA_THREADS_MAX),
  );
}
