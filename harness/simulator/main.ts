/**
 * `make simulate`: runs many seeds on all cores, or replays one.
 *   SEEDS=10000          the number of seeds; the last line is `10000 passed, 0 failed`
 *   SECONDS=60           starts no seed after this time; unlimited by default
 *   FROM=1               the first seed; by default random and printed, so that each run covers new seeds
 *   SEED=42 TRACE=1      runs one seed and prints all its events
 *   ELECTIONS=1          simulates clusters with elections instead of a fixed master
 *   WORKERS=1            the number of processes; by default one per core
 */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { integerIn, isOn } from '../support/settings.ts';
import { KINDS, play } from './kinds.ts';
import { REGRESSION_SEEDS } from './regression-seeds.ts';
import type { World } from './world/world.ts';

interface Outcome {
  readonly seed: number;
  /** Null if every invariant held. */
  readonly problem: string | null;
  readonly states: readonly string[];
}

const kind = KINDS[isOn('ELECTIONS') ? 'elections' : ''];
const regressionSeeds = [...REGRESSION_SEEDS[kind.name].keys()];
/** Lower seeds are left to the tests. */
const RANDOM_SEED_MIN = 1_000_000;
const PROGRESS_EVERY = 500;
/** A run with at least this many seeds must reach all coverage goals. */
const SEEDS_FOR_ALL_STATES = 1000;
const SEEDS_PER_BATCH = 10;
const WORKERS = integerIn('WORKERS', availableParallelism());
const MS_MAX = 1000 * integerIn('SECONDS', Number.MAX_SAFE_INTEGER);

function tryPlay(seed: number, onWorld: (world: World) => void = () => {}): Outcome {
  let states: ReadonlySet<string> = new Set();
  let problem: string | null = null;
  try {
    play(kind.name, seed, (world) => {
      ({ states } = world);
      onWorld(world);
    });
  } catch (error) {
    ({ message: problem } = error as Error);
  }
  return { seed, problem, states: [...states] };
}

function replay(seed: number, hasTrace: boolean): number {
  let world: World | undefined;
  const { problem } = tryPlay(seed, (created) => {
    world = created;
  });
  console.log(`seed ${seed}: ${JSON.stringify(world?.profile)}`);
  if (hasTrace) for (const line of world?.trace ?? []) console.log(line);
  if (problem !== null) console.log(`FAILED: ${problem}`);
  console.log(problem === null ? '1 passed, 0 failed' : '0 passed, 1 failed');
  return problem === null ? 0 : 1;
}

/** Runs the seeds in child processes, in small batches. */
async function playAll(
  seeds: readonly number[],
  onOutcome: (outcome: Outcome) => void,
): Promise<void> {
  let next = 0;
  const worker = async () => {
    const child = fork(process.argv[1] as string, [], {
      env: { ...process.env, WORKER: '1' },
    });
    const ended = new Promise<never>((_, reject) => {
      child.once('exit', (code) => reject(new Error(`a simulator process exited with ${code}`)));
    });
    ended.catch(() => {});
    while (next < seeds.length && performance.now() < MS_MAX) {
      const batch = seeds.slice(next, next + SEEDS_PER_BATCH);
      next += batch.length;
      const outcomes = new Promise<Outcome[]>((resolve) =>
        child.once('message', resolve as () => void),
      );
      child.send(batch);
      for (const outcome of await Promise.race([outcomes, ended])) onOutcome(outcome);
    }
    child.disconnect();
  };
  await Promise.all(Array.from({ length: WORKERS }, worker));
}

async function playMany(from: number, count: number): Promise<number> {
  const { trace } = play(kind.name, from);
  assert.deepEqual(
    play(kind.name, from).trace,
    trace,
    'the same seed produced two different traces',
  );
  console.log(
    `the same seed produces the same trace; ${regressionSeeds.length} regression seeds run first`,
  );
  console.log(`FROM=${from} SEEDS=${count}`);
  const seeds = [...regressionSeeds, ...Array.from({ length: count }, (_, i) => from + i)];
  const states = new Map<string, number>();
  const failed = new Set<number>();
  let played = 0;
  await playAll(seeds, (outcome) => {
    played += 1;
    for (const state of outcome.states) states.set(state, (states.get(state) ?? 0) + 1);
    if (outcome.problem !== null) {
      failed.add(outcome.seed);
      console.log(`seed ${outcome.seed}: ${outcome.problem}`);
    }
    if (played % PROGRESS_EVERY === 0) console.log(`${played} of ${seeds.length} done`);
  });
  const reached = [...states].sort(([a], [b]) => (a < b ? -1 : 1));
  console.log(`reached: ${reached.map(([state, times]) => `${state} ${times}`).join(', ')}`);
  const missed = kind.states.filter((state) => !states.has(state));
  if (missed.length > 0 && played >= SEEDS_FOR_ALL_STATES) {
    console.log(`required states that were never reached: ${missed.join(', ')}`);
    return 1;
  }
  const passed = Math.max(0, played - regressionSeeds.length - failed.size);
  console.log(`${passed} passed, ${failed.size} failed`);
  return failed.size === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  if (process.env.SEED) return replay(integerIn('SEED', 1, 0), isOn('TRACE'));
  return playMany(
    integerIn('FROM', randomInt(RANDOM_SEED_MIN, 2 ** 31), 0),
    integerIn('SEEDS', 1000),
  );
}

if (process.env.WORKER) {
  process.on('message', (seeds: number[]) => process.send?.(seeds.map((seed) => tryPlay(seed))));
} else {
  process.exitCode = await main();
}
