/**
 * `make mutants`: mutation testing. Plants one bug at a time in the sources, and runs the mutant's
 * test or its seed from `seeds.json`. If that seed is stale or missing, it searches for another.
 * Exits with 1 if a mutant survives, violates only unexpected invariants or no longer matches the
 * source, or if the unmodified code fails one of the same seeds and tests.
 *   ONLY=backoff   only the mutants whose name contains this text
 *                  ONLY=elections selects clusters with elections, ONLY=small the model checker,
 *                  and ONLY=features the mutants of `FEATURE_GUARANTEES`
 *   RECORD=1       writes the seeds that the searches find to `seeds.json`
 *   SECONDS=30     the time limit for the seeds of one mutant, including its search
 *   SEEDS=4000     the most seeds in one search
 *   WORKERS=1      the number of mutants that run at once; by default one per core
 */
import { availableParallelism } from 'node:os';
import { WORLDS } from '../simulator/elections/small/worlds.ts';
import { range } from '../support/range.ts';
import { integerIn, isOn, stop } from '../support/settings.ts';
import {
  classifyFailure,
  type Mutant,
  type NamedTest,
  type Simulator,
  validateMutant,
} from './mutant.ts';
import { MUTANTS } from './mutants.ts';
import { readSeeds, recordSeed } from './recorded-seeds.ts';
import type { SeedResult } from './worker.ts';
import { Workspace } from './workspace.ts';

const SEEDS_MAX = integerIn('SEEDS', 4000);
const TIMEOUT_MS = 1000 * integerIn('SECONDS', 30);
const WORKERS = integerIn('WORKERS', availableParallelism());
const IS_RECORDING = isOn('RECORD');
const RECORDED_SEEDS = readSeeds();
const NAME_CHARS = 86;
const DETAIL_CHARS = 100;

interface Outcome {
  readonly mutant: Mutant;
  /** The seed or the test that failed; null if the mutant survived. */
  readonly killedBy: number | 'test' | null;
  readonly detail: string;
}

async function testMutant(workspace: Workspace, mutant: Mutant): Promise<Outcome> {
  const { test } = mutant;
  try {
    await workspace.plant(mutant);
    if (test === undefined) return await searchSeeds(workspace, mutant);
    const killedBy = (await workspace.passes(test)) ? null : 'test';
    return { mutant, killedBy, detail: test.join(': ') };
  } catch (error) {
    return { mutant, killedBy: null, detail: (error as Error).message };
  }
}

async function searchSeeds(workspace: Workspace, mutant: Mutant): Promise<Outcome> {
  const { name, breaks, listSeeds } = mutant;
  const simulator = mutant.simulator as Simulator;
  const all =
    listSeeds?.(SEEDS_MAX) ?? range(1, simulator === 'elections/small' ? WORLDS.length : SEEDS_MAX);
  const seeds = [...new Set([RECORDED_SEEDS[name] ?? (all[0] as number), ...all])];
  const isKill = ({ problem }: SeedResult) =>
    problem !== null && breaks.includes(classifyFailure(problem));
  const results = await workspace.runSeeds(simulator, seeds, TIMEOUT_MS, isKill);
  const kill = results.find(isKill);
  if (kill !== undefined) return { mutant, killedBy: kill.seed, detail: kill.problem as string };
  const other = results.find(({ problem }) => problem !== null);
  const detail =
    other === undefined
      ? `${results.length} seeds passed`
      : `an unexpected failure at seed ${other.seed}: ${other.problem}`;
  return { mutant, killedBy: null, detail };
}

/** A seed or a test that also fails on the unmodified code proves nothing. Returns such failures. */
async function checkUnmodified(outcomes: readonly Outcome[]): Promise<string[]> {
  const failures: string[] = [];
  const killed = outcomes.filter(({ killedBy }) => killedBy === 'test');
  const tests = new Map(killed.map(({ mutant, detail }) => [detail, mutant.test as NamedTest]));
  await runInWorkspaces([...tests], async (workspace, [title, test]) => {
    try {
      if (!(await workspace.passes(test))) failures.push(title);
    } catch (error) {
      failures.push((error as Error).message);
    }
  });
  const simulators = new Set(outcomes.flatMap(({ mutant }) => mutant.simulator ?? []));
  await runInWorkspaces([...simulators], async (workspace, simulator) => {
    const own = outcomes.filter(({ mutant }) => mutant.simulator === simulator);
    const killers = new Set(own.map(({ killedBy }) => killedBy));
    const seeds = [...killers].filter((killer) => typeof killer === 'number');
    if (seeds.length === 0) return;
    const timeoutMs = TIMEOUT_MS * seeds.length;
    const results = await workspace.runSeeds(simulator, seeds, timeoutMs, () => false);
    failures.push(...results.flatMap(({ problem }) => problem ?? []));
    if (results.length < seeds.length) failures.push(`seed ${seeds[results.length]} timed out`);
  });
  return failures;
}

/** Works through the items with one new workspace per worker. */
async function runInWorkspaces<Item>(
  items: readonly Item[],
  run: (workspace: Workspace, item: Item) => Promise<void>,
): Promise<void> {
  const queue = items.values();
  const work = async () => {
    const workspace = new Workspace();
    try {
      for (const item of queue) await run(workspace, item);
    } finally {
      await workspace.remove();
    }
  };
  await Promise.all(Array.from({ length: Math.min(WORKERS, items.length) }, work));
}

function print({ mutant, killedBy, detail }: Outcome, ms: number): void {
  const status = typeof killedBy === 'number' ? `seed ${killedBy}` : (killedBy ?? 'SURVIVED');
  const line = detail.split('\n')[0] as string;
  const short = line.length > DETAIL_CHARS ? `${line.slice(0, DETAIL_CHARS - 1)}…` : line;
  const time = `${ms.toFixed(0).padStart(6)} ms`;
  console.log(`${mutant.name.padEnd(NAME_CHARS)} ${status.padEnd(10)} ${time}  ${short}`);
}

async function main(): Promise<number> {
  const { ONLY = '' } = process.env;
  const mutants = MUTANTS.filter(({ name, simulator = 'features' }) =>
    `${simulator}: ${name}`.includes(ONLY),
  );
  if (mutants.length === 0) stop(`no mutant has '${ONLY}' in its name; see harness/mutants/`);
  const problems = mutants.map(validateMutant).filter((problem) => problem !== null);
  for (const problem of problems) console.log(problem);
  if (problems.length > 0) return 1;

  const outcomes: Outcome[] = [];
  await runInWorkspaces(mutants, async (workspace, mutant) => {
    const since = performance.now();
    const outcome = await testMutant(workspace, mutant);
    outcomes.push(outcome);
    print(outcome, performance.now() - since);
  });
  console.log();
  const failures = await checkUnmodified(outcomes);
  for (const failure of failures) console.log(`the unmodified code fails: ${failure}`);
  if (failures.length > 0) return 1;

  for (const { mutant, killedBy } of outcomes) {
    if (typeof killedBy !== 'number' || killedBy === RECORDED_SEEDS[mutant.name]) continue;
    if (IS_RECORDING) recordSeed(mutant.name, killedBy);
    else console.log(`stale or missing seed; RECORD=1 records ${killedBy}: ${mutant.name}`);
  }
  const survivors = outcomes.filter(({ killedBy }) => killedBy === null);
  for (const { mutant, detail } of survivors) console.log(`survived: ${mutant.name}: ${detail}`);
  console.log(`${outcomes.length - survivors.length} killed, ${survivors.length} survived`);
  return survivors.length === 0 ? 0 : 1;
}

process.exitCode = await main();
