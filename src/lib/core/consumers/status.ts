/** Computes what `GET /consumers` reports, from the replicated state and the log, on any node. */
import { unlessDamaged } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import { type ConsumerState, DEAD, IN_FLIGHT, Selector } from './state.ts';

export const BACKLOG_MAX = 100_000;
const STEP_MATCHES = 2048;

export interface ConsumerCounts {
  /** Unfinished messages that are neither in flight nor dead, up to `BACKLOG_MAX`. */
  readonly backlog: number;
  readonly inFlight: number;
  readonly dead: number;
  readonly skipped: number;
  /** The timestamp of the oldest unfinished message; 0 if there is none, or it has none. */
  readonly oldestTime: number;
}

/** The counts that need no search. */
export function countOpen({ open, skipped }: ConsumerState) {
  const count = (status: number) =>
    [...open.values()].filter((one) => one.status === status).length;
  return { inFlight: count(IN_FLIGHT), dead: count(DEAD), skipped };
}

/**
 * Counts a consumer's messages up to `committed`, from the state that it has at the first step.
 * Yields between steps, and the log may change meanwhile. Matches after a damaged range are not
 * counted.
 */
export function* countMessages(
  state: ConsumerState,
  log: Log,
  committed: number,
): Generator<void, ConsumerCounts> {
  const { next, settings } = state;
  const selector = new Selector(log, settings);
  const counts = countOpen(state);
  const seqs = [...state.open.keys()].sort((a, b) => a - b);
  const isReadable = (seq: number) => seq >= log.start && seq <= log.length;
  let backlog = seqs.length - counts.inFlight - counts.dead;
  let oldest = seqs[0];
  function* add(key: string | null, from: number, to: number): Generator<void> {
    const steps = selector.matches(key, from, to, STEP_MATCHES);
    while (backlog < BACKLOG_MAX) {
      const [found] = orElse(() => steps.next().value, undefined) ?? [];
      if (found === undefined) return;
      backlog += found.length;
      oldest ??= found[0];
      yield;
    }
  }
  const first = Math.max(next, log.start);
  if (selector.filter !== null) yield* add(null, first, committed);
  else if (first <= committed) {
    backlog += committed - first + 1;
    oldest ??= first;
  }
  for (const seq of settings.orderBy === null ? [] : seqs) {
    if (backlog >= BACKLOG_MAX) break;
    const key = isReadable(seq) ? orElse(() => selector.readKey(seq), null) : null;
    if (key !== null) yield* add(key, seq + 1, next - 1);
  }
  const oldestTime = oldest !== undefined && isReadable(oldest) ? log.newestTimeAt(oldest) : 0;
  return { backlog: Math.min(backlog, BACKLOG_MAX), ...counts, oldestTime };
}

function orElse<Result>(read: () => Result, fallback: Result): Result {
  return unlessDamaged(read, () => fallback);
}
