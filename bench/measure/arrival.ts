/** Times a joining secondary: until the master detects it, and until it has caught up. */
import type { Cell, Table } from '../report/table.ts';
import { health } from './cluster.ts';
import { type MeasuredProcess, until } from './processes.ts';
import { computeSpread } from './statistics.ts';

export interface Arrival {
  /**
   * Until the master marked it Healthy or it joined the log, whichever is first: a retry may
   * precede the heartbeat.
   */
  readonly noticedMs: number;
  /** Until it had all messages. */
  readonly completeMs: number;
}

/** Waits until the secondary has `length` messages. Times are measured from `since`. */
export async function arrival(
  master: MeasuredProcess,
  id: string,
  secondary: MeasuredProcess,
  since: number,
  length: number,
): Promise<Arrival> {
  const isComplete = async () => (await health(secondary)).length >= length;
  await until(`${id} to catch up`, isComplete, { everyMs: 2 });
  const completeMs = performance.now() - since;
  const signs = [
    master.logged('secondary-status', (line) => {
      return line.at > since && line.secondary === id && line.to === 'Healthy';
    }),
    secondary.logged('joined-log', (line) => line.at > since),
  ];
  const noticedMs = Math.min(completeMs, ...signs.map((sign) => (sign?.at ?? Infinity) - since));
  return { noticedMs, completeMs };
}

export function arrivalRow(name: string, arrivals: readonly Arrival[]): Cell[] {
  return [
    name,
    computeSpread(arrivals.map(({ noticedMs }) => noticedMs)),
    computeSpread(arrivals.map(({ completeMs }) => completeMs)),
    computeSpread(arrivals.map(({ noticedMs, completeMs }) => completeMs - noticedMs)),
  ];
}

export function arrivalTable(title: string, rows: Cell[][]): Table {
  const columns = [
    'secondary',
    'noticed after ms',
    'complete after ms',
    'from noticed to complete ms',
  ];
  return { title, columns, rows };
}
