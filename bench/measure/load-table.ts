/**
 * The result table for load targets: throughput, ratios, latencies, CPU, and saturated processes.
 */
import { cpus } from 'node:os';
import type { Cell, Table } from '../report/table.ts';
import type { Slice } from './load.ts';
import { computeSpread, median, type Spread } from './statistics.ts';
import type { Repetitions, Target } from './targets.ts';

/** A process is saturated at this share of a core, and the machine at this share of all cores. */
const SATURATED_SHARE = 0.9;

/** The columns for tuning, which the manual omits. */
export const DETAIL_COLUMNS = ['p99.9 ms', 'CPU, us a request', 'at its limit'];

/** Selects the target to compare with; null for none. */
type Baseline = (target: Target) => Pick<Target, 'kind' | 'variant'> | null;

/** Compares with another kind in the same variant, such as the floor. */
export const versus =
  (kind: string): Baseline =>
  ({ variant }) => ({ kind, variant });

/** Compares with another variant of the same kind. */
export const variantOf =
  (variant: string): Baseline =>
  ({ kind }) => ({ kind, variant });

function messagesPerSecond(target: Target, { requests, elapsedMs }: Slice): number {
  return (1000 * requests * target.messages) / elapsedMs;
}

export function computeThroughput(repetitions: Repetitions, target: Target): Spread {
  return computeSpread(
    slicesOf(repetitions, target).map((slice) => messagesPerSecond(target, slice)),
  );
}

/** The median of the per-repetition ratios. Noise within a repetition affects both targets alike. */
export function computeRatio(
  repetitions: Repetitions,
  target: Target,
  baseline: Baseline,
): Spread | null {
  const reference = baseline(target);
  const other = [...repetitions.keys()].find(
    ({ kind, variant }) => kind === reference?.kind && variant === reference.variant,
  );
  if (other === undefined) return null;
  const others = slicesOf(repetitions, other);
  const ratios = slicesOf(repetitions, target).map(
    (slice, i) => messagesPerSecond(target, slice) / messagesPerSecond(other, others[i] as Slice),
  );
  return computeSpread(ratios);
}

/** CPU time per request in microseconds, by process. */
export function cpuByProcess(slices: readonly Slice[]): Record<string, number> {
  const requests = sum(slices, (slice) => slice.requests);
  const names = Object.keys(slices[0]?.cpuMsBy ?? {});
  return Object.fromEntries(
    names.map((name) => [
      name,
      (1000 * sum(slices, ({ cpuMsBy }) => cpuMsBy[name] ?? 0)) / requests,
    ]),
  );
}

/** The processes that were saturated, and `all cores` if the machine was. */
export function saturated(slices: readonly Slice[], cores = cpus().length): string {
  const elapsedMs = sum(slices, (slice) => slice.elapsedMs);
  const names = Object.keys(slices[0]?.cpuMsBy ?? {}).filter(
    (name) => sum(slices, ({ cpuMsBy }) => cpuMsBy[name] ?? 0) >= SATURATED_SHARE * elapsedMs,
  );
  const machineMs = sum(slices, (slice) => slice.machineMs);
  if (machineMs >= SATURATED_SHARE * cores * elapsedMs) names.push('all cores');
  return names.join(', ');
}

/** One row for each target, one ratio for each baseline. */
export function loadTable(
  title: string,
  repetitions: Repetitions,
  baselines: Readonly<Record<string, Baseline>>,
): Table {
  const rows = [...repetitions].map(([target, slices]): Cell[] => [
    target.kind,
    target.variant,
    computeThroughput(repetitions, target).median,
    ...Object.values(baselines).map((baseline) => computeRatio(repetitions, target, baseline)),
    median(slices.map(({ p50 }) => p50)),
    median(slices.map(({ p99 }) => p99)),
    median(slices.map(({ p999 }) => p999)),
    cpuByProcess(slices),
    saturated(slices),
  ]);
  const columns = [
    ...['target', '', 'messages/s', ...Object.keys(baselines)],
    ...['p50 ms', 'p99 ms', ...DETAIL_COLUMNS],
  ];
  // Omit empty columns, such as those for absent variants or peers.
  const isUsed = columns.map((_, i) => rows.some((row) => row[i] !== '' && row[i] !== null));
  const used = <T>(cells: readonly T[]) => cells.filter((_, i) => isUsed[i]);
  return { title, columns: used(columns), rows: rows.map(used) };
}

function slicesOf(repetitions: Repetitions, target: Target): readonly Slice[] {
  return repetitions.get(target) ?? [];
}

function sum<T>(values: readonly T[], of: (value: T) => number): number {
  return values.reduce((total, value) => total + of(value), 0);
}
