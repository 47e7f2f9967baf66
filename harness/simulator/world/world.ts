/**
 * A whole cluster in one deterministic process: the production core with a virtual clock, and a
 * simulated network, disks and nemesis that are all driven by one seed.
 */

import type { Faults } from '../../../src/lib/server/core/faults.ts';
import type { RetentionLimits } from '../../../src/lib/server/core/retention.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { Checker } from '../checks/checker.ts';
import { Linearizer } from '../checks/linearizer.ts';
import { AppendClient } from '../clients/append-client.ts';
import { ConsumerWorkload } from '../clients/consumer-workers.ts';
import { TagWorkload } from '../clients/tag-workload.ts';
import { Tail } from '../clients/tail.ts';
import { hasDelays, hasWorkloads } from '../clients/workloads.ts';
import { CacheMisses } from '../faults/cache-misses.ts';
import {
  FAULT_FREE,
  type FaultProfile,
  type Rate,
  SCENARIOS_ONLY,
} from '../faults/fault-profile.ts';
import { generateRetention, Retentions } from '../faults/retention.ts';
import { Clock } from './clock.ts';
import type { Cluster, ClusterKind } from './cluster.ts';
import { Machine } from './machine.ts';

const LATE_MS = 8000;

export class World {
  readonly random: () => number;
  readonly profile: FaultProfile;
  readonly clock = new Clock();
  readonly trace: string[] = [];
  readonly states = new Set<string>();
  readonly cluster: Cluster;
  readonly machines: readonly Machine[];
  readonly clients: AppendClient[] = [];
  readonly tails: readonly Tail[];
  readonly checker: Checker;
  readonly linearizer = new Linearizer();
  /** Whether masters linger to coalesce appends, as they do in production. */
  readonly lingers: boolean;
  /** The cluster's retention. A misconfigured incarnation has another; see `retentions`. */
  readonly retention: RetentionLimits;
  readonly retentions: Retentions;
  readonly cacheMisses: CacheMisses;
  /** Both are null in a simulation without these workloads. */
  readonly tags: TagWorkload | null;
  readonly consumers: ConsumerWorkload | null;
  /** Whether clients send bulk appends. */
  readonly hasBulkAppends: boolean;
  /** Whether all faults have ended. */
  isHealed = false;
  /** The number of requests and frames that masters have sent. */
  calls = 0;
  /** By link: until when it is blocked. */
  readonly #blocked = new Map<string, number>();
  /** By link: until when it passes heartbeats but no streams. */
  readonly #gray = new Map<string, number>();
  /** By link: the machine that it is misrouted to, and until when. */
  readonly #misrouted = new Map<string, { readonly to: Machine; readonly until: number }>();

  constructor(kind: ClusterKind, seed: number, profile?: Partial<FaultProfile>) {
    this.lingers = seed % 2 === 0;
    this.retention = generateRetention(seed);
    this.retentions = new Retentions(this, seed, kind.name === 'elections');
    this.cacheMisses = new CacheMisses(seed);
    this.hasBulkAppends = seed % 5 === 2 || seed % 5 === 3;
    this.random = seededRandom(seed);
    const generated = kind.generateProfile(this.random);
    this.profile = { ...generated, ...(this.happens(0.2) ? SCENARIOS_ONLY : {}), ...profile };
    this.cluster = kind.createCluster(this);
    this.machines = this.cluster.names.map((id) => new Machine(this, id));
    this.tails = (['local', 'local', 'majority', 'majority'] as const).map(
      (concern, index) => new Tail(this, seed + (1 + index) * 1_000_003, concern),
    );
    const hasConsumers = hasWorkloads(seed) || hasDelays(seed);
    this.tags = hasConsumers ? new TagWorkload(this, seed) : null;
    this.consumers = hasConsumers ? new ConsumerWorkload(this, seed) : null;
    this.checker = new Checker(this);
    this.cluster.begin(seed);
  }

  get now(): number {
    return this.clock.now;
  }

  /** The settings of the secondaries' built-in fault injection. */
  get faults(): Faults {
    const profile = this.isHealed ? FAULT_FREE : this.profile;
    const { delayMs, errorRate, errorAfterApplyRate, reorder } = profile;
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
    return !this.isHealed && this.happens(this.profile[rate]);
  }

