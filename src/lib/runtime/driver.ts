/**
 * Runs the core of a node, whatever its role: gives it the time, wakes it when it wants, takes in what clients and other
 * nodes ask, and keeps the readers that wait. It decides nothing.
 */
import { performance } from 'node:perf_hooks';
import type { NodePort, WaitListener } from '../api/ports.ts';
import type { Accepted, AppendRequest } from '../core/appends.ts';
import { ReadBarrier, type ReadEnd } from '../core/concerns/read-barrier.ts';
import type { ReadConcern } from '../core/concerns/read-concern.ts';
import type { ConfirmEnd } from '../core/concerns/read-index.ts';
import {
  nodesRequired,
  type WaitEnd,
  type Waiter,
  type WriteConcern,
} from '../core/concerns/write-concern.ts';
import type { HandoverEnd } from '../core/election/handover.ts';
import type { Member, MemberList } from '../core/election/member-list.ts';
import type { Replica } from '../core/log/replica.ts';
import { Node } from '../core/node.ts';
import type { MasterFacts, NodeConfig } from '../core/node-ports.ts';
import type { Frame, Heartbeat, HeartbeatRequest } from '../core/protocol.ts';
import type { Refusal } from '../core/refusal.ts';
import type { Faults, FrameAnswer } from '../core/secondary.ts';
import { TIMER_MS_MAX } from '../http/limits.ts';
import type { Origin } from '../http/trace.ts';
import { leaveConnection } from '../replication/peer-fetch.ts';
import { askReaders } from '../replication/readers-client.ts';
import type { Asker } from '../replication/stream-route.ts';
import { Alarm } from './alarm.ts';
import { AppendLog } from './append-log.ts';
import type { Logger } from './logger.ts';
import { LoopDelay } from './metrics/loop-delay.ts';
import { MasterCounts } from './metrics/master-counts.ts';
import { metricsPage } from './metrics/metrics.ts';
import { OtherClusters } from './other-clusters.ts';
import { ReplicationEffects, type ReplicationSettings } from './replication-effects.ts';
import { Traces } from './traces.ts';

export interface DriverConfig {
  readonly core: NodeConfig;
  readonly clusterToken: string | null;
  /** Draws the numbers that are compared with the fault rates; default `Math.random`. */
  readonly faultRandom?: () => number;
}

