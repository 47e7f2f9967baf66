/** Compares the cost of operations in interleaved repetitions. */

import type { Cell, Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import { interleave } from './repetitions.ts';
import { computeRatios, median, type Spread } from './statistics.ts';
import { readPreciseCpuMs } from './usage.ts';

/** The measured repetitions, after one warm-up repetition. */
const REPETITIONS = settings.isQuick ? 2 : 5;

export interface Contender {
  readonly name: string;
  /** The server whose CPU time is measured, or several whose times are added. */
  readonly pid: number | readonly number[];
  /** Sends one step's requests and waits for their responses. */
  step(): Promise<unknown>;
  /** Runs unmeasured before each slice; the function that it returns runs after the slice. */
  prepare?(): Promise<() => Promise<void>>;
}

/** The cost of one operation, in µs. */
interface Cost {
  readonly cpuUs: number;
  readonly elapsedUs: number;
}

export class Comparison {
  readonly #costs: ReadonlyMap<Contender, readonly Cost[]>;

  /**
   * Runs a slice of `steps` steps per contender and repetition.
   * @param operations the number of operations in one step
   */
  static async run(
    contenders: readonly Contender[],
    steps: number,
    operations = 1,
    repetitions = REPETITIONS,
  ) {
    const measure = (contender: Contender) => runSlice(contender, steps, operations);
    return new Comparison(await interleave(contenders, repetitions, measure));
  }

  private constructor(costs: ReadonlyMap<Contender, readonly Cost[]>) {
    this.#costs = costs;
  }

  /** The per-repetition ratios of a contender's cost to that of the baseline. */
  ratio(contender: Contender, baseline: Contender, field: keyof Cost = 'cpuUs'): Spread {
    return computeRatios(this.values(contender, field), this.values(baseline, field));
  }

  /** The baseline of the ratios is the first contender. */
  table(operation: string): Table {
    const contenders = [...this.#costs.keys()];
    const rows = contenders.map((contender): Cell[] => [
      contender.name,
      median(this.values(contender, 'cpuUs')),
      this.ratio(contender, contenders[0] as Contender),
    ]);
    return {
      title: 'server CPU per operation',
      columns: [operation, 'server CPU µs', 'ratio'],
      rows,
    };
  }

  /** The contender's cost in each repetition. */
  values(contender: Contender, field: keyof Cost): number[] {
    return (this.#costs.get(contender) ?? []).map((cost) => cost[field]);
  }
}

function readServerCpuMs({ pid }: Contender): number {
  return [pid].flat().reduce((sum, each) => sum + readPreciseCpuMs(each), 0);
}

async function runSlice(contender: Contender, steps: number, operations: number): Promise<Cost> {
  const finish = await contender.prepare?.();
  const beforeMs = readServerCpuMs(contender);
  const start = performance.now();
  for (let step = 0; step < steps; step += 1) await contender.step();
  const elapsedMs = performance.now() - start;
  const cpuMs = readServerCpuMs(contender) - beforeMs;
  await finish?.();
  const count = steps * operations;
  return { cpuUs: (1000 * cpuMs) / count, elapsedUs: (1000 * elapsedMs) / count };
}
