/**
 * Disrupts the bootstrap of the log. Before a log exists, and just after the first election,
 * machines crash with or without their disks, pause or are partitioned, a few milliseconds apart.
 */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import type { World } from '../world/world.ts';
import { pause, restart } from './nemesis.ts';

/** The fraction of simulations with a disrupted bootstrap. */
const RATE = 0.3;
/**
 * Faults are injected for at most this long, and for at most `AFTER_ELECTION_MS` after the first
 * election.
 */
const FOR_MS = 5000;
const AFTER_ELECTION_MS = 60;

/** Schedules the faults, if the seed selects this simulation. */
export function disruptBootstrap(world: World, seed: number): void {
  const random = seededRandom(seed + 3_000_017);
  if (random() >= RATE) return;
  const pauseMs = 2 + random() * 60;
  let electedAt = Number.POSITIVE_INFINITY;
  const step = () => {
    if (world.states.has('elected')) electedAt = Math.min(electedAt, world.now);
    if (world.now > Math.min(FOR_MS, electedAt + AFTER_ELECTION_MS)) return;
    if (random() < 0.3) injectFault(world, random);
    world.clock.after(random() * pauseMs, step);
  };
  world.clock.after(0, step);
}

function injectFault(world: World, random: () => number): void {
  const machine = world.running[Math.floor(random() * world.running.length)];
  if (machine === undefined) return;
  const how = random();
  const ms = random() * (random() < 0.5 ? 100 : 2000);
  if (how < 0.4) {
    const isWiped = random() < 0.6 && world.cluster.mayLose(machine);
    if (isWiped) world.reached('wiped-during-bootstrap');
    restart(world, machine, isWiped, ms);
  } else if (how < 0.6) pause(world, machine, ms, FOR_MS);
  else if (how < 0.8) world.isolate(machine, ms);
  else world.block(machine, world.pick(world.machines), ms);
}
