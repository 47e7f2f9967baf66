/**
 * Injects seeded faults in storms of overlapping faults, each followed by a quiet period in which
 * the cluster must converge. The plan depends only on the seed; the nodes' behaviour also depends
 * on timing.
 */
import { Dice } from '../lib/support.ts';
import { stop } from '../support/settings.ts';
import { waitFor } from '../support/wait.ts';
import { Calm } from './calm.ts';
import type { ClientRun } from './clients.ts';
import { FAULTS, type Fault, type How, type Nodes } from './faults.ts';
import { Hands } from './hands.ts';
import { sleep } from './http.ts';

/** How many new appends to wait for between storms, and for at most how many ms. */
const [NEW_APPENDS, NEW_APPENDS_MS] = [30, 5000];

/**
 * One fault of a storm. All random choices are made up front, so that they do not depend on timing.
 */
interface Plan extends How {
  readonly fault: Fault;
  readonly name: string;
  readonly forMs: number;
  /** The delay before the next fault starts. */
  readonly pauseMs: number;
}

export class Nemesis {
  /** How often each fault was injected. */
  readonly counts = new Map<string, number>();
  readonly calm: Calm;
  readonly #hands: Hands;
  readonly #dice: Dice;
  /** The weighted faults to pick from. */
  readonly #choices: readonly Pick<Plan, 'fault' | 'variant' | 'name'>[];
  /** The node resources that active faults have locked. */
  readonly #held = new Set<string>();

  /** @param wanted name prefixes of the faults to use; empty for all */
  constructor(run: ClientRun, dice: Dice, wanted: readonly string[]) {
    // One run in three exceeds the fault model: it kills any nodes and starts second masters.
    this.#hands = new Hands(run, dice.chance(1 / 3));
    this.#dice = dice;
    const isWanted = ({ name }: { name: string }) =>
      wanted.length === 0 || wanted.some((start) => name.startsWith(start));
    this.#choices = choicesFor(this.#hands).filter(isWanted);
    if (this.#choices.length === 0)
      stop(`no fault for this cluster has a name that starts with ${wanted}`);
    this.calm = new Calm(this.#hands, (what) => this.#count(what));
  }

  /** Starts all nodes, the first one last: it may be a master that recovers from the others. */
  async start(): Promise<void> {
    const { cluster } = this.#hands;
    const [first, ...others] = cluster.nodes as [string, ...string[]];
    await Promise.all(others.map((node) => cluster.start(node)));
    await cluster.start(first);
    await this.calm.agree();
  }

  /** Alternates storms and quiet periods until `endAt`. */
  async torment(endAt: number): Promise<void> {
    while (performance.now() < endAt) {
      await this.#letAppend();
      await this.#storm(endAt);
      await this.calm.rest();
    }
  }

  /** Gives each storm new entries to lose, even on a slow machine. */
  async #letAppend(): Promise<void> {
    const { answers } = this.#hands.run;
    const made = () => answers.get('201') ?? 0;
    const wanted = made() + NEW_APPENDS;
    await waitFor('new appends', () => made() >= wanted, NEW_APPENDS_MS).catch(() => {});
  }

  async #storm(endAt: number): Promise<void> {
    const under: Promise<void>[] = [];
    const failures: unknown[] = [];
    this.#hands.spared = this.#drawSpared();
    for (let left = this.#dice.integer(6, 16); left > 0 && performance.now() < endAt; left -= 1) {
      const plan = this.#draw();
      // A fault on all nodes would be skipped while other faults have locked some of them.
      if (plan.fault.hits === 'all') await Promise.all(under);
      under.push(this.#play(plan).catch((error) => void failures.push(error)));
      await sleep(plan.pauseMs);
    }
    // Wait for all faults before throwing, so that none outlives the run.
    await Promise.all(under);
    if (failures.length > 0) throw failures[0];
  }

  /**
   * An in-memory run that exceeds the fault model usually spares one secondary. Otherwise nearly
   * every loss would be allowed, leaving little to check.
   */
  #drawSpared(): string | null {
    const { cluster, isReckless } = this.#hands;
    const node = this.#dice.pick(cluster.nodes.slice(1));
    return this.#dice.chance(0.85) && isReckless && cluster.mode === 'memory' ? node : null;
  }

  #draw(): Plan {
    const dice = this.#dice;
    const { fault, variant, name } = dice.pick(this.#choices);
    const forMs = dice.chance(0.3) ? dice.integer(0, 100) : dice.integer(100, 3500);
    const pauseMs = dice.integer(100, 1500);
    const own = new Dice(dice.integer(0, 2 ** 31 - 1));
    return { fault, variant, name, forMs, pauseMs, dice: own };
  }

  /** Starts one fault and later ends it. Skips it if its resources are locked. */
  async #play({ fault, name, forMs, ...how }: Plan): Promise<void> {
    const master = await this.#hands.master();
    const nodes = this.#nodesOf(fault, master, how.dice);
    const holds = nodes.map((node) => `${fault.place} ${node}`);
    if (nodes.length === 0 || holds.some((one) => this.#held.has(one))) return;
    for (const one of holds) this.#held.add(one);
    try {
      const end = await fault.begin(this.#hands, nodes as Nodes, how);
      if (end === null) return;
      this.#count(fault.hits === 'one' && nodes[0] === master ? `${name} master` : name);
      await sleep(forMs);
      await end();
    } finally {
      for (const one of holds) this.#held.delete(one);
    }
  }

  #nodesOf({ hits, place }: Fault, master: string | null, dice: Dice): readonly string[] {
    const { cluster, spared, memories } = this.#hands;
    if (hits === 'all') return cluster.nodes;
    if (hits === 'most') return cluster.nodes.filter(() => dice.chance(0.7));
    if (hits === 'member') return [dice.pick(memories.members)];
    if (hits === 'reader') {
      const readers = cluster.nodes.filter((node) => !memories.members.includes(node));
      return readers.length === 0 ? [] : [dice.pick(readers)];
    }
    const masters = master === null ? [] : [master];
    if (hits === 'master') return masters;
    const isSafe = (node: string) => node === spared && ['process', 'links'].includes(place);
    const others = cluster.nodes.filter((node) => node !== master && !isSafe(node));
    const isMaster = hits === 'one' && dice.chance(0.5) && master !== null;
    return isMaster || others.length === 0 ? masters : [dice.pick(others)];
  }

  #count(kind: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }
}

/** Every variant of every applicable fault, repeated in proportion to its weight. */
function choicesFor(hands: Hands) {
  return FAULTS.filter(({ isFor }) => isFor(hands)).flatMap((fault) => {
    const variants = fault.variants(hands.cluster);
    const times = Math.round((fault.weight * 60) / variants.length);
    return variants.flatMap((variant) => {
      const name = `${fault.name} ${variant}`.trim();
      return Array.from({ length: times }, () => ({ fault, variant, name }));
    });
  });
}