export class NodeDriver implements NodePort {
  readonly core: Node;
  readonly #logger: Logger;
  readonly #faultRandom: () => number;
  readonly #effects: ReplicationEffects;
  readonly #otherClusters: OtherClusters;
  readonly #nodeId: string;
  readonly #delay = new LoopDelay();
  readonly #counts: MasterCounts;
  readonly #traces = new Traces();
  readonly #readers = new ReadBarrier();
  readonly #stop = new AbortController();
  readonly #alarm = new Alarm(
    () => this.now(),
    () => this.tick(),
  );
  /** Whether this turn of the event loop ends with a flush. */
  #isFlushing = false;
  #onDrained: (() => void) | null = null;
  /** Who waits for the end of a handover. */
  #afterHandover: (() => void)[] = [];
  /** Who waits for another master, and which one each knows. */
  readonly #forMaster = new Map<() => void, MasterFacts | null>();
  #onStreamEnd = (): void => {};
  /** How long a node may take to answer the master, in ms. */
  readonly #answerMs: number;

  /** The port at which this node listens; 0 until it does. */
  port = 0;
  masterFrom: string | null = null;

  constructor(config: DriverConfig, logger: Logger, replica: Replica) {
    const { isVerbose } = logger;
    const master = config.core.master && { ...config.core.master, isVerbose };
    const core = { ...config.core, master, isVerbose };
    this.#logger = logger;
    this.#faultRandom = config.faultRandom ?? Math.random;
    this.#nodeId = core.nodeId;
    this.#counts = new MasterCounts(master?.secondaries ?? []);
    const settings = settingsOf(config);
    this.#answerMs = settings.heartbeatTimeoutMs;
    this.#effects = new ReplicationEffects(this, settings, logger, this.#counts, this.#traces);
    const look = (url: string) => this.#effects.look(url);
    this.#otherClusters = new OtherClusters(core.nodeId, look, logger);
    this.core = new Node(core, this.#effects, replica);
  }

  /** Aborts when the node stops. */
  get stopping(): AbortSignal {
    return this.#stop.signal;
  }

  now(): number {
    return performance.now();
  }

  // --- clients -----------------------------------------------------------------------------------

  append(request: AppendRequest, listener: WaitListener, origin: Origin): Accepted | Refusal {
    const now = this.now();
    const { activeMaster: master } = this.core;
    if (master === null) return this.core.notMaster(now);
    const w = nodesRequired(request.w, master.nodes);
    const log = AppendLog.of(this.#logger, origin);
    const onEnd = (end: WaitEnd) => {
      const waitedMs = this.now() - now;
      this.#counts.ended(w, end, waitedMs);
      log?.ended(outcome as Accepted, end, master, waitedMs);
      listener.over(end);
    };
    const outcome = master.append(request, now, onEnd, Date.now());
    log?.decided(outcome);
    if (outcome.kind === 'accepted') {
      const { trace } = origin;
      this.#counts.accepted(outcome);
      if (trace !== null) this.#traces.add(outcome.seq, trace.parent);
      if (typeof outcome.wait === 'string') {
        this.#counts.ended(w, outcome.wait, 0);
        log?.ended(outcome, outcome.wait, master, 0);
      }
    }
    this.flushSoon();
    return outcome;
  }

  await(
    seq: number,
    w: WriteConcern,
    deadline: number,
    listener: WaitListener,
  ): Accepted | Refusal {
    const now = this.now();
    const { activeMaster: master } = this.core;
    if (master === null) return this.core.notMaster(now);
    const outcome = master.await(seq, w, deadline, now, (end) => listener.over(end));
    this.after();
    return outcome;
  }

  awaitShown(
    seq: number,
    deadline: number,
    onEnd: (end: ReadEnd) => void,
    concern: ReadConcern = 'local',
  ): Waiter | null {
    const waiter = this.#readers.await(seq, concern, deadline, this.now(), onEnd);
    this.after();
    return waiter;
  }

  cancelRead(waiter: Waiter): void {
    this.#readers.cancel(waiter);
  }

  confirmRead(deadline: number, onEnd: (end: ConfirmEnd) => void): Refusal | (() => void) {
    const now = this.now();
    const { activeMaster: master } = this.core;
    if (master === null) return this.core.notMaster(now);
    const wait = master.confirmRead(deadline, now, onEnd);
    this.after();
    if ('kind' in wait) return wait;
    return () => master.cancelRead(wait);
  }

  confirmMaster(deadline: number, onEnd: (end: ConfirmEnd) => void): Refusal | null {
    const now = this.now();
    const { activeMaster: master } = this.core;
    const wait = master?.confirmMaster(deadline, now, onEnd) ?? this.core.notMaster(now);
    this.after();
    return 'kind' in wait ? wait : null;
  }

  trim(seq: number, deadline: number): Promise<number | Refusal> {
    const now = this.now();
    const { activeMaster: master } = this.core;
    if (master === null) return Promise.resolve(this.core.notMaster(now));
    return new Promise((resolve) => {
      const outcome = master.askTrim(seq, deadline, now, () => resolve(outcome));
      if (typeof outcome !== 'number') resolve(outcome);
      this.tick();
    });
  }

  whenHandedOver(onEnd: () => void): boolean {
    if (!this.core.isHandingOver) return false;
    this.#afterHandover.push(onEnd);
    return true;
  }

  whenMasterChanges(known: MasterFacts | null, onChange: () => void): () => void {
    this.#forMaster.set(onChange, known);
    return () => this.#forMaster.delete(onChange);
  }

  metrics(): string {
    const [nodeId, delay, counts] = [this.#nodeId, this.#delay, this.#counts];
    return metricsPage({ nodeId, node: this.core, delay, counts, now: this.now() });
  }

  // --- other nodes -------------------------------------------------------------------------------

  heartbeat(request: HeartbeatRequest | null, from: string | null): Heartbeat | Refusal {
    if (request?.prepare && !request.isCandidate) this.masterFrom = from;
    const answer = this.core.heartbeat(request, this.now(), Math.random);
    this.after();
    return answer;
  }

  otherCluster(
    asker: Asker | undefined,
    theirs: MemberList | undefined,
    isJoining = false,
  ): Promise<Refusal | null> | null {
    const ours = this.core.memberList;
    if (asker === undefined || theirs === undefined || ours === null) return null;
    return this.#otherClusters.refusalOf(asker, theirs, ours, isJoining);
  }

  receive(frame: Frame, onAnswer: (answer: FrameAnswer) => void): void {
    const draws = [this.#faultRandom(), this.#faultRandom()] as const;
    this.core.receive(frame, draws, this.now(), onAnswer);
    this.after();
  }

  streamEnded(): void {
    this.core.streamEnded(this.now());
    this.after();
    this.#onStreamEnd();
  }

  /** Resolves when a stream of a master ends, after `ms` at the latest. For one who waits at a time. */
  streamEnd(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#onStreamEnd = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  setFaults(faults: Partial<Faults>): void {
    this.core.secondary.setFaults(faults);
    this.tick();
  }

  handOver(to: string | null): Promise<HandoverEnd> {
    return new Promise((resolve) => {
      this.core.handOver(to, this.now(), resolve);
      this.tick();
    });
  }

  acceptLoss(): Promise<MasterFacts | string> {
    return new Promise((resolve) => {
      this.core.acceptLoss(this.now(), Math.random, resolve);
      this.after();
    });
  }

  async readers(): Promise<readonly Member[]> {
    const now = this.now();
    const { activeMaster } = this.core;
    if (activeMaster !== null) return activeMaster.readers(now);
    const master = this.core.masterAt(now);
    return master === null ? [] : askReaders(master.url);
  }

  changeMembers(
    id: string,
    isMember: boolean,
    waitMs: number,
    left: AbortSignal,
  ): Promise<{ readonly list: MemberList; readonly isCertain: boolean } | Refusal> {
    const { activeMaster: master } = this.core;
    if (master === null) return Promise.resolve(this.core.notMaster(this.now()));
    return new Promise((resolve) => {
      const onEnd = (end: MemberList | Refusal) => {
        clearTimeout(timer);
        resolve('kind' in end ? end : { list: end, isCertain: true });
      };
      const request = { id, isMember, onEnd };
      const giveUp = () => {
        clearTimeout(timer);
        const list = this.core.memberList as MemberList;
        resolve(master.giveUpChange(request) ?? { list, isCertain: false });
      };
      // Who does not want to wait is answered as well once the master knows which disks are there.
      const timer = setTimeout(giveUp, Math.min(Math.max(waitMs, this.#answerMs), TIMER_MS_MAX));
      // Nobody else could change anything until then.
      left.addEventListener('abort', giveUp);
      const refusal = master.changeMembers(request, this.now());
      if (refusal !== null) onEnd(refusal);
      this.tick();
    });
  }

  /** Asks who answers at this address, on a connection of its own. */
  look(url: string): ReturnType<ReplicationEffects['look']> {
    leaveConnection(url);
    return this.#effects.look(url);
  }

  async join(address: Member, bootId: string, isTold: boolean): Promise<Refusal | string | null> {
    const answer = await this.#effects.look(address.url);
    if ('reason' in answer) return `${address.url} does not answer this node: ${answer.reason}`;
    if (answer.nodeId !== address.id || answer.bootId !== bootId)
      return `at ${address.url} another node answers, ${answer.nodeId}`;
    const { activeMaster: master } = this.core;
    if (master === null) return this.core.notMaster(this.now());
    const refusal = master.join(address, this.now(), isTold);
    this.tick();
    return refusal;
  }

  // --- time --------------------------------------------------------------------------------------

  /** More of what was written has become durable. */
  synced(): void {
    this.core.synced();
    this.after();
  }

  /** Begins to run the core. */
  start(): void {
    this.tick();
  }

  /**
   * Takes nothing new; a master hands over first, if there is anybody. Resolves when no client waits any more, after
   * `graceMs` at the latest.
   */
  async drain(graceMs: number): Promise<void> {
    // Who has asked for a handover before is answered first.
    await new Promise<void>((resolve) => {
      if (!this.whenHandedOver(resolve)) resolve();
    });
    if (this.core.mayHandOver) await this.handOver(null);
    this.core.stop(this.now(), graceMs);
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve;
      this.after();
    });
  }

  /** Ends every stream and every reader's wait, and the alarm. The core is not run again. */
  close(): void {
    this.#stop.abort();
    for (const onChange of this.#forMaster.keys()) onChange();
    this.#onStreamEnd();
    this.#readers.stop();
    this.#alarm.clear();
    this.#effects.close();
  }

  protected tick(): void {
    const now = this.now();
    this.core.tick(now, Math.random);
    this.#readers.expire(now);
    this.after();
  }

  /** Must follow every call that may change the core: wakes those who wait, and sets the alarm for its next deadline. */
  after(): void {
    // An answer of another node may come after the end.
    if (this.stopping.aborted) return;
    this.#readers.shows(this.core, this.core.log.revision);
    this.#alarm.setBy(Math.min(this.core.nextWakeAt(), this.#readers.nextDeadline));
    if (this.#afterHandover.length > 0 && !this.core.isHandingOver) {
      for (const onEnd of this.#afterHandover.splice(0)) onEnd();
    }
    if (this.#forMaster.size > 0) this.#tellOfMaster();
    if (this.#onDrained !== null && this.core.isDrained) this.#onDrained();
  }

  #tellOfMaster(): void {
    const master = this.core.masterAt(this.now());
    for (const [onChange, known] of this.#forMaster) {
      if (known?.id === master?.id && known?.epoch === master?.epoch) continue;
      this.#forMaster.delete(onChange);
      onChange();
    }
  }

  /**
   * Tells the core at the end of this turn of the event loop that there may be something to send; at once if a single
   * client waits, which will send nothing more until it is answered. When a frame leaves is up to `linger.ts`.
   */
  flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    if (this.core.master?.waiting === 1) this.#flush();
    else setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    if (this.stopping.aborted) return;
    this.core.master?.flush(this.now());
    this.after();
  }
}

function settingsOf({ core, clusterToken }: DriverConfig): ReplicationSettings {
  const { master } = core;
  return {
    clusterToken,
    recoveryTimeoutMs: master?.recoveryTimeoutMs ?? 0,
    heartbeatTimeoutMs: master?.heartbeat.timeoutMs ?? 0,
  };
}
