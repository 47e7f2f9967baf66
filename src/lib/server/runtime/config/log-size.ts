/** Reconciles `MAX_LOG_BYTES` with the retention settings. */
import { MESSAGE_BYTES_MIN, RETENTION_LAG_SHARE } from '../../core/log-limit.ts';
import { KEEP_ALL, type RetentionLimits } from '../../core/retention.ts';
import { estimateMemory, logBytesWithin, logMemoryWithin } from '../process/memory-limit.ts';

/**
 * The default of `MAX_LOG_BYTES` under a memory limit, in bytes. Only `RETAIN_BYTES` alone has a size
 * that is known in advance. The core lets the log exceed the default for any other retention.
 */
export function defaultLogBytes(memoryLimitBytes: number, retention = KEEP_ALL): number {
  const retainedBytes = retention.messages + retention.ms === 0 ? retention.bytes : 0;
  const withLag = Math.ceil(retainedBytes / (1 - RETENTION_LAG_SHARE));
  return Math.max(
    logBytesWithin(memoryLimitBytes),
    Math.min(withLag, logMemoryWithin(memoryLimitBytes)),
  );
}

interface SizeSettings {
  readonly logBytesMax: number;
  readonly isLogLimitDerived?: boolean;
  readonly retention?: RetentionLimits;
}

/** Returns advice if a retention setting cannot take effect within the limits; otherwise null. */
export function checkRetentionFits(
  { logBytesMax, isLogLimitDerived, retention = KEEP_ALL }: SizeSettings,
  memoryLimitBytes: number | null,
): string | null {
  const sizes = [
    ['RETAIN_BYTES', retention.bytes],
    ['RETAIN_MESSAGES', retention.messages * MESSAGE_BYTES_MIN],
  ] as const;
  for (const [name, bytes] of sizes) {
    if (bytes === 0 || logBytesMax === 0) continue;
    if (!isLogLimitDerived && bytes >= logBytesMax)
      return `the log is full before ${name} trims it, and appends then get 507: raise MAX_LOG_BYTES, or lower ${name} if the log has only jobs`;
    if (isLogLimitDerived && estimateMemory(bytes) > (memoryLimitBytes as number))
      return `the log may run out of memory before ${name} trims it, and appends then get 507: raise the memory limit, set DATA_DIR, or lower ${name} if the log has only jobs`;
  }
  return null;
}
