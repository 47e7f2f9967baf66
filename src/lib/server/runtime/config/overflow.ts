/** The default of `MAX_OVERFLOW_BYTES`. */
import { logBytesWithin } from '../process/memory-limit.ts';

/** With its key, the result of a short message is several times as large as that message. */
const LOG_FACTOR = 10;
/** Room for large results, even if the log's limit is small. */
const BYTES_MIN = 64 * 2 ** 20;
/**
 * A log in memory may exceed the default of `MAX_LOG_BYTES` by this share. It then takes the memory
 * that is set aside for the requests of producers, which are rejected meanwhile.
 */
const MEMORY_SHARE = 0.25;

/** @param memoryBytes the node's memory, if the log is kept there */
export function defaultOverflowBytes(
  logBytesMax: number,
  memoryBytes = Number.POSITIVE_INFINITY,
): number {
  const wanted = Math.max(BYTES_MIN, LOG_FACTOR * logBytesMax);
  const spare = (1 + MEMORY_SHARE) * logBytesWithin(memoryBytes) - logBytesMax;
  return Math.floor(Math.min(wanted, Math.max(spare, MEMORY_SHARE * logBytesMax)));
}