  latency(): number {
    return this.isHealed ? 1 : this.random() * this.profile.latencyMs;
  }

  fsyncMs(): number {
    return this.isHealed ? 1 : this.random() * this.profile.fsyncMs;
  }

  log(text: string): void {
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
  resolves(from: Machine, to: Machine): boolean {
    return (from.unresolvable.get(to.id) ?? 0) <= this.now;
  }

  isGray(from: Machine, to: Machine): boolean {
    return (this.#gray.get(`${from.id}>${to.id}`) ?? 0) > this.now;
  }

  /** The machine that requests from `from` to `named` actually reach. */
  route(from: Machine, named: Machine): Machine {
    const misrouted = this.#misrouted.get(`${from.id}>${named.id}`);
    if (misrouted === undefined || misrouted.until <= this.now) return named;
    this.checker.masters.misrouted(from);
    return misrouted.to;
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
    this.reached('late-duplicate');
    this.clock.after(this.random() * LATE_MS, () => {
      if (to.isUp) to.now(run);
    });
  }

  block(from: Machine, to: Machine, forMs: number): void {
    this.#blocked.set(`${from.id}>${to.id}`, this.now + forMs);
    this.log(`the link from ${from.id} to ${to.id} is blocked for ${forMs.toFixed(0)} ms`);
  }

  partition(a: Machine, b: Machine, forMs: number): void {
    this.block(a, b, forMs);
    this.block(b, a, forMs);
  }

  isolate(machine: Machine, forMs: number): void {
    for (const other of this.machines) if (other !== machine) this.partition(machine, other, forMs);
  }

  /** A gray failure: only heartbeats pass for a while. */
  gray(from: Machine, to: Machine, forMs: number): void {
    this.#gray.set(`${from.id}>${to.id}`, this.now + forMs);
    this.log(`only heartbeats pass from ${from.id} to ${to.id} for ${forMs.toFixed(0)} ms`);
  }

  /** Routes requests from `from` for `named` to `to` for a while. */
  misroute(from: Machine, named: Machine, to: Machine, forMs: number): void {
    this.#misrouted.set(`${from.id}>${named.id}`, { to, until: this.now + forMs });
    this.reached('misrouted');
    this.log(`requests from ${from.id} for ${named.id} go to ${to.id} for ${forMs.toFixed(0)} ms`);
  }

  crashed(machine: Machine): void {
    for (const [path, { to }] of this.#misrouted) if (to === machine) this.#misrouted.delete(path);
    this.checker.emit('crashed', machine);
    for (const other of this.machines) other.network?.crashed(machine);
    for (const client of this.clients) client.crashed(machine);
  }

  // --- clients and healing -----------------------------------------------------------------------

  tagsOf(text: string): readonly string[] {
    return this.tags?.tagsOf(text) ?? [];
  }

  addClient(w?: AppendClient['w']): AppendClient {
    const number = this.clients.length + 1;
    const count =
      this.random() < (this.hasBulkAppends ? 0.4 : 0.15) ? 2 + Math.floor(this.random() * 4) : 1;
    const texts = Array.from({ length: count }, (_, i) => `m${number}${i === 0 ? '' : `.${i}`}`);
    const hasKey = w !== undefined || this.random() < 0.9;
    const isBulk = this.hasBulkAppends && w === undefined && count > 1 && hasKey && number % 3 > 0;
    const keys = isBulk ? texts.map((text) => `key-${text}`) : hasKey ? [`key-${number}`] : [];
    const client = new AppendClient(this, texts, keys, w);
    this.clients.push(client);
    return client;
  }

  /**
   * Ends all faults: opens all links, resets clock rates, and starts the machines that must run.
   */
  heal(): void {
    this.log('--- all faults end ---');
    this.isHealed = true;
    for (const paths of [this.#blocked, this.#gray, this.#misrouted]) paths.clear();
    for (const machine of this.machines) {
      machine.disk.isFull = false;
      machine.disk.isFullOfEntries = false;
      machine.hungUntil = 0;
      machine.unresolvable.clear();
      machine.setClock(0, 1);
      machine.correctList();
    }
    this.consumers?.heal();
    this.cluster.heal();
    for (const machine of this.running) {
      machine.now(() => machine.node.secondary.setFaults(this.faults));
    }
  }
}
