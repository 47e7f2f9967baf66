/**
 * Trims logs in a third of the simulations, through small retention limits and through client
 * requests.
 */
import { KEEP_ALL, type RetentionLimits } from '../../../src/lib/server/core/retention.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { must } from '../checks/invariant-ids.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';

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
  world.log(`${machine.id}: a client trims before seq ${before}`);
}
