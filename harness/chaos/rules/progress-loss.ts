/**
 * Decides whether faults may have undone a consumer's progress.
 *
 * A majority stores the progress in memory when a pull returns, and on disk about a second later.
 * Losing it takes two faults. First, a node of that majority restarts before it has saved the
 * progress. Second, the next master recovers from that node, while the rest of that majority is
 * unreachable or has restarted too.
 *
 * A fixed master waits for every reachable secondary, so the history must show the second fault. An
 * election ends with the first majority that responds, so a slow member is enough.
 */
import type { Consumer, History, Interval } from '../history.ts';

/** The time to write progress to disk, in ms: a second, and a margin for slow machines. */
const SAVE_MS = 5000;
/** The test and the nodes may notice a node's return this far apart, in ms. */
const NOTICE_MS = 1500;

/** A restart: the node lost its memory between `from` and `to`, and was listening at `backAt`. */
interface Restart extends Interval {
  readonly backAt: number;
}

/** Whether progress that was made between `from` and `to` may have been lost by the time `at`. */
export function mayLoseProgress(
  history: History,
  consumer: Consumer,
  from: number,
  to: number,
  at: number,
): boolean {
  const { master, outages, diskFaults } = history;
  const restarts = collectRestarts(history);
  const hasOtherFault = (node: string) =>
    [...outages, ...diskFaults.filter(({ what }) => what !== 'full')].some(
      (fault) => fault.node !== node && overlaps(fault, from - NOTICE_MS, at),
    );
  return restarts.some(
    (restart) =>
      overlaps(restart, from, at) &&
      restart.backAt <= at + NOTICE_MS &&
      !isSaved(history, consumer, restart, from, to) &&
      (master === null || hasOtherFault(restart.node)),
  );
}

/** Whether the node's disk must have had the progress when the node restarted. */
function isSaved(
  { mode, outages, diskFaults, trims, isRetained }: History,
  { settings }: Consumer,
  restart: Restart,
  from: number,
  to: number,
): boolean {
  if (mode === 'memory' || restart.what === 'wiped' || restart.from <= to + SAVE_MS) return false;
  // On a full disk a trim can overtake the saved state, whose open messages then have unknown keys.
  // A consumer with `orderBy` begins again at the start of the log.
  const wasFull = diskFaults.some((fault) => fault.what === 'full' && fault.from <= restart.to);
  const isTrimmed = isRetained || trims.some(({ sentAt }) => sentAt <= restart.to);
  if (settings.orderBy !== null && isTrimmed && wasFull) return false;
  const delays = [...outages.filter(({ what }) => what === 'frozen'), ...diskFaults];
  return !delays.some(
    (fault) => fault.node === restart.node && overlaps(fault, from, to + SAVE_MS),
  );
}

function collectRestarts({ kills, outages, diskFaults }: History): Restart[] {
  const backAt = ({ node, from, to }: Interval) =>
    outages.find((down) => down.node === node && down.what === 'down' && overlaps(down, from, from))
      ?.to ?? to;
  return [...kills, ...diskFaults.filter(({ what }) => what !== 'full')].map((restart) => ({
    ...restart,
    // The interval of a failed sync includes the restart.
    backAt: restart.what === 'kill' ? backAt(restart) : restart.to,
  }));
}

function overlaps(interval: Interval, from: number, to: number): boolean {
  return interval.from <= to && interval.to >= from;
}
