/**
 * A whole cluster in one deterministic process: the production core with a virtual clock, and a
 * simulated network, disks and nemesis that are all driven by one seed.
 */

import type { Faults } from '../../src/lib/core/faults.ts';
import type { RetentionLimits } from '../../src/lib/core/retention.ts';
import { seededRandom } from '../../src/lib/runtime/random.ts';
import { Clock } from './clock.ts';
import type { Cluster, Kind } from './cluster.ts';
import { Judge } from './judge.ts';
import { Linearizer } from './linearizer.ts';
import { Machine } from './machine.ts';
import { drawRetention } from './retention.ts';
import { Tail } from './tail.ts';
import { FAIR_WEATHER, PARTS_ALONE, type Rate, type Weather } from './weather.ts';
import { Writer } from './writer.ts';

const LATE_MS = 8000;

export class World {
  readonly random: () => number;
  readonly weather: Weather;
  readonly clock = new Clock();
  readonly trace: string[] = [];
  readonly states = new Set<string>();
  readonly cluster: Cluster;
  readonly machines: readonly Machine[];
  readonly writers: Writer[] = [];
  readonly tails: readonly Tail[];
  readonly judge: Judge;
  readonly linearizer = new Linearizer();
  /** Whether masters linger to coalesce appends, as they do in production. */
  readonly lingers: boolean;
  readonly retention: RetentionLimits;
  /** Whether clients send bulk appends. */
  readonly hasGroups: boolean;
  /** Whether all faults have ended. */
  isCalm = false;
  /** The number of requests and frames that masters have sent. */
  calls = 0;
  /** By link: until when it is blocked. */
  readonly #blocked = new Map<string, number>();
  /** By link: until when it passes heartbeats but no streams. */
  readonly #gray = new Map<string, number>();
  /** By link: the machine that it is misrouted to, and until when. */
  readonly #astray = new Map<string, { readonly to: Machine; readonly until: number }>();

  constructor(kind: Kind, seed: number, weather?: Partial<Weather>) {
    this.lingers = seed % 2 === 0;
    this.retention = drawRetention(seed);
    this.hasGroups = seed % 5 === 2 || seed % 5 === 3;
    this.random = seededRandom(seed);
    const drawn = kind.drawWeather(this.random);
    this.weather = { ...drawn, ...(this.happens(0.2) ? PARTS_ALONE : {}), ...weather };
    this.cluster = kind.clusterIn(this);
    this.machines = this.cluster.names.map((id) => new Machine(this, id));
    this.tails = (['local', 'local', 'majority', 'majority'] as const).map(
      (concern, index) => new Tail(this, seed + (1 + index) * 1_000_003, concern),
    );
    this.judge = new Judge(this);
    this.cluster.begin(seed);
  }

  get now(): number {
    return this.clock.now;
  }

  /** The settings of the secondaries' built-in fault injection. */
  get faults(): Faults {
    const weather = this.isCalm ? FAIR_WEATHER : this.weather;
    const { delayMs, errorRate, errorAfterApplyRate, reorder } = weather;
    return { delayMs, errorRate, errorAfterApplyRate, reorder };
  }

