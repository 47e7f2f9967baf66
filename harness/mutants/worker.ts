/**
 * The child process of `make mutants`: `worker <bundle> <simulator>` runs the seeds that it receives,
 * and sends the result of each.
 */
import { pathToFileURL } from 'node:url';

export interface SeedResult {
  readonly seed: number;
  /** Null if every invariant held. */
  readonly problem: string | null;
}

const [bundle = '', simulator] = process.argv.slice(2);
const loading = import(pathToFileURL(bundle).href);

async function runSeed(seed: number): Promise<SeedResult> {
  const { play, simulate } = await loading;
  try {
    if (simulator === 'elections/small') simulate(seed);
    else play(simulator, seed);
    return { seed, problem: null };
  } catch (error) {
    // An undefined name is an error in the mutant itself, and must not count as a kill.
    if (error instanceof ReferenceError) throw error;
    return { seed, problem: (error as Error).message };
  }
}

process.on('message', async (seed: number) => process.send?.(await runSeed(seed)));
