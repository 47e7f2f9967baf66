/**
 * Keeps a node within its memory limit: finds the limit, derives the default of `MAX_LOG_BYTES` from
 * it, and collects garbage before it fills the remaining memory.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const MEBIBYTE = 2 ** 20;
/** The memory of an empty node (50 MiB that the OS cannot reclaim), requests and garbage. */
const RESERVED_BYTES = 88 * MEBIBYTE;
/**
 * The log's share of the remaining memory. A log takes up to twice its counted size: a message of
 * 1 MiB has a chunk, and so a huge page, to itself. The last fifth is for concurrent requests.
 */
const LOG_SHARE = 0.4;
/** Room for one message of the default maximum size, even in the smallest container. */
const LOG_BYTES_MIN = 2 * MEBIBYTE;

/** Retention may fill this share of the memory, less the reserve below. A larger node has more garbage. */
const RETAINED_SHARE = 15 / 16;
const RETAINED_RESERVE_BYTES = 80 * MEBIBYTE;
/** The share that retention may fill even in a container that is smaller than the reserve. */
const RETAINED_SHARE_MIN = 1 / 8;

/** The memory per counted byte of a typical log, which preallocates its chunks. */
const MEMORY_PER_LOG_BYTE = 1.6;

/** With more free memory than this, the runtime's own collections are early enough. */
const LOW_FREE_BYTES = 96 * MEBIBYTE;
/** While memory is low, buffers may grow by this share of the free memory between collections. */
const GROWTH_SHARE = 0.25;
/** The least growth between collections, which bounds their cost. */
const GROWTH_BYTES_MIN = 8 * MEBIBYTE;
/** An upper estimate of how fast requests allocate memory, which paces the checks. */
const ALLOCATED_BYTES_PER_MS = 2 * MEBIBYTE;
const CHECK_INTERVAL_MS_MIN = 10;
const CHECK_INTERVAL_MS_MAX = 1000;

/**
 * The lowest hard memory limit of this process's cgroup and its ancestors, in bytes; null if there
 * is none. "Unlimited" is `max` in cgroup v2, and a number near 2^63 in v1.
 *
 * `process.constrainedMemory()` is no substitute. Without a limit it returns undefined, 0, 2^64 or
 * the machine's memory, depending on the runtime, and it also reports soft limits, which never
 * kill a process.
 *
 * @param read returns the contents of a file, or '' if it cannot be read
 */
export function readMemoryLimit(read = readOrEmpty, machineBytes = totalmem()): number | null {
  const limits = read('/proc/self/cgroup')
    .split('\n')
    .flatMap(listLimitFiles)
    .map((file) => parseLimit(file, read(file)))
    .filter((bytes) => bytes > 0 && bytes <= machineBytes);
  return limits.length === 0 ? null : Math.min(...limits);
}

/**
 * The limit files for a line of `/proc/self/cgroup`, from the root down. A container may see the
 * host's path in that line, while its own cgroup is mounted as the root. In v1, `memory.stat` also
 * has the limits of the ancestors that such a mount hides.
 */
function listLimitFiles(line: string): string[] {
  const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
  if (controllers === undefined || path === undefined) return [];
  const isV2 = controllers === '';
  if (!isV2 && !controllers.split(',').includes('memory')) return [];
  const root = isV2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory';
  const files = isV2 ? ['memory.max'] : ['memory.limit_in_bytes', 'memory.stat'];
  const names = path.replace(/\/$/, '').split('/');
  return names.flatMap((_, i) =>
    files.map((file) => `${root}${names.slice(0, i + 1).join('/')}/${file}`),
  );
}

