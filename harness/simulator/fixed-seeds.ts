/**
 * The fixed seeds of each test file. The lists are disjoint, and have no regression seed, so a full
 * test run has each simulation in one file only. Fresh seeds are left to `make simulate`.
 * Only the lists of the release check are long enough to reach all required states.
 */
import { isInDepth } from '../support/depth.ts';
import { range } from '../support/range.ts';
import { delaySeeds, rateSeeds, replaySeeds, workloadSeeds } from './clients/workloads.ts';
import { mixedRetentionSeeds } from './faults/retention.ts';

const QUICK_SEED_MAX = 2;

/** For `simulator.test.ts`, which `make test` runs. */
export const QUICK_SEEDS = range(1, QUICK_SEED_MAX);
/** For `seeds.slow.ts`. Seed 167 adds `bulk-append-retried`. */
export const THOROUGH_SEEDS = isInDepth
  ? [...range(QUICK_SEED_MAX + 1, 150), 167]
  : range(QUICK_SEED_MAX + 1, QUICK_SEED_MAX + 20);
/** For `workloads.slow.ts`: seeds with tags and consumers. */
export const WORKLOAD_SEEDS = workloadSeeds(isInDepth ? 30 : 10);
/** For `delays.slow.ts`: seeds with delays, pauses and resets. */
export const DELAY_SEEDS = delaySeeds(isInDepth ? 9 : 3);
/** For `delays.slow.ts` too: seeds that add replays, retries, discards and new filters. */
export const REPLAY_SEEDS = replaySeeds(isInDepth ? 9 : 2);
/** For `delays.slow.ts` too: seeds that add rate limits, and read the workers' status. */
export const RATE_SEEDS = rateSeeds(isInDepth ? 9 : 1);
/** For `retention.slow.ts`: seeds in which members have different retentions. */
export const MIXED_RETENTION_SEEDS = mixedRetentionSeeds(isInDepth ? 40 : 6);
