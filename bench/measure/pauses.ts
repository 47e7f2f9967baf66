/** The longest event loop pauses of a node, measured inside its process. Works only on Node.js. */
import { settings } from '../settings.ts';
import { type MeasuredProcess, until } from './processes.ts';

const isMeasured = settings.runtime[0]?.endsWith('node') ?? false;

/** Start a node with these options to measure its pauses. */
export const MEASURING_PAUSES: readonly string[] = isMeasured
  ? ['--import', './bench/targets/event-loop-monitor.ts']
  : [];

/** With this environment, a pause is underestimated by at most 1 ms instead of 5. */
export const FINE_PAUSES = { PAUSE_SAMPLE_MS: 1 } as const;

/** In ms; null if it was not measured. */
export interface LongestPause {
  readonly total: number | null;
  /** Excluding the time spent waiting for a core. */
  readonly onCpu: number | null;
}

/** Stops a node and returns the longest pauses since its start. */
export async function stopAndReadPauses(node: MeasuredProcess): Promise<LongestPause> {
  await node.stop('SIGTERM');
  if (!isMeasured) return { total: null, onCpu: null };
  const { maxMs, ownMaxMs } = await node.waitForEvent('event-loop');
  return { total: maxMs as number, onCpu: ownMaxMs as number };
}

/** The longest pauses during `work`, in ms. The node must have been started with the monitor. */
export async function longestPauseDuring(
  node: MeasuredProcess,
  work: () => Promise<unknown>,
): Promise<Record<keyof LongestPause, number>> {
  const endPeriod = () => {
    const signalledAt = performance.now();
    node.signal('SIGUSR2');
    const report = async () =>
      node.logged('event-loop-period', ({ at }) => at > signalledAt) ?? null;
    return until('the event loop monitor', report);
  };
  await endPeriod();
  await work();
  const { maxMs, ownMaxMs } = await endPeriod();
  return { total: maxMs as number, onCpu: ownMaxMs as number };
}
