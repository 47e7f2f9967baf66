/**
 * Trims logs in a third of the simulations, through small retention limits and through client
 * requests. In some others, members have different retentions.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import { KEEP_ALL, type RetentionLimits } from '../../../src/lib/server/core/retention.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { must } from '../checks/invariant-ids.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

/** Lower seeds keep their order of events for the mutants. No regression seed has this remainder. */
const FIRST_MIXED_SEED = 300_000;
const MIXED_PERIOD = 11;
const MIXED_REMAINDER = 4;
/** The retention of a misconfigured incarnation, and the share of those. */
const MISTAKE: RetentionLimits = { ...KEEP_ALL, messages: 2 };
const MISTAKE_RATE = 0.35;

/** Whether the simulation of this seed trims. */
function trims(seed: number): boolean {
  return seed % 3 === 1;
}

/** The retention limits for this seed. */
export function generateRetention(seed: number): RetentionLimits {
  if (!trims(seed)) return KEEP_ALL;
  const random = seededRandom(seed + 6_000_011);
  const upTo = (max: number) => (random() < 0.5 ? 0 : 1 + Math.floor(random() * max));
  return { messages: upTo(20), bytes: upTo(300), ms: upTo(6000) };
}

/** Whether some incarnations have another retention than the cluster, if it has elections. */
function hasMixedRetention(seed: number): boolean {
  return seed >= FIRST_MIXED_SEED && seed % MIXED_PERIOD === MIXED_REMAINDER;
}

/** The first `count` seeds with mixed retentions. */
export function mixedRetentionSeeds(count: number): number[] {
  const seeds: number[] = [];
  for (let seed = FIRST_MIXED_SEED; seeds.length < count; seed += 1)
    if (hasMixedRetention(seed)) seeds.push(seed);
  return seeds;
}

/** The retention with which each incarnation starts. */
export class Retentions {
  readonly #world: World;
  readonly #random: (() => number) | null;
  readonly #byBootId = new Map<string, RetentionLimits>();

  constructor(world: World, seed: number, hasElections: boolean) {
    this.#world = world;
    this.#random = hasElections && hasMixedRetention(seed) ? seededRandom(seed + 8_000_009) : null;
  }

  /** After the faults, every restart gives a node the cluster's retention, as in a rolling change. */
  choose(bootId: string): RetentionLimits {
    const { isHealed, retention } = this.#world;
    const isMistaken = !isHealed && this.#random !== null && this.#random() < MISTAKE_RATE;
    const limits = isMistaken ? MISTAKE : retention;
    this.#byBootId.set(bootId, limits);
    return limits;
  }

  /** Whether this master's retention is that of a majority, if these are the incarnations of the other members. */
  isOfMajority({ bootId, master }: Node, others: readonly (string | undefined)[]): boolean {
    const own = this.#byBootId.get(bootId);
    const same = others.filter((other) => isDeepStrictEqual(this.#byBootId.get(other ?? ''), own));
    return 2 * (1 + same.length) > (master as Master).nodes;
  }
}

/**
 * Schedules occasional trim requests, some of them for uncommitted entries or beyond the end of the
 * log.
 */
export function trimSometimes(world: World, seed: number): void {
  if (!trims(seed)) return;
  const random = seededRandom(seed + 7_000_003);
  const step = () => {
    if (world.isHealed) return;
    const { master } = world;
    if (master !== undefined && random() < 0.3) {
      const before = 1 + Math.floor(random() * (master.node.length + 3));
      master.now(() => requestTrim(world, master, before));
    }
    world.after(random() * 2000, step);
  };
  world.after(0, step);
}

/** Requests a trim of the whole log. */
export function trimAll(world: World, master: Machine): void {
  master.now(() => requestTrim(world, master, master.node.length + 1));
}

function requestTrim(world: World, machine: Machine, before: number): void {
  const { activeMaster: master, log, committed } = machine.node;
  if (master === null) return;
  const deadline = machine.clock + 1000;
  const start = master.requestTrim(before, deadline, machine.clock, () => {
    const isOver = log.start >= before || machine.clock >= deadline || master.fencedBy !== null;
    must(
      'waits-complete',
      isOver || log.start > committed,
      'a trim request ended before the trim and before its deadline',
    );
    if (log.start >= before) world.reached('trimmed-by-client');
  });
  if (typeof start !== 'number') return;
  must(
    'trim-only-committed',
    start <= committed + 1,
    `${machine.id} trims uncommitted entries, up to ${start}`,
  );
  world.checker.emit('trimRequested', start);
  world.log(`${machine.id}: a client trims before seq ${before}`);
}
