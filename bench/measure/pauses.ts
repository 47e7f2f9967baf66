/** The longest event loop pauses of a node, measured inside its process. Works only on Node.js. */
import { settings } from '../settings.ts';
import type { Started } from './processes.ts';

const isMeasured = settings.runtime[0]?.endsWith('node') ?? false;

/** Start a node with these options to measure its pauses. */
export const MEASURING_PAUSES: readonly string[] = isMeasured
  ? ['--import', './bench/targets/event-loop-monitor.ts']
  : [];

/** In ms; null if it was not measured. */
export interface LongestPause {
  readonly all: number | null;
  /** Excluding the time spent waiting for a core. */
  readonly own: number | null;
}

/** Stops a node and returns the longest pauses since its start. */
export async function longestPauseOf(node: Started): Promise<LongestPause> {
  await node.stop('SIGTERM');
  if (!isMeasured) return { all: null, own: null };
  const { maxMs, ownMaxMs } = await node.event('event-loop');
  return { all: maxMs as number, own: ownMaxMs as number };
}
