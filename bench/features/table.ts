/** The table of the `features` scenario. */
import { computeSpread, median } from '../measure/statistics.ts';
import type { Cell } from '../report/table.ts';
import { CALLERS_MAX, type Feature } from './feature.ts';

export const CALLER_COUNTS = [1, CALLERS_MAX];

/** One combination of a row, with its ms per call in each repetition. */
export interface Measurement {
  readonly callers: number;
  readonly members: 1 | 3;
  readonly isLarge: boolean;
  readonly samplesMs: readonly number[];
}

export const COLUMNS = [
  'ms per call',
  'through',
  ...CALLER_COUNTS.flatMap((callers) =>
    ['1 node', '3 members', '1, large', '3, large', '3 to 1'].map((name) =>
      callers === 1 ? name : `${callers}×: ${name}`,
    ),
  ),
];

/** A combination without a measurement is an empty cell. A ratio covers the repetitions of both logs. */
export function createRow(
  { name, through }: Pick<Feature, 'name' | 'through'>,
  measurements: readonly Measurement[],
): Cell[] {
  const cells = CALLER_COUNTS.flatMap((callers): Cell[] => {
    const findSamples = (members: number, isLarge: boolean) =>
      measurements.find(
        (each) => each.callers === callers && each.members === members && each.isLarge === isLarge,
      )?.samplesMs ?? [];
    const pairs = [false, true].map(
      (isLarge) => [findSamples(1, isLarge), findSamples(3, isLarge)] as const,
    );
    const ratios = pairs.flatMap(([one, three]) => one.map((ms, i) => (three[i] as number) / ms));
    const medians = pairs.flat().map((samples) => (samples.length > 0 ? median(samples) : null));
    return [...medians, ratios.length > 0 ? computeSpread(ratios) : null];
  });
  return [name, through, ...cells];
}
