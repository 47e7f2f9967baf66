/**
 * Injects seeded faults in storms of overlapping faults, each followed by a quiet period in which
 * the cluster must converge. The plan depends only on the seed; the nodes' behaviour also depends
 * on timing.
 */
import { Dice } from '../../server/support.ts';
import { stop } from '../../support/settings.ts';
import { waitFor } from '../../support/wait.ts';
import type { Workload } from '../clients/workload.ts';
import { sleep } from '../http.ts';
import { Quiescence } from '../quiescence.ts';
import { FAULTS, type Fault, type FaultParams, type Nodes } from './faults.ts';
import { NodeControl } from './node-control.ts';
import { SEGMENT_FAULTS } from './segment-faults.ts';

/** How many new appends to wait for between storms. */
const NEW_APPENDS = 30;
/** The longest wait for those appends, in ms. */
const NEW_APPENDS_MS = 5000;

/**
 * One fault of a storm. All random choices are made up front, so that they do not depend on timing.
 */
interface Plan extends FaultParams {
  readonly fault: Fault;
  readonly name: string;
  readonly forMs: number;
  /** The delay before the next fault starts. */
  readonly pauseMs: number;
}

export class Nemesis {
  /** How often each fault was injected. */
  readonly counts = new Map<string, number>();
  readonly quiescence: Quiescence;
  readonly #control: NodeControl;
  readonly #dice: Dice;
  /** The weighted faults to pick from. */
  readonly #choices: readonly Pick<Plan, 'fault' | 'variant' | 'name'>[];
  /** The node resources that active faults have locked. */
  readonly #locks = new Set<string>();

