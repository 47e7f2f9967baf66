/**
 * `make mutants`: plants one bug at a time in the core and lets the simulator look for it. It fails
 * if a bug survives, if one can no longer be planted, or if the core as it is does not pass.
 *   ONLY=backoff   only bugs whose name contains this; ONLY=elections: only those in clusters that elect their master;
 *                  ONLY=small: only those that are looked for in small worlds
 *   SEEDS=500      how many seeds each must be found within, instead of 4000
 */
import { type ChildProcess, fork } from 'node:child_process';
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { WORLDS } from '../simulator/elections/small/worlds.ts';
import { range } from '../support/range.ts';
import { integerIn, stop } from '../support/settings.ts';
import { breakageOf, type Mutant, plant, problemOf, type Simulator } from './mutant.ts';
import { MUTANTS } from './mutants.ts';
import type { Played, Task } from './play.ts';

/** A bug that is not found within this many seeds has survived. */
const SEEDS_MAX = integerIn('SEEDS', 4000);
/** The core without a bug, run in the same way. */
const UNCHANGED_SEEDS = 100;
/** One seed takes some 10 to 200 ms, and a small world 2 s; one that takes this long never ends. */
const SEED_MS_MAX = 60_000;
const NAME_CHARS = 72;
const PROBLEM_CHARS = 100;

interface Verdict {
  readonly name: string;
  /** The seed that failed; null if none did. */
  readonly seed: number | null;
  readonly problem: string;
  readonly ms: number;
  /** Whether the result is what the bug should break. */
  readonly isExpected: boolean;
}

type Found = Pick<Verdict, 'seed' | 'problem'>;

/** Plays one bug after the other, in a process of its own; a new one when the last one has got stuck. */
class Worker {
  #child: ChildProcess | null = null;

  /** Plays the seeds with this bug, or without one. */
  async judge(mutant: Mutant | null, simulator: Simulator): Promise<Verdict> {
    const folder = plant(mutant);
    const since = performance.now();
    const most = mutant === null ? UNCHANGED_SEEDS : SEEDS_MAX;
    const all = range(1, simulator === 'elections/small' ? WORLDS.length : most);
    const seeds = [...new Set([mutant?.seed ?? 1, ...all])];
    try {
      const found = await this.#play({ folder, seeds, simulator });
      const ms = Math.round(performance.now() - since);
      const isExpected =
        found.seed === null || mutant?.breaks.includes(breakageOf(found.problem)) === true;
      return { name: mutant?.name ?? 'nothing is changed', ...found, ms, isExpected };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  #play(task: Task): Promise<Found> {
    this.#child ??= fork(fileURLToPath(new URL('play.ts', import.meta.url)), {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    const child = this.#child;
    return new Promise((resolve, reject) => {
      let [seed = 1, ...later] = task.seeds;
      const end = (found: Found) => {
        clearTimeout(stuck);
        child.removeAllListeners();
        resolve(found);
      };
      const stuck = setTimeout(() => {
        end({ seed, problem: '[time-passes] it never ends' });
        this.end();
      }, SEED_MS_MAX);
      child.on('message', (played: Played) => {
        stuck.refresh();
        const { problem, failsAnyway } = played;
        if (problem !== null && !failsAnyway) end({ seed: played.seed, problem });
        else if (later.length === 0) end({ seed: null, problem: '' });
        else seed = later.shift() as number;
      });
      child.once('exit', (code) => {
        clearTimeout(stuck);
        reject(new Error(`a process ended with ${code} at seed ${seed}`));
      });
      child.send(task);
    });
  }

  end(): void {
    this.#child?.kill('SIGKILL');
    this.#child = null;
  }
}

async function judgeAll(mutants: readonly Mutant[]): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  const waiting = [...mutants];
  const work = async () => {
    const worker = new Worker();
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const verdict = await worker.judge(next, next.simulator);
      verdicts.push(verdict);
      print(verdict);
    }
    worker.end();
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return verdicts;
}

function print({ name, seed, problem, ms }: Verdict): void {
  const found = seed === null ? 'SURVIVED' : `seed ${seed}`;
  const line = problem.split('\n')[0] as string;
  const short = line.length > PROBLEM_CHARS ? `${line.slice(0, PROBLEM_CHARS - 1)}…` : line;
  console.log(
    `${name.padEnd(NAME_CHARS)} ${found.padEnd(9)} ${String(ms).padStart(6)} ms  ${short}`,
  );
}

async function main(): Promise<number> {
  const { ONLY = '' } = process.env;
  const mutants = MUTANTS.filter(({ name, simulator }) => `${simulator}: ${name}`.includes(ONLY));
  if (mutants.length === 0) stop(`no bug has '${ONLY}' in its name; all are in test/mutants/`);
  const problems = mutants.map(problemOf).filter((problem) => problem !== null);
  for (const problem of problems) console.log(problem);
  if (problems.length > 0) return 1;
  const worker = new Worker();
  for (const simulator of new Set(mutants.map(({ simulator }) => simulator))) {
    const unchanged = await worker.judge(null, simulator);
    if (unchanged.seed !== null) {
      worker.end();
      console.log(`the core as it is fails at seed ${unchanged.seed}: ${unchanged.problem}`);
      return 1;
    }
    console.log(`the core as it is passes '${simulator}' in ${unchanged.ms} ms`);
  }
  worker.end();
  console.log();
  const verdicts = await judgeAll(mutants);
  const survivors = verdicts.filter(({ seed }) => seed === null);
  for (const { name } of survivors) console.log(`survived ${SEEDS_MAX} seeds: ${name}`);
  const misjudged = verdicts.filter(({ isExpected }) => !isExpected);
  for (const { name, problem } of misjudged) {
    console.log(`found by another invariant than it says: ${name}: ${breakageOf(problem)}`);
  }
  console.log(`\n${verdicts.length - survivors.length} found, ${survivors.length} survived`);
  return survivors.length + misjudged.length === 0 ? 0 : 1;
}

process.exitCode = await main();
