/**
 * Simulations small enough to enumerate: a few appends, no random faults, and one fault injected
 * after a chosen event. In depth, every fault is tried after every event; otherwise every eighth.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasEntry } from '../../harness/simulator/checks/log-checks.ts';
import { TakeoverChecks } from '../../harness/simulator/checks/takeover-checks.ts';
import { AppendClient } from '../../harness/simulator/clients/append-client.ts';
import { FAULT_FREE, type FaultProfile } from '../../harness/simulator/faults/fault-profile.ts';
import { checkConverged, healAndSettle } from '../../harness/simulator/simulate.ts';
import { FIXED } from '../../harness/simulator/world/fixed-cluster.ts';
import type { Machine } from '../../harness/simulator/world/machine.ts';
import { World } from '../../harness/simulator/world/world.ts';
import { isInDepth } from '../../harness/support/depth.ts';

const STRIDE = isInDepth ? 1 : 8;
const RESTART_MS = [15, 2500];
/** How many messages after the start of a second master may be slow. */
const CHOICES = 5;
const SLOW_MS = 25;
const APPENDS_UNTIL_MS = 160;
const HEAL_AT_MS = 400;
/** When the operator intervenes, in ms after the faults end. */
const OPERATOR_MS = [1500, 3500];

interface Fault {
  readonly name: string;
  readonly inject: (world: World) => void;
  /** Which of the first messages after the fault are slow; all others are fast. */
  readonly slow?: readonly boolean[];
}

class ScriptedWorld extends World {
  slow: readonly boolean[] = [];
  #sent = 0;

  override latency(): number {
    const isSlow = this.slow[this.#sent] === true;
    if (this.#sent < this.slow.length) this.#sent += 1;
    return isSlow && !this.isHealed ? SLOW_MS : 1;
  }

  override fsyncMs(): number {
    return 3;
  }
}

/**
 * Runs one simulation with the fault injected right after `event`, checking all invariants after
 * every event.
 */
function play(secondaries: number, disk: FaultProfile['disk'], event: number, fault: Fault): World {
  const world = new ScriptedWorld(FIXED, 2, { ...FAULT_FREE, nodes: secondaries + 1, disk });
  for (const [index, w] of ([1, 2, 'all', 2, 1, 'majority'] as const).entries()) {
    const texts = index === 3 ? ['four', 'four and a half'] : [`message ${index}`];
    world.after((index * APPENDS_UNTIL_MS) / 6, () => {
      world.clients.push(new AppendClient(world, texts, [`key-${index}`], w));
    });
  }
  let isInjected = false;
  try {
    world.clock.runUntil(HEAL_AT_MS, () => {
      if (isInjected || world.clock.events < event) return;
      isInjected = true;
      world.slow = fault.slow ?? [];
      fault.inject(world);
    });
    healAndSettle(world, OPERATOR_MS);
    checkConverged(world);
  } catch (error) {
    throw new Error(`${fault.name} at event ${event}: ${(error as Error).message}`);
  }
  return world;
}

/** The indices of the events of a fault-free run; a fault can be injected after each. */
function eventIndices(secondaries: number, disk: FaultProfile['disk']): Iterable<number> {
  let events = 0;
  const inject = (world: World) => {
    world.after(APPENDS_UNTIL_MS, () => {
      events = world.clock.events;
    });
  };
  play(secondaries, disk, 0, { name: 'nothing', inject });
  return Array.from({ length: events + 1 }).keys();
}

/** The sample shifts with the event, so that it includes every fault. */
function isSampled(event: number, faultIndex: number): boolean {
  return (event + faultIndex) % STRIDE === 0;
}

/** A crash of each node, with and without data loss, followed by an early or a late restart. */
function crashes(disk: FaultProfile['disk']): Fault[] {
  return ['m1', 's1', 's2'].flatMap((id) =>
    (disk === 'none' ? [true] : [false, true]).flatMap((isWiped) =>
      RESTART_MS.map((ms) => {
        const inject = (world: World) => {
          const machine = world.machines.find((other) => other.id === id) as Machine;
          machine.crash(isWiped);
          world.after(ms, () => {
            if (!machine.isUp) machine.start();
          });
        };
        return {
          name: `${id} ${isWiped ? 'loses its data' : 'keeps its disk'} and is down for ${ms} ms`,
          inject,
        };
      }),
    ),
  );
}

/**
 * Checks that every append acknowledged by at least `nodes` nodes is in the final log. Returns
 * their number.
 */
function checkKept({ checker, master }: World, nodes: number, name: string): number {
  assert(master !== undefined, `${name}: no master is left`);
  const takeovers = checker.observers.find(
    (other) => other instanceof TakeoverChecks,
  ) as TakeoverChecks;
  const kept = takeovers.acknowledged.filter(({ holders }) => holders.length >= nodes);
  for (const { ids, name: text, holders } of kept) {
    const isPresent: boolean = ids.every((id) => hasEntry(master.node.log, id));
    assert(isPresent, `${name}: ${text} was on ${holders.length} nodes, but is lost`);
  }
  return kept.length;
}

describe('exhaustive fault injection', () => {
  it('loses no entry stored on two nodes when any node crashes after any event', (t) => {
    let visited = 0;
    let checked = 0;
    for (const disk of ['none', 'always'] as const) {
      for (const event of eventIndices(2, disk)) {
        for (const fault of crashes(disk).filter((_, index) => isSampled(event, index))) {
          const nodes = fault.name.includes('keeps') ? 1 : 2;
          const simulation = play(2, disk, event, fault);
          checked += checkKept(simulation, nodes, `${fault.name} at event ${event}`);
          visited += 1;
        }
      }
    }
    t.diagnostic(`${visited} simulations visited`);
    assert(visited > 1000 / STRIDE);
    assert(checked > visited, `only ${checked} acknowledged appends were checked`);
  });

  for (const secondaries of [1, 2]) {
    it(`keeps acknowledged entries when a second master starts in a cluster of ${secondaries + 1}`, (t) => {
      let visited = 0;
      const inject = ({ machines: [, second] }: World) => (second as Machine).start();
      for (const event of eventIndices(secondaries, 'none')) {
        for (let bits = 0; bits < 2 ** CHOICES; bits += 1) {
          if (!isSampled(event, bits)) continue;
          const slow = Array.from({ length: CHOICES }, (_, i) => (bits & (1 << i)) !== 0);
          const name = `a second master, slow ${bits.toString(2)},`;
          play(secondaries, 'none', event, { name, inject, slow });
          visited += 1;
        }
      }
      t.diagnostic(`${visited} simulations visited`);
      assert(visited > 1000 / STRIDE);
    });
  }
});