  /** @param wanted name prefixes of the faults to use; empty for all */
  constructor(run: Workload, dice: Dice, wanted: readonly string[]) {
    // One run in three exceeds the fault model: it kills any nodes and starts second masters.
    this.#control = new NodeControl(run, dice.chance(1 / 3));
    this.#dice = dice;
    const isWanted = ({ name }: { name: string }) =>
      wanted.length === 0 || wanted.some((start) => name.startsWith(start));
    this.#choices = choicesFor(this.#control).filter(isWanted);
    if (this.#choices.length === 0)
      stop(`no fault for this cluster has a name that starts with ${wanted}`);
    this.quiescence = new Quiescence(this.#control, (what) => this.#count(what));
  }

  /** Starts all nodes, the first one last: it may be a master that recovers from the others. */
  async start(): Promise<void> {
    const { cluster } = this.#control;
    const [first, ...others] = cluster.nodes as [string, ...string[]];
    await Promise.all(others.map((node) => cluster.start(node)));
    await cluster.start(first);
    await this.quiescence.waitForConvergence();
  }

  /**
   * Injects each fault of sealed segments once, one after the other. A short run has too few random
   * faults to include them.
   */
  async injectSegmentFaults(): Promise<void> {
    const choices = this.#choices.filter(({ fault }) => SEGMENT_FAULTS.has(fault.begin));
    if (choices.length === 0) return;
    // A trim could remove the damage before the node has repaired it.
    this.#control.run.areTrimsHeld = true;
    for (const choice of new Map(choices.map((each) => [each.name, each])).values()) {
      const plan = { ...this.#plan(), ...choice, forMs: 0 };
      const before = this.counts.size;
      await this.#inject(plan);
      // On a busy machine, one attempt may be too short to seal a segment.
      if (this.counts.size === before) await this.#inject(plan);
    }
    await this.quiescence.settle();
    this.#control.run.areTrimsHeld = false;
  }

  /** Alternates storms and quiet periods until `endAt`. */
  async runUntil(endAt: number): Promise<void> {
    while (performance.now() < endAt) {
      await this.#waitForAppends();
      await this.#storm(endAt);
      await this.quiescence.settle();
    }
  }

  /** Gives each storm new entries to lose, even on a slow machine. */
  async #waitForAppends(): Promise<void> {
    const { statusCounts } = this.#control.run;
    const appended = () => statusCounts.get('201') ?? 0;
    const wanted = appended() + NEW_APPENDS;
    await waitFor('new appends', () => appended() >= wanted, NEW_APPENDS_MS).catch(() => {});
  }

  async #storm(endAt: number): Promise<void> {
    const active: Promise<void>[] = [];
    const failures: unknown[] = [];
    this.#control.spared = this.#pickSpared();
    for (let left = this.#dice.integer(6, 16); left > 0 && performance.now() < endAt; left -= 1) {
      const plan = this.#plan();
      // A fault on all nodes would be skipped while other faults have locked some of them.
      if (plan.fault.target === 'all') await Promise.all(active);
      active.push(this.#inject(plan).catch((error) => void failures.push(error)));
      await sleep(plan.pauseMs);
    }
    // Wait for all faults before throwing, so that none outlives the run.
    await Promise.all(active);
    if (failures.length > 0) throw failures[0];
  }

  /**
   * An in-memory run that exceeds the fault model usually spares one secondary. Otherwise nearly
   * every loss would be allowed, leaving little to check.
   */
  #pickSpared(): string | null {
    const { cluster, mayExceedFaultModel: isReckless } = this.#control;
    const node = this.#dice.pick(cluster.nodes.slice(1));
    return this.#dice.chance(0.85) && isReckless && cluster.mode === 'memory' ? node : null;
  }

  #plan(): Plan {
    const dice = this.#dice;
    const { fault, variant, name } = dice.pick(this.#choices);
    const forMs = dice.chance(0.3) ? dice.integer(0, 100) : dice.integer(100, 3500);
    const pauseMs = dice.integer(100, 1500);
    const faultDice = new Dice(dice.integer(0, 2 ** 31 - 1));
    return { fault, variant, name, forMs, pauseMs, dice: faultDice };
  }

  /** Starts one fault and later ends it. Skips it if its resources are locked. */
  async #inject({ fault, name, forMs, ...params }: Plan): Promise<void> {
    const master = await this.#control.master();
    const nodes = this.#nodesOf(fault, master, params.dice);
    const locks = nodes.map((node) => `${fault.resource} ${node}`);
    if (nodes.length === 0 || locks.some((lock) => this.#locks.has(lock))) return;
    for (const lock of locks) this.#locks.add(lock);
    try {
      const end = await fault.begin(this.#control, nodes as Nodes, params);
      if (end === null) return;
      this.#count(fault.target === 'one' && nodes[0] === master ? `${name} master` : name);
      await sleep(forMs);
      await end();
    } finally {
      for (const lock of locks) this.#locks.delete(lock);
    }
  }

  #nodesOf(
    { target: hits, resource: place }: Fault,
    master: string | null,
    dice: Dice,
  ): readonly string[] {
    const { cluster, spared, faultBudget: memories } = this.#control;
    if (hits === 'all') return cluster.nodes;
    if (hits === 'most') return cluster.nodes.filter(() => dice.chance(0.7));
    if (hits === 'member') return [dice.pick(memories.members)];
    if (hits === 'reader') {
      const readers = cluster.nodes.filter((node) => !memories.members.includes(node));
      return readers.length === 0 ? [] : [dice.pick(readers)];
    }
    const masters = master === null ? [] : [master];
    if (hits === 'master') return masters;
    const isSafe = (node: string) =>
      node === spared && ['process', 'links', 'partition'].includes(place);
    const others = cluster.nodes.filter((node) => node !== master && !isSafe(node));
    const isMaster = hits === 'one' && dice.chance(0.5) && master !== null;
    return isMaster || others.length === 0 ? masters : [dice.pick(others)];
  }

  #count(kind: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }
}

/** Every variant of every applicable fault, repeated in proportion to its weight. */
function choicesFor(control: NodeControl) {
  return FAULTS.filter(({ appliesTo: isFor }) => isFor(control)).flatMap((fault) => {
    const variants = fault.variants(control.cluster);
    const times = Math.round((fault.weight * 60) / variants.length);
    return variants.flatMap((variant) => {
      const name = `${fault.name} ${variant}`.trim();
      return Array.from({ length: times }, () => ({ fault, variant, name }));
    });
  });
}
