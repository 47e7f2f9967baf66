/**
 * A machine that runs one incarnation of a node at a time, with an optional disk that outlives it.
 * The machine can be paused, after which all delayed events run at once. Its clock can jump, stop
 * or drift, and its disk syncs can hang.
 */

import { Coordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import { type Journal, MEMORY } from '../../../src/lib/server/core/log/journal.ts';
import { Log } from '../../../src/lib/server/core/log/log.ts';
import type { ServiceHost } from '../../../src/lib/server/core/master-service.ts';
import { Node } from '../../../src/lib/server/core/node.ts';
import type { NodeConfig } from '../../../src/lib/server/core/node-ports.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import { LINGER } from '../../../src/lib/server/core/replication/linger.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import { SettingsComparison } from '../../../src/lib/server/runtime/settings-comparison.ts';
import { must } from '../checks/invariant-ids.ts';
import { countBlocks } from './block-meter.ts';
import { MEMBERS_DIGEST, masterConfig } from './config.ts';
import { FRAME_EPOCHS_MAX } from './frames.ts';
import { Network } from './network.ts';
import { SimDisk, SimJournal, SimTableStore } from './sim-disk.ts';
import type { World } from './world.ts';

const NO_TOKENS = { apiToken: null, appendToken: null, readToken: null };
const FRAME_BYTES_MAX = 64;
/**
 * The distinct blocks that one event may load. A block has at least one entry, and a prefetch loads
 * up to 16 entries for the frames of each of four peers.
 */
const EVENT_BLOCKS_MAX = 64;
/**
 * For this long after a pause or a clock jump, a machine may have a stale view of its peers, so
 * timing checks are skipped.
 */
const GRACE_MS = 10_000;

export class Machine {
  readonly id: string;
  readonly disk = new SimDisk();
  node!: Node;
  replica!: ConsumerReplica;
  network!: Network;
  isUp = false;
  /** Whether its disk was marked complete when this incarnation started. */
  startedComplete = false;
  incarnation = 0;
  /** The data generation: incremented whenever the machine loses data that it had stored. */
  generation = 0;
  /** By bootId: the data generation of each incarnation. */
  readonly generationOf = new Map<string, number>();
  pausedUntil = 0;
  graceUntil = 0;
  /** By machine id: until when DNS lookups of that machine fail here. */
  readonly unresolvable = new Map<string, number>();
  /** Until when its disk syncs hang. */
  hungUntil = 0;
  /** The digest of its configured member list. */
  digest = MEMBERS_DIGEST;
  /** The number of accept-loss requests in progress. */
  pendingAcceptLoss = 0;
  /** Appends waiting for a leadership transfer to end. */
  afterHandover: (() => void)[] = [];
  /** How far its wall clock is ahead of `clock`, in ms. It differs by seconds between machines. */
  wallOffsetMs: number;
  readonly #world: World;
  #settings!: SettingsComparison;
  /** The clock shows `#clockBase` until the simulation time `#runsFrom`, and then runs at `#rate`. */
  #clockBase = 0;
  #runsFrom = 0;
  #rate = 1;
  #wakeAt = Number.POSITIVE_INFINITY;

  constructor(world: World, id: string) {
    this.#world = world;
    this.id = id;
    this.wallOffsetMs = 1000 * id.charCodeAt(id.length - 1);
  }

  get isPaused(): boolean {
    return this.#world.now < this.pausedUntil;
  }

  /** The newest ballot that it knows. */
  get ballot(): Ballot {
    return { epoch: this.node.epoch, writer: this.node.secondary.writer };
  }

  /** Whether it may have lost acknowledged entries, or has never been complete. */
  get isIncomplete(): boolean {
    return this.completeLogId === null;
  }

  /** Whether it has a log, in memory or on disk. */
  get hasLog(): boolean {
    return (this.isUp ? this.node.logId : (this.disk.load()?.logId ?? null)) !== null;
  }

  /**
   * The id of the log for which it is complete, in memory or on disk: '' if it has no log id yet,
   * and null if it is incomplete.
   */
  get completeLogId(): string | null {
    const { cluster } = this.#world;
    const counts = this.isUp ? this.node.isComplete : cluster.countsOnDisk(this);
    if (!counts) return null;
    return (this.isUp ? this.node.logId : this.disk.load()?.logId) ?? '';
  }

  /** The time on this machine's clock, in ms. Like `performance.now()`, it never decreases. */
  get clock(): number {
    return this.#clockBase + Math.max(0, this.#world.now - this.#runsFrom) * this.#rate;
  }

  /** The time on this machine's wall clock, in ms. Like `Date.now()`, it may go back. */
  get time(): number {
    return Math.ceil(this.clock) + this.wallOffsetMs;
  }

  /** Moves the clock forward by `aheadMs`, and sets its rate. A stopped clock stays stopped. */
  setClock(aheadMs: number, rate = this.#rate): void {
    this.#clockBase = this.clock + aheadMs;
    this.#runsFrom = Math.max(this.#runsFrom, this.#world.now);
    this.#rate = rate;
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.graceUntil = Math.max(this.graceUntil, this.#world.now + GRACE_MS);
    if (this.isUp) this.later(0, () => {});
  }

  /** Pauses the machine for `ms`. With `isSuspended` its clock stops too. */
  pause(ms: number, isSuspended: boolean): void {
    this.pausedUntil = this.#world.now + ms;
    this.graceUntil = this.pausedUntil + GRACE_MS;
    if (!isSuspended) return;
    this.#clockBase = this.clock;
    this.#runsFrom = this.pausedUntil;
  }

  /** Converts a duration on this machine's clock to simulation time. */
  spanMs(ms: number): number {
    return ms / this.#rate;
  }

  start(): void {
    this.incarnation += 1;
    this.isUp = true;
    // A restart ends a pause early.
    this.#runsFrom = Math.min(this.#runsFrom, this.#world.now);
    this.pausedUntil = 0;
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.afterHandover = [];
    const world = this.#world;
    world.cluster.onStart(this);
    this.network = new Network(world, this);
    this.replica = this.#openReplica();
    this.node = new Node(this.#config(), this.network, this.replica);
    this.generationOf.set(this.node.bootId, this.generation);
    world.log(`${this.id}: starts, incarnation ${this.incarnation}`);
    world.checker.emit('started', this);
    world.checker.emit('afterEvent', this);
    this.later(0, () => this.tick());
  }

  /** Opens the replica with what the previous incarnation left on disk, if anything. */
  #openReplica(): ConsumerReplica {
    const { profile, cluster, cacheMisses } = this.#world;
    const cold = cacheMisses.newColdLog();
    const restored = profile.disk === 'none' ? null : this.disk.load(cold);
    this.startedComplete = profile.disk !== 'none' && cluster.countsOnDisk(this);
    const journal: Journal =
      profile.disk === 'none'
        ? MEMORY
        : new SimJournal(
            this.disk,
            restored?.log ?? new Log(),
            profile.disk === 'always',
            (done) => this.#syncSoon(this.#world.fsyncMs(), done),
            () => this.node.synced(),
            cold,
            new SimTableStore(this.disk, (run) => this.later(1000, run)),
          );
    return new ConsumerReplica(journal, restored);
  }

  #syncSoon(ms: number, done: () => void): void {
    this.later(ms, () => {
      const { now } = this.#world;
      if (now >= this.hungUntil) done();
      else this.#syncSoon(this.hungUntil - now, done);
    });
  }

  #config(): NodeConfig {
    const { cluster, faults, random, retentions, lingers, profile } = this.#world;
    const bootId = `${this.id}/${this.incarnation}`;
    const peers = cluster.peersOf(this).map(({ id }) => id);
    let candidacies = 0;
    const master = {
      ...masterConfig(this.id, bootId, peers),
      quorumAppend: profile.quorumAppend,
      retention: retentions.choose(bootId),
      createService: (host: ServiceHost) => new Coordinator(this.replica, host),
      frameBytesMax: FRAME_BYTES_MAX,
      frameEpochsMax: FRAME_EPOCHS_MAX,
      ...(lingers ? { linger: LINGER } : {}),
    };
    this.#settings = new SettingsComparison(NO_TOKENS, {
      core: master,
      defaultW: 'majority',
      messageBytesMax: 0,
    });
    return {
      nodeId: this.id,
      bootId,
      faults,
      // The random prefix makes writer names sort in any order.
      newWriterId: () => {
        candidacies += 1;
        return `${String.fromCharCode(97 + Math.floor(random() * 26))}-${bootId}-${candidacies}`;
      },
      master: peers.length === 0 ? null : master,
      election: cluster.getElectionConfig(this),
    };
  }

  /** Restores the correct member list, and restarts the node if it was running with a wrong one. */
  correctList(): void {
    if (this.digest === MEMBERS_DIGEST) return;
    this.digest = MEMBERS_DIGEST;
    if (!this.isUp) return;
    this.crash(false);
    this.start();
  }

  // --- inputs ------------------------------------------------------------------------------------

  tick(): void {
    this.node.tick(this.clock, this.#world.random);
    this.#world.checker.emit('ticked', this);
  }

  receive(frame: Frame, onResponse: (response: FrameResponse) => void): void {
    const { checker, random } = this.#world;
    checker.emit('beforeDelivery', this);
    this.node.receive(frame, [random(), random()], this.clock, (response) => {
      checker.emit('frameResponded', this, frame, response);
      onResponse(response);
    });
    checker.emit('afterFrame', this, frame);
  }

  heartbeat(request: HeartbeatRequest): HeartbeatResponse | Rejection {
    const { checker, random } = this.#world;
    checker.emit('beforeDelivery', this);
    const response = this.node.heartbeat(request, this.clock, random);
    checker.emit('afterRequest', this, request, response);
    return this.#settings.addDifferences(request, response);
  }

  /** Ends the incarnation. Unsynced writes may be lost; with `isWiped` all data is. */
  crash(isWiped: boolean): void {
    const { node } = this;
    const { disk } = this.#world.profile;
    const visible = node.secondary.length;
    const state = `length ${node.length}, epoch ${node.epoch}, ${node.role}`;
    this.#world.log(`${this.id}: crashes at ${state}${isWiped ? ', and its disk is lost' : ''}`);
    this.isUp = false;
    this.hungUntil = 0;
    if (isWiped || disk === 'none') this.wipe();
    else {
      this.disk.crash(this.#world.random, disk === 'always');
      const left = this.disk.load()?.log.length ?? 0;
      this.#world.checker.emit('crashedWithDisk', this, visible, left);
      if (left < visible) this.generation += 1;
    }
    this.#world.crashed(this);
  }

  /** Destroys all its data. */
  wipe(): void {
    this.disk.wipe();
    this.generation += 1;
  }

  // --- time ----------------------------------------------------------------------------------------

  /**
   * Calls `run` after `delayMs`, or after a pause ends. Does nothing if this incarnation has ended
   * by then.
   */
  later(delayMs: number, run: () => void): void {
    this.runAt(this.#world.now + delayMs, run);
  }

  /** Like `later`, at an absolute simulation time. */
  runAt(at: number, run: () => void): void {
    const { incarnation } = this;
    this.#world.clock.runAt(at, () => this.#run(incarnation, run));
  }

  /** Calls `run` in the current incarnation, immediately or after a pause ends. */
  now(run: () => void): void {
    this.#run(this.incarnation, run);
  }

  #run(incarnation: number, run: () => void): void {
    if (!this.isUp || incarnation !== this.incarnation) return;
    if (this.isPaused) {
      this.#world.clock.runAt(this.pausedUntil, () => this.#run(incarnation, run));
      return;
    }
    const { blocks } = countBlocks(run);
    must(
      'bounded-work',
      blocks <= EVENT_BLOCKS_MAX,
      `${this.id}: an event loaded ${blocks} blocks`,
    );
    if (!this.isUp || incarnation !== this.incarnation) return;
    if (this.afterHandover.length > 0 && !this.node.isHandingOver) {
      for (const waiting of this.afterHandover.splice(0)) waiting();
    }
    this.#world.checker.emit('afterEvent', this);
    this.#armTimer();
  }

  /** Like the real wake timer, this one can only be moved earlier. */
  #armTimer(): void {
    const at = this.node.nextWakeAt();
    if (at >= this.#wakeAt) return;
    this.#wakeAt = at;
    const ms = at - this.clock;
    this.later(ms <= 0 ? 0 : this.spanMs(ms) + 0.001, () => {
      if (this.#wakeAt !== at) return;
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.tick();
    });
  }
}
