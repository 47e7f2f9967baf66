/**
 * The child process of `make mutants`. For each task it runs seeds against the sources in a folder
 * until a seed fails. A seed that also fails on the unmodified core proves nothing and is skipped.
 */
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Simulator } from './mutant.ts';

type Simulate = (seed: number) => unknown;

/** A request from the parent: the seeds to run against the sources in `folder`. */
export interface Task {
  readonly folder: string;
  readonly seeds: readonly number[];
  readonly simulator: Simulator;
}

/** The message that the child sends after each seed. */
export interface SeedResult {
  readonly seed: number;
  readonly problem: string | null;
  readonly failsUnmodified: boolean;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Loads a simulator from the sources in `folder`. */
async function loadSimulator(folder: string, simulator: Simulator): Promise<Simulate> {
  const load = (file: string) => import(pathToFileURL(join(folder, 'test/simulator', file)).href);
  if (simulator === 'elections/small') return (await load('elections/small/worlds.ts')).simulate;
  const { play } = await load('kinds.ts');
  return (seed) => play(simulator, seed);
}

async function runTask({ folder, seeds, simulator }: Task): Promise<void> {
  const simulate = await loadSimulator(folder, simulator);
  for (const seed of seeds) {
    const problem = runSeed(simulate, seed);
    const failsUnmodified =
      problem !== null && runSeed(await loadSimulator(ROOT, simulator), seed) !== null;
    await report({ seed, problem, failsUnmodified });
    if (problem !== null && !failsUnmodified) return;
  }
}

function runSeed(simulate: Simulate, seed: number): string | null {
  try {
    simulate(seed);
    return null;
  } catch (error) {
    // An undefined name is an error in the mutant itself, and must not count as a kill.
    if (error instanceof ReferenceError) throw error;
    return (error as Error).message;
  }
}

function report(result: SeedResult): Promise<void> {
  return new Promise((resolve) => process.send?.(result, () => resolve()));
}

process.on('message', (task: Task) => runTask(task));