function parseLimit(file: string, text: string): number {
  if (!file.endsWith('memory.stat')) return Number(text);
  return Number(/^hierarchical_memory_limit (\d+)$/m.exec(text)?.[1]);
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** V8 gives its heap up to half of the memory, so a heap limit implies twice as much memory. */
const MEMORY_PER_HEAP = 2;

/** The memory that the budget of requests is derived from, in bytes. */
export function findUsableMemory(
  memoryLimitBytes: number | null,
  heapLimitBytes = readHeapLimit(),
  machineBytes = totalmem(),
): number {
  return Math.min(memoryLimitBytes ?? machineBytes, MEMORY_PER_HEAP * heapLimitBytes);
}

/** Bun has no such limit, and reports an estimate from its current use. */
function readHeapLimit(): number {
  if (process.versions.bun !== undefined) return Number.POSITIVE_INFINITY;
  return getHeapStatistics().heap_size_limit;
}

/** The default of `MAX_LOG_BYTES` for an in-memory log under a memory limit. Both are in bytes. */
export function logBytesWithin(memoryLimitBytes: number): number {
  return Math.max(LOG_BYTES_MIN, Math.floor((memoryLimitBytes - RESERVED_BYTES) * LOG_SHARE));
}

/** The memory that an in-memory log may use if retention keeps more than that default. Both are in bytes. */
export function logMemoryWithin(memoryLimitBytes: number): number {
  const spare = RETAINED_SHARE * memoryLimitBytes - RETAINED_RESERVE_BYTES;
  return Math.floor(Math.max(spare, RETAINED_SHARE_MIN * memoryLimitBytes));
}

/** The memory that a node needs for an in-memory log of this size. Both are in bytes. */
export function estimateMemory(logBytes: number): number {
  return RESERVED_BYTES + MEMORY_PER_LOG_BYTE * logBytes;
}

/** The runtime's memory statistics and garbage collector. */
export interface Heap {
  /** The resident memory, and the size of all buffers including garbage, in bytes. */
  usage(): { readonly rss: number; readonly arrayBuffers: number };
  collect(): void;
}

/**
 * Collects garbage early while the process is near `limitBytes`. V8 lets about 64 MiB of request
 * bodies and trimmed chunks accumulate whatever the limit is, which kills a small container.
 */
export function collectGarbageNear(limitBytes: number, heap: Heap = processHeap()): void {
  // The lowest size of the buffers since the last early collection.
  let liveBytes = Number.POSITIVE_INFINITY;
  const check = () => {
    let delayMs = CHECK_INTERVAL_MS_MIN;
    try {
      const { rss, arrayBuffers } = heap.usage();
      const freeBytes = limitBytes - rss;
      const spareBytes = freeBytes - LOW_FREE_BYTES;
      const growthBytesMax = Math.max(GROWTH_BYTES_MIN, freeBytes * GROWTH_SHARE);
      delayMs = Math.max(delayMs, spareBytes / ALLOCATED_BYTES_PER_MS);
      liveBytes = Math.min(liveBytes, arrayBuffers);
      if (spareBytes < 0 && arrayBuffers - liveBytes > growthBytesMax) {
        heap.collect();
        liveBytes = heap.usage().arrayBuffers;
      }
    } catch {
      // Reading the usage opens a file, which fails while the process is out of descriptors.
    }
    setTimeout(check, Math.min(delayMs, CHECK_INTERVAL_MS_MAX)).unref();
  };
  check();
}

/** The heap of this process. */
export function processHeap(): Heap {
  const usage = () => process.memoryUsage();
  const { Bun } = globalThis as { Bun?: { gc(isSynchronous: boolean): void } };
  if (Bun !== undefined) return { usage, collect: () => Bun.gc(true) };
  let gc: Collector | undefined;
  const collect = () => {
    gc ??= exposeCollector();
    // Buffers are freed in the background. A further, cheap collection waits for that.
    gc();
    gc({ type: 'minor' });
  };
  return { usage, collect };
}

type Collector = (options?: { type: 'minor' }) => void;

/** Returns V8's `gc` function, which only contexts created after the flag is set have. */
function exposeCollector(): Collector {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc');
}
