/**
 * A machine that runs one incarnation of a node at a time, on a disk that outlives it, if it has one. It may be paused
 * (nothing happens, then all at once), its clock may jump, stand or run at another rate, and a sync of its disk may hang.
 */

import type { Ballot } from '../../src/lib/core/ballot.ts';
import { type Journal, MEMORY } from '../../src/lib/core/log/journal.ts';
import { Log } from '../../src/lib/core/log/log.ts';
import { Replica } from '../../src/lib/core/log/replica.ts';
import { Node } from '../../src/lib/core/node.ts';
import type { NodeConfig } from '../../src/lib/core/node-ports.ts';
import type { Frame, Heartbeat, HeartbeatRequest } from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import { LINGER } from '../../src/lib/core/replication/linger.ts';
import type { FrameAnswer } from '../../src/lib/core/secondary.ts';
import { MEMBERS_DIGEST, masterConfig } from './config.ts';
import { FRAME_EPOCHS_MAX } from './frames.ts';
import { SimDisk, SimJournal } from './sim-disk.ts';
import { Wires } from './wires.ts';
import type { World } from './world.ts';

const FRAME_BYTES_MAX = 64;
/** So long after a pause, or a jump of its clock, a machine may still judge others by what was before. */
const EXCUSE_MS = 10_000;

export class Machine {
  readonly id: string;
  readonly disk = new SimDisk();
  node!: Node;
  wires!: Wires;
  isUp = false;
  /** Whether its disk said at the start of this run that it is complete. */
  startedComplete = false;
  incarnation = 0;
  /** Changes whenever something is lost that it held. */
  memory = 0;
  /** The memory of each incarnation, by its name. */
  readonly memoryOf = new Map<string, number>();
  pausedUntil = 0;
  excusedUntil = 0;
  /** Until when it cannot look up the names of these machines. */
  readonly nameless = new Map<string, number>();
  /** Until when no sync of its disk ends. */
  hungUntil = 0;
  /** What it was told that the members are. */
  digest = MEMBERS_DIGEST;
  /** How often it was told to accept the loss of entries, and has not answered yet. */
  lossesAccepted = 0;
  /** Appends that wait for the end of a handover. */
  afterHandover: (() => void)[] = [];
  readonly #world: World;
  #clockAt = 0;
  #setAt = 0;
  #rate = 1;
  /** Whether its clock stands, or stood, in its last pause. */
  #isSuspended = false;
  #alarmAt = Number.POSITIVE_INFINITY;

  constructor(world: World, id: string) {
    this.#world = world;
    this.id = id;
  }

  get isPaused(): boolean {
    return this.#world.now < this.pausedUntil;
  }

  /** The newest ballot that it knows. */
  get ballot(): Ballot {
    return { epoch: this.node.epoch, writer: this.node.secondary.writer };
  }

  /** Whether it may have lost something that it has acknowledged, or never was complete. */
  get isIncomplete(): boolean {
    return this.completeOf === null;
  }

  /** Whether it holds a log, in its memory or on its disk. */
  get hasLog(): boolean {
    return (this.isUp ? this.node.logId : (this.disk.load()?.logId ?? null)) !== null;
  }

  /** The log of which it has all, in its memory or on its disk, without a name if it has none yet; null if there is none. */
  get completeOf(): string | null {
    const { cluster } = this.#world;
    const counts = this.isUp ? this.node.isComplete : cluster.countsOnDisk(this);
    if (!counts) return null;
    return (this.isUp ? this.node.logId : this.disk.load()?.logId) ?? '';
  }

  /** The time by this machine's clock, in ms. */
  get clock(): number {
    return this.#clockAt + (this.#world.now - this.#setAt) * this.#rate;
  }