  after(delayMs: number, run: () => void): void {
    this.clock.after(delayMs, run);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)] as Item;
  }

  happens(probability: number): boolean {
    return probability > 0 && this.random() < probability;
  }

  chance(rate: Rate): boolean {
    return !this.isCalm && this.happens(this.weather[rate]);
  }

  latency(): number {
    return this.isCalm ? 1 : this.random() * this.weather.latencyMs;
  }

  fsyncMs(): number {
    return this.isCalm ? 1 : this.random() * this.weather.fsyncMs;
  }

  say(text: string): void {
    this.trace.push(`${this.now.toFixed(1)} ${text}`);
  }

  reached(state: string): void {
    this.states.add(state);
  }

  /** The machines that are up. */
  get running(): readonly Machine[] {
    return this.machines.filter(({ isUp }) => isUp);
  }

  /** The master with the newest epoch; undefined if there is none. */
  get master(): Machine | undefined {
    return this.running
      .filter(({ node }) => node.role === 'master')
      .toSorted((a, b) => b.node.epoch - a.node.epoch)[0];
  }

  // --- the network -------------------------------------------------------------------------------

  passes(from: Machine, to: Machine): boolean {
    return (this.#blocked.get(`${from.id}>${to.id}`) ?? 0) <= this.now;
  }

  /** Whether `from` can resolve the name of `to`. */
  finds(from: Machine, to: Machine): boolean {
    return (from.nameless.get(to.id) ?? 0) <= this.now;
  }

  isGray(from: Machine, to: Machine): boolean {
    return (this.#gray.get(`${from.id}>${to.id}`) ?? 0) > this.now;
  }

  /** The machine that requests from `from` to `named` actually reach. */
  at(from: Machine, named: Machine): Machine {
    const astray = this.#astray.get(`${from.id}>${named.id}`);
    if (astray === undefined || astray.until <= this.now) return named;
    this.judge.masters.goesAstray(from);
    return astray.to;
  }

  /** The arrival time of a message sent now; null if it is lost. */
  arrival(from: Machine, to: Machine): number | null {
    if (!this.passes(from, to)) {
      // A TCP retransmission may get through once the link is open again.
      const until = this.#blocked.get(`${from.id}>${to.id}`) as number;
      return this.happens(0.3) ? until + this.latency() : null;
    }
    if (this.chance('lossRate')) return null;
    if (this.chance('lateRate')) return this.now + this.random() * LATE_MS;
    return this.now + this.latency();
  }

  /** Delivers a duplicate much later, to whichever incarnation is running then. */
  deliverLate(to: Machine, run: () => void): void {
    this.reached('twice');
    this.clock.after(this.random() * LATE_MS, () => {
      if (to.isUp) to.now(run);
    });
  }

  block(from: Machine, to: Machine, forMs: number): void {
    this.#blocked.set(`${from.id}>${to.id}`, this.now + forMs);
    this.say(`the link from ${from.id} to ${to.id} is blocked for ${forMs.toFixed(0)} ms`);
  }

  cut(a: Machine, b: Machine, forMs: number): void {
    this.block(a, b, forMs);
    this.block(b, a, forMs);
  }

  isolate(machine: Machine, forMs: number): void {
    for (const other of this.machines) if (other !== machine) this.cut(machine, other, forMs);
  }

  /** A gray failure: only heartbeats pass for a while. */
  gray(from: Machine, to: Machine, forMs: number): void {
    this.#gray.set(`${from.id}>${to.id}`, this.now + forMs);
    this.say(`only heartbeats pass from ${from.id} to ${to.id} for ${forMs.toFixed(0)} ms`);
  }

  /** Routes requests from `from` for `named` to `to` for a while. */
  lead(from: Machine, named: Machine, to: Machine, forMs: number): void {
    this.#astray.set(`${from.id}>${named.id}`, { to, until: this.now + forMs });
    this.reached('two-names');
    this.say(`requests from ${from.id} for ${named.id} go to ${to.id} for ${forMs.toFixed(0)} ms`);
  }

  crashed(machine: Machine): void {
    for (const [path, { to }] of this.#astray) if (to === machine) this.#astray.delete(path);
    this.judge.tell('crashed', machine);
    for (const other of this.machines) other.wires?.crashed(machine);
    for (const writer of this.writers) writer.crashed(machine);
  }

  // --- clients and healing -----------------------------------------------------------------------

  addWriter(w?: Writer['w']): Writer {
    const number = this.writers.length + 1;
    const count =
      this.random() < (this.hasGroups ? 0.4 : 0.15) ? 2 + Math.floor(this.random() * 4) : 1;
    const texts = Array.from({ length: count }, (_, i) => `m${number}${i === 0 ? '' : `.${i}`}`);
    const hasKey = w !== undefined || this.random() < 0.9;
    const isGroup = this.hasGroups && w === undefined && count > 1 && hasKey && number % 3 > 0;
    const keys = isGroup ? texts.map((text) => `key-${text}`) : hasKey ? [`key-${number}`] : [];
    const writer = new Writer(this, texts, keys, w);
    this.writers.push(writer);
    return writer;
  }

  /**
   * Ends all faults: opens all links, resets clock rates, and starts the machines that must run.
   */
  heal(): void {
    this.say('--- all faults end ---');
    this.isCalm = true;
    for (const paths of [this.#blocked, this.#gray, this.#astray]) paths.clear();
    for (const machine of this.machines) {
      machine.disk.isFull = false;
      machine.disk.isFullOfEntries = false;
      machine.hungUntil = 0;
      machine.nameless.clear();
      machine.setClock(0, 1);
      machine.correctList();
    }
    this.cluster.heal();
    for (const machine of this.running) {
      machine.now(() => machine.node.secondary.setFaults(this.faults));
    }
  }
}
