/** Which simulations use tags and consumers, and the random choices of those workloads. */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';

/**
 * A workload changes the order of all later events. Lower seeds have none, because the mutants and
 * the rare states in `seeds.slow.ts` depend on their exact order.
 */
export const FIRST_WORKLOAD_SEED = 10_000;
/** The seeds with tags and consumers, modulo 7. Other remainders would change the regression seeds. */
const REMAINDERS = [2, 3, 5];
/** Further seeds, modulo 21, whose consumers are also delayed, paused and reset. */
const DELAY_REMAINDERS = [4, 8, 20];
/** From here on, the seeds with delays also have replays, retries, discards and new filters. */
const FIRST_REPLAY_SEED = 100_000;
/** From here on, two in five of them also have rate limits. Their remainders modulo 5 are in no regression seed. */
const FIRST_RATE_SEED = 200_000;
const RATE_REMAINDERS = [1, 3];

export function hasWorkloads(seed: number): boolean {
  return seed >= FIRST_WORKLOAD_SEED && REMAINDERS.includes(seed % 7);
}

export function hasDelays(seed: number): boolean {
  return seed >= FIRST_WORKLOAD_SEED && DELAY_REMAINDERS.includes(seed % 21);
}

export function hasReplays(seed: number): boolean {
  return seed >= FIRST_REPLAY_SEED && hasDelays(seed);
}

export function hasRates(seed: number): boolean {
  return seed >= FIRST_RATE_SEED && hasDelays(seed) && RATE_REMAINDERS.includes(seed % 5);
}

/** The first `count` seeds with tags and consumers, but without delays. */
export function workloadSeeds(count: number): number[] {
  return listSeeds(count, hasWorkloads);
}

/** The first `count` seeds with delays, pauses and resets. */
export function delaySeeds(count: number): number[] {
  return listSeeds(count, hasDelays);
}

/** The first `count` seeds with replays. */
export function replaySeeds(count: number): number[] {
  return listSeeds(count, hasReplays);
}

/** The first `count` seeds with rate limits. */
export function rateSeeds(count: number): number[] {
  return listSeeds(count, hasRates);
}

function listSeeds(count: number, isListed: (seed: number) => boolean): number[] {
  const seeds: number[] = [];
  for (let seed = FIRST_WORKLOAD_SEED; seeds.length < count; seed += 1)
    if (isListed(seed)) seeds.push(seed);
  return seeds;
}

/** Random choices that are separate from the world's generator. */
export class Choices {
  readonly random: () => number;

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  happens(probability: number): boolean {
    return this.random() < probability;
  }

  /** An integer from 1 to `max`. */
  upTo(max: number): number {
    return 1 + Math.floor(this.random() * max);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.upTo(items.length) - 1] as Item;
  }
}