  /** Sets its clock ahead, or back by negative numbers, and how fast it runs. */
  setClock(aheadMs: number, rate = this.#rate): void {
    this.#clockAt = this.clock + aheadMs;
    this.#setAt = this.#world.now;
    this.#rate = rate;
    this.#alarmAt = Number.POSITIVE_INFINITY;
    this.excusedUntil = Math.max(this.excusedUntil, this.#world.now + EXCUSE_MS);
    if (this.isUp) this.later(0, () => {});
  }

  /** Nothing happens on it for so long; with `isSuspended` its clock stands meanwhile. */
  pause(ms: number, isSuspended: boolean): void {
    this.pausedUntil = this.#world.now + ms;
    this.excusedUntil = this.pausedUntil + EXCUSE_MS;
    this.#isSuspended = isSuspended;
    if (isSuspended) this.#clockAt -= ms * this.#rate;
  }

  /** How long a time by this machine's clock takes. */
  spanMs(ms: number): number {
    return ms / this.#rate;
  }

  start(): void {
    this.incarnation += 1;
    this.isUp = true;
    // Its clock was set back by the whole pause, which is over now.
    const leftMs = Math.max(0, this.pausedUntil - this.#world.now);
    if (this.#isSuspended) this.#clockAt += leftMs * this.#rate;
    this.pausedUntil = 0;
    this.#alarmAt = Number.POSITIVE_INFINITY;
    this.afterHandover = [];
    const world = this.#world;
    world.cluster.starts(this);
    this.wires = new Wires(world, this);
    this.node = new Node(this.#config(), this.wires, this.#openReplica());
    this.memoryOf.set(this.node.bootId, this.memory);
    world.say(`${this.id}: starts, incarnation ${this.incarnation}`);
    world.judge.tell('started', this);
    world.judge.tell('look', this);
    this.later(0, () => this.tick());
  }

  /** What the incarnation begins with: what an earlier one has left on the disk, or nothing. */
  #openReplica(): Replica {
    const { weather, cluster } = this.#world;
    const restored = weather.disk === 'none' ? null : this.disk.load();
    this.startedComplete = weather.disk !== 'none' && cluster.countsOnDisk(this);
    const journal: Journal =
      weather.disk === 'none'
        ? MEMORY
        : new SimJournal(
            this.disk,
            restored?.log ?? new Log(),
            weather.disk === 'always',
            (done) => this.#syncSoon(this.#world.fsyncMs(), done),
            () => this.node.synced(),
          );
    return new Replica(journal, restored);
  }

  #syncSoon(ms: number, done: () => void): void {
    this.later(ms, () => {
      const { now } = this.#world;
      if (now >= this.hungUntil) done();
      else this.#syncSoon(this.hungUntil - now, done);
    });
  }

  #config(): NodeConfig {
    const { cluster, faults, random, retention, lingers, weather } = this.#world;
    const bootId = `${this.id}/${this.incarnation}`;
    const peers = cluster.peersOf(this).map(({ id }) => id);
    let candidacies = 0;
    const master = {
      ...masterConfig(this.id, bootId, peers),
      quorumAppend: weather.quorumAppend,
      retention,
      frameBytesMax: FRAME_BYTES_MAX,
      frameEpochsMax: FRAME_EPOCHS_MAX,
      ...(lingers ? { linger: LINGER } : {}),
    };
    return {
      nodeId: this.id,
      bootId,
      faults,
      // Names of candidacies sort in any order.
      drawWriter: () => {
        candidacies += 1;
        return `${String.fromCharCode(97 + Math.floor(random() * 26))}-${bootId}-${candidacies}`;
      },
      master: peers.length === 0 ? null : master,
      election: cluster.electionOf(this),
    };
  }

  /** It is told who the members are; if it was told otherwise before, it starts again with the list of all. */
  correctList(): void {
    if (this.digest === MEMBERS_DIGEST) return;
    this.digest = MEMBERS_DIGEST;
    if (!this.isUp) return;
    this.crash(false);
    this.start();
  }

  // --- what comes ----------------------------------------------------------------------------------

  tick(): void {
    this.node.tick(this.clock, this.#world.random);
    this.#world.judge.tell('ticked', this);
  }

  receive(frame: Frame, onAnswer: (answer: FrameAnswer) => void): void {
    const { judge, random } = this.#world;
    judge.tell('comes', this);
    this.node.receive(frame, [random(), random()], this.clock, (answer) => {
      judge.tell('frameAnswered', this, frame, answer);
      onAnswer(answer);
    });
    judge.tell('frameCame', this, frame);
  }

  heartbeat(request: HeartbeatRequest): Heartbeat | Refusal {
    const { judge, random } = this.#world;
    judge.tell('comes', this);
    const answer = this.node.heartbeat(request, this.clock, random);
    judge.tell('requestCame', this, request, answer);
    return answer;
  }

  /** Ends the incarnation; what was not synced is lost, or all that it held. */
  crash(isWiped: boolean): void {
    const { node } = this;
    const { disk } = this.#world.weather;
    const shown = node.secondary.length;
    const what = `length ${node.length}, epoch ${node.epoch}, ${node.role}`;
    this.#world.say(`${this.id}: crashes at ${what}${isWiped ? ', and its disk is lost' : ''}`);
    this.isUp = false;
    this.hungUntil = 0;
    if (isWiped || disk === 'none') this.wipe();
    else {
      this.disk.crash(this.#world.random, disk === 'always');
      const left = this.disk.load()?.log.length ?? 0;
      this.#world.judge.tell('leaves', this, shown, left);
      if (left < shown) this.memory += 1;
    }
    this.#world.crashed(this);
  }

  /** Loses everything that it held. */
  wipe(): void {
    this.disk.wipe();
    this.memory += 1;
  }

  // --- time ----------------------------------------------------------------------------------------

  /** Does `run` after `delayMs` in this run, once it is not paused; never if the incarnation is over. */
  later(delayMs: number, run: () => void): void {
    this.runAt(this.#world.now + delayMs, run);
  }

  /** The same, at this time of the simulation. */
  runAt(at: number, run: () => void): void {
    const { incarnation } = this;
    this.#world.clock.runAt(at, () => this.#run(incarnation, run));
  }

  /** Does `run` now in the incarnation that runs, once it is not paused. */
  now(run: () => void): void {
    this.#run(this.incarnation, run);
  }

  #run(incarnation: number, run: () => void): void {
    if (!this.isUp || incarnation !== this.incarnation) return;
    if (this.isPaused) {
      this.#world.clock.runAt(this.pausedUntil, () => this.#run(incarnation, run));
      return;
    }
    run();
    if (!this.isUp || incarnation !== this.incarnation) return;
    if (this.afterHandover.length > 0 && !this.node.isHandingOver) {
      for (const waiting of this.afterHandover.splice(0)) waiting();
    }
    this.#world.judge.tell('look', this);
    this.#setAlarm();
  }

  /** Like the real alarm, it can only be set to an earlier time. */
  #setAlarm(): void {
    const at = this.node.nextWakeAt();
    if (at >= this.#alarmAt) return;
    this.#alarmAt = at;
    const ms = at - this.clock;
    this.later(ms <= 0 ? 0 : this.spanMs(ms) + 0.001, () => {
      if (this.#alarmAt !== at) return;
      this.#alarmAt = Number.POSITIVE_INFINITY;
      this.tick();
    });
  }
}
