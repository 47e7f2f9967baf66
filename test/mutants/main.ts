/**
 * `make mutants`: mutation testing of the simulator. Plants one bug at a time in the core and runs
 * seeds until an invariant fails. Exits with 1 if a mutant survives, violates an unexpected
 * invariant or no longer matches the source, or if the unmodified core fails.
 *   ONLY=backoff   only the mutants whose name contains this text
 *                  ONLY=elections selects clusters with elections, ONLY=small the model checker
 *   SEEDS=500      the number of seeds within which each mutant must be killed; default 4000
 */
import { type ChildProcess, fork } from 'node:child_process';
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { WORLDS } from '../simulator/elections/small/worlds.ts';
import { range } from '../support/range.ts';
import { integerIn, stop } from '../support/settings.ts';
import { classifyFailure, type Mutant, plant, type Simulator, validateMutant } from './mutant.ts';
import { MUTANTS } from './mutants.ts';
import type { SeedResult, Task } from './worker.ts';

/** A mutant that passes this many seeds has survived. */
const SEEDS_MAX = integerIn('SEEDS', 4000);
/** The number of seeds for the baseline run of the unmodified core. */
const BASELINE_SEEDS = 100;
/** The timeout for one seed. A seed takes about 10 to 200 ms, and a small world 2 s. */
const SEED_MS_MAX = 60_000;
const NAME_CHARS = 86;
const PROBLEM_CHARS = 100;

interface MutantResult {
  readonly name: string;
  /** The seed that failed; null if the mutant survived. */
  readonly seed: number | null;
  readonly problem: string;
  readonly ms: number;
  /** False if the failure is not one that the mutant lists in `breaks`. */
  readonly isExpected: boolean;
}

type Outcome = Pick<MutantResult, 'seed' | 'problem'>;

/** Tests mutants one at a time in a child process, which is replaced after a timeout. */
class Worker {
  #child: ChildProcess | null = null;

  /** Runs the seeds against this mutant, or against the unmodified core if it is null. */
  async test(mutant: Mutant | null, simulator: Simulator): Promise<MutantResult> {
    const folder = plant(mutant);
    const since = performance.now();
    const seedCount = mutant === null ? BASELINE_SEEDS : SEEDS_MAX;
    const all =
      mutant?.listSeeds?.(seedCount) ??
      range(1, simulator === 'elections/small' ? WORLDS.length : seedCount);
    const seeds = [...new Set([mutant?.seed ?? (all[0] as number), ...all])];
    try {
      const outcome = await this.#runSeeds({ folder, seeds, simulator });
      const ms = Math.round(performance.now() - since);
      const isExpected =
        outcome.seed === null || mutant?.breaks.includes(classifyFailure(outcome.problem)) === true;
      return { name: mutant?.name ?? 'baseline', ...outcome, ms, isExpected };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  #runSeeds(task: Task): Promise<Outcome> {
    this.#child ??= fork(fileURLToPath(new URL('worker.ts', import.meta.url)), {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    const child = this.#child;
    return new Promise((resolve, reject) => {
      let [seed = 1, ...remaining] = task.seeds;
      const finish = (outcome: Outcome) => {
        clearTimeout(timeout);
        child.removeAllListeners();
        resolve(outcome);
      };
      const timeout = setTimeout(() => {
        finish({ seed, problem: '[no-livelock] the seed timed out' });
        this.end();
      }, SEED_MS_MAX);
      child.on('message', (seedResult: SeedResult) => {
        timeout.refresh();
        const { problem, failsUnmodified } = seedResult;
        if (problem !== null && !failsUnmodified) finish({ seed: seedResult.seed, problem });
        else if (remaining.length === 0) finish({ seed: null, problem: '' });
        else seed = remaining.shift() as number;
      });
      child.once('exit', (code) => {
        clearTimeout(timeout);
        reject(new Error(`a worker exited with ${code} at seed ${seed}`));
      });
      child.send(task);
    });
  }

  end(): void {
    this.#child?.kill('SIGKILL');
    this.#child = null;
  }
}

async function testAll(mutants: readonly Mutant[]): Promise<MutantResult[]> {
  const results: MutantResult[] = [];
  const queue = [...mutants];
  const work = async () => {
    const worker = new Worker();
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const result = await worker.test(next, next.simulator);
      results.push(result);
      print(result);
    }
    worker.end();
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return results;
}

function print({ name, seed, problem, ms }: MutantResult): void {
  const status = seed === null ? 'SURVIVED' : `seed ${seed}`;
  const line = problem.split('\n')[0] as string;
  const short = line.length > PROBLEM_CHARS ? `${line.slice(0, PROBLEM_CHARS - 1)}…` : line;
  console.log(
    `${name.padEnd(NAME_CHARS)} ${status.padEnd(9)} ${String(ms).padStart(6)} ms  ${short}`,
  );
}

async function main(): Promise<number> {
  const { ONLY = '' } = process.env;
  const mutants = MUTANTS.filter(({ name, simulator }) => `${simulator}: ${name}`.includes(ONLY));
  if (mutants.length === 0) stop(`no mutant has '${ONLY}' in its name; see test/mutants/`);
  const problems = mutants.map(validateMutant).filter((problem) => problem !== null);
  for (const problem of problems) console.log(problem);
  if (problems.length > 0) return 1;
  const worker = new Worker();
  for (const simulator of new Set(mutants.map(({ simulator }) => simulator))) {
    const baseline = await worker.test(null, simulator);
    if (baseline.seed !== null) {
      worker.end();
      console.log(`the unmodified core fails at seed ${baseline.seed}: ${baseline.problem}`);
      return 1;
    }
    console.log(`the unmodified core passes '${simulator}' in ${baseline.ms} ms`);
  }
  worker.end();
  console.log();
  const results = await testAll(mutants);
  const survivors = results.filter(({ seed }) => seed === null);
  for (const { name } of survivors) console.log(`survived ${SEEDS_MAX} seeds: ${name}`);
  const unexpected = results.filter(({ isExpected }) => !isExpected);
  for (const { name, problem } of unexpected) {
    console.log(`killed by an unexpected invariant: ${name}: ${classifyFailure(problem)}`);
  }
  console.log(`\n${results.length - survivors.length} killed, ${survivors.length} survived`);
  return survivors.length + unexpected.length === 0 ? 0 : 1;
}

process.exitCode = await main();
