/** The jobs of the two months, and the day on which each must run. */
import { range } from '../../../harness/support/range.ts';

export const RETAIN_DAYS = 45;
/** The default `keepMs` of an outbox. */
export const KEEP_DAYS = 7;
/** The ticks of the schedule `rare`. Retention trims each before the next is due. */
export const RARE_DAYS = [3, 55, 120];

export interface Job {
  readonly id: string;
  readonly addedOn: number;
  /** The day of its run, if nothing is restored. */
  readonly runsOn: number | null;
  /** By default a job has an order key of its own. */
  readonly tenant?: string;
  /** The day of the row's `runAt`. */
  readonly heldUntil?: number;
  readonly snoozedUntil?: number;
  /** It is a dead letter until it is repaired and retried, on `runsOn`. */
  readonly isBroken?: boolean;
  /** It is appended with its id as the idempotency key, and not added to the outbox. */
  readonly isDirect?: boolean;
}

const WAITING_JOBS: readonly Job[] = [
  { id: 'dead-2', addedOn: 2, isBroken: true, runsOn: null },
  { id: 'dead-10', addedOn: 10, isBroken: true, runsOn: null },
  { id: 'blocked-20', addedOn: 20, tenant: 'dead-10', runsOn: 10 + RETAIN_DAYS },
  { id: 'dead-25', addedOn: 25, isBroken: true, runsOn: 52 },
  { id: 'dead-30', addedOn: 30, isBroken: true, runsOn: 61 },
  { id: 'snoozed-12-56', addedOn: 12, snoozedUntil: 56, runsOn: 56 },
  { id: 'snoozed-13-62', addedOn: 13, snoozedUntil: 62, runsOn: null },
  { id: 'snoozed-40-55', addedOn: 40, snoozedUntil: 55, runsOn: 55 },
  { id: 'snoozed-45-63', addedOn: 45, snoozedUntil: 63, runsOn: 63 },
  { id: 'held-1-58', addedOn: 1, heldUntil: 58, runsOn: 58 },
  { id: 'held-5-62', addedOn: 5, heldUntil: 62, runsOn: 62 },
  { id: 'held-10-52', addedOn: 10, heldUntil: 52, runsOn: 52 },
];

export const BROKEN_JOBS = WAITING_JOBS.filter(({ isBroken }) => isBroken);

export function listAdded(day: number): Job[] {
  return [
    { id: `invoice-${day}`, addedOn: day, runsOn: day, tenant: 'acme' },
    { id: `direct-${day}`, addedOn: day, runsOn: day, isDirect: true },
    ...WAITING_JOBS.filter(({ addedOn }) => addedOn === day),
  ];
}

/** The ids of the jobs and ticks that run on this day. */
export function listDue(day: number): string[] {
  const daily = [
    'invoice',
    'direct',
    'latest',
    'all',
    ...(RARE_DAYS.includes(day) ? ['rare'] : []),
  ];
  const waiting = WAITING_JOBS.filter(({ runsOn }) => runsOn === day);
  return [...daily.map((name) => `${name}-${day}`), ...waiting.map(({ id }) => id)];
}

/** The ids of a daily job, from day `first` to day `last`. */
export function listDaily(name: string, first: number, last: number): string[] {
  return range(first, last).map((day) => `${name}-${day}`);
}
