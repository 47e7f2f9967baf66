/**
 * A child process of `make mutants`: plays seeds with the sources in a folder until one fails, then waits for the next
 * folder. A seed that fails without the planted bug as well proves nothing and is passed over.
 */
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Simulator } from './mutant.ts';

type Simulate = (seed: number) => unknown;

/** What the child is asked to play. */
export interface Task {
  readonly folder: string;
  readonly seeds: readonly number[];
  readonly simulator: Simulator;
}

/** A message of the child: a seed was played, with its result. */
export interface Played {
  readonly seed: number;
  readonly problem: string | null;
  readonly failsAnyway: boolean;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The simulator of this name, with the sources below this folder. */
async function simulatorIn(folder: string, simulator: Simulator): Promise<Simulate> {
  const load = (file: string) => import(pathToFileURL(join(folder, 'test/simulator', file)).href);
  if (simulator === 'elections/small') return (await load('elections/small/worlds.ts')).simulate;
  const { play } = await load('kinds.ts');
  return (seed) => play(simulator, seed);
}

async function play({ folder, seeds, simulator }: Task): Promise<void> {
  const simulate = await simulatorIn(folder, simulator);
  for (const seed of seeds) {
    const problem = problemOf(simulate, seed);
    const failsAnyway =
      problem !== null && problemOf(await simulatorIn(ROOT, simulator), seed) !== null;
    await tell({ seed, problem, failsAnyway });
    if (problem !== null && !failsAnyway) return;
  }
}

function problemOf(simulate: Simulate, seed: number): string | null {
  try {
    simulate(seed);
    return null;
  } catch (error) {
    // A name that does not exist is a mistake in the mutant: no invariant has found the bug.
    if (error instanceof ReferenceError) throw error;
    return (error as Error).message;
  }
}

function tell(played: Played): Promise<void> {
  return new Promise((resolve) => process.send?.(played, () => resolve()));
}

process.on('message', (task: Task) => play(task));
