/** Reads and writes `seeds.json`, which has a seed for each mutant that the simulator kills. */
import { readFileSync, writeFileSync } from 'node:fs';
import { MUTANTS } from './mutants.ts';

const FILE = new URL('seeds.json', import.meta.url);

/** The seeds, by the name of the mutant. */
export function readSeeds(): Record<string, number> {
  return JSON.parse(readFileSync(FILE, 'utf8'));
}

/** Records one seed, and drops those that no mutant needs. */
export function recordSeed(mutantName: string, seed: number): void {
  const seeds = { ...readSeeds(), [mutantName]: seed };
  const names = MUTANTS.filter(({ test }) => test === undefined).map(({ name }) => name);
  writeFileSync(FILE, `${JSON.stringify(seeds, names, 2)}\n`);
}
