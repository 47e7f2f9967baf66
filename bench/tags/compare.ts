/** Compares the cost of operations in interleaved rounds, and the shape of the results. */
import { computeSpread, type Spread } from '../measure/statistics.ts';
import { readPreciseCpuMs } from '../measure/usage.ts';
import type { Cell, Table } from '../report/table.ts';
import { settings } from '../settings.ts';

/** The measured rounds, after one warm-up round. */
export const ROUNDS = settings.isQuick ? 2 : 7;

/** A row of the summary. */
export type Aim = readonly [name: string, measured: Cell, aim: string];

/** The results of one part of the scenario. */
export interface Part {
  readonly aims: readonly Aim[];
  readonly tables: readonly Table[];
}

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
   * Runs a slice of `steps` steps per contender and round. Every second round reverses the order,
   * and the first round is a warm-up.
   * @param operations the number of operations in one step
   */
  static async run(contenders: readonly Contender[], steps: number, operations = 1) {
    const costs = new Map(contenders.map((contender) => [contender, [] as Cost[]]));
    for (let round = 0; round <= ROUNDS; round += 1) {
      for (const contender of round % 2 === 0 ? contenders : contenders.toReversed()) {
        const cost = await runSlice(contender, steps, operations);
        if (round > 0) costs.get(contender)?.push(cost);
      }
    }
    return new Comparison(costs);
  }

  private constructor(costs: ReadonlyMap<Contender, readonly Cost[]>) {
    this.#costs = costs;
  }

  /** The per-round ratios of a contender's cost to that of the baseline. */
  ratio(contender: Contender, baseline: Contender, field: keyof Cost = 'cpuUs'): Spread {
    const base = this.values(baseline, field);
    return computeSpread(this.values(contender, field).map((us, i) => us / (base[i] as number)));
  }

  /** The baseline of the ratios is the first contender. */
  table(title: string): Table {
    const contenders = [...this.#costs.keys()];
    const rows = contenders.map((contender): Cell[] => [
      contender.name,
      ...(['cpuUs', 'elapsedUs'] as const).flatMap((field) => [
        computeSpread(this.values(contender, field)),
        this.ratio(contender, contenders[0] as Contender, field),
      ]),
    ]);
    return { title, columns: ['', 'server CPU µs', 'ratio', 'elapsed µs', 'ratio'], rows };
  }

  /** The contender's cost in each round. */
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
