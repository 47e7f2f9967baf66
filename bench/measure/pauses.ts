/** The longest event loop pauses of a node, measured inside its process. Works only on Node.js. */
import { settings } from '../settings.ts';
import type { ServerProcess } from './processes.ts';

const isMeasured = settings.runtime[0]?.endsWith('node') ?? false;

/** Start a node with these options to measure its pauses. */
export const MEASURING_PAUSES: readonly string[] = isMeasured
  ? ['--import', './bench/targets/event-loop-monitor.ts']
  : [];

/** In ms; null if it was not measured. */
export interface LongestPause {
  readonly total: number | null;
  /** Excluding the time spent waiting for a core. */
  readonly onCpu: number | null;
}

/** Stops a node and returns the longest pauses since its start. */
export async function longestPauseOf(node: ServerProcess): Promise<LongestPause> {
  await node.stop('SIGTERM');
  if (!isMeasured) return { total: null, onCpu: null };
  const { maxMs, ownMaxMs } = await node.event('event-loop');
  return { total: maxMs as number, onCpu: ownMaxMs as number };
}
