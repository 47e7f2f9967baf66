/**
 * Faults that hit many machines at once: a DNS outage, failing fsyncs, full disks, the loss of most
 * disks, or an unreachable master. They use their own random sequence and occur only for some
 * seeds.
 */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import type { World } from '../world/world.ts';
import { restart } from './nemesis.ts';

type CorrelatedFault = (world: World, random: () => number) => void;

/**
 * A DNS outage: each machine fails to resolve a random subset of the members, and some machines
 * restart meanwhile.
 */
const dnsOutage: CorrelatedFault = (world, random) => {
  const share = random();
  const ms = random() * 8000;
  for (const { unresolvable } of world.cluster.members) {
    for (const { id } of world.cluster.members)
      if (random() < share) unresolvable.set(id, world.now + ms);
  }
  world.log(`DNS is down for ${ms.toFixed(0)} ms`);
  world.reached('dns-outage');
  for (const machine of world.cluster.members) {
    if (random() < 0.4) restart(world, machine, random() < 0.7, random() * 500);
  }
};

/**
 * An fsync fails and the process exits. The next process reads the page cache, and the machine may
 * lose power later.
 */
const fsyncFailure: CorrelatedFault = (world, random) => {
  if (world.profile.disk !== 'always') return;
  for (const machine of world.cluster.members) {
    if (!machine.isUp || random() < 0.4) continue;
    world.log(`${machine.id}: fsync fails`);
    world.reached('sync-failed');
    machine.disk.failSync();
    restart(world, machine, false, random() * 300);
    world.after(300 + random() * 1000, () => {
      if (random() < 0.7) restart(world, machine, false, 100);
    });
  }
};

/**
 * Identical machines with identical logs fill up together. Reserved space still allows promises and
 * epoch start markers.
 */
const allDisksFull: CorrelatedFault = (world, random) => {
  const fill = (isFull: boolean) => {
    for (const { disk } of world.cluster.members) disk.isFullOfEntries = isFull;
  };
  fill(true);
  world.log('all disks are full');
  world.reached('all-disks-full');
  const { master } = world;
  if (master !== undefined && random() < 0.7) restart(world, master, false, random() * 2000);
  world.after(4000 + random() * 6000, () => {
    const { master: next } = world;
    if (next !== undefined && next !== master) world.reached('elected-on-full-disks');
    fill(false);
  });
};

/**
 * A minority that has the log is down while all others lose their disks. It returns after they have
 * started a new log.
 */
const secondLog: CorrelatedFault = (world, random) => {
  const { master, profile } = world;
  if (master === undefined || !profile.isReckless) return;
  const others = world.cluster.members.filter((other) => other !== master);
  const downCount = Math.max(1, Math.ceil(profile.nodes / 2) - 1);
  const downMs = 2000 + random() * 3000;
  for (const machine of others.slice(0, downCount)) restart(world, machine, false, downMs);
  for (const machine of [...others.slice(downCount), master]) restart(world, machine, true, 50);
  world.after(downMs + random() * 1000, () => {
    if (world.master !== undefined) restart(world, world.master, false, 50);
  });
};

/**
 * The master's listed address is wrong or its certificate has expired. Its outgoing requests still
 * work.
 */
const masterUnreachable: CorrelatedFault = (world, random) => {
  const { master } = world;
  if (master === undefined) return;
  const ms = 3000 + random() * 9000;
  for (const { unresolvable } of world.machines) unresolvable.set(master.id, world.now + ms);
  world.log(`${master.id}: unreachable for ${ms.toFixed(0)} ms`);
};

const FAULTS: readonly CorrelatedFault[] = [
  dnsOutage,
  fsyncFailure,
  allDisksFull,
  secondLog,
  masterUnreachable,
];

/**
 * Injects one kind of correlated fault repeatedly until the faults end. Five of every seven seeds
 * have one.
 */
export function scheduleCorrelatedFaults(world: World, seed: number): void {
  const fault = FAULTS[seed % 7];
  if (fault === undefined) return;
  const random = seededRandom(seed + 9_000_011);
  const inject = () => {
    if (world.isHealed) return;
    fault(world, random);
    world.after(4000 + random() * 8000, inject);
  };
  world.after(1500 + random() * 5000, inject);
}
