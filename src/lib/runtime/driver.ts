/**
 * The I/O shell around a node's core; it makes no decisions of its own. It feeds the core requests
 * and the current time, performs the I/O that the core requests, and reports the results back.
 * After each such step, `after` wakes the waiting clients.
 */
import { performance } from 'node:perf_hooks';
import { handOver } from '../api/handover-recovery.ts';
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
import type { Replica } from '../core/log/replica.ts';
import type { Master } from '../core/master.ts';
import type { Member, MemberList } from '../core/member-list.ts';
import { Node } from '../core/node.ts';
import type { MasterFacts, NodeConfig, NodeEffects } from '../core/node-ports.ts';
import type { Frame, Heartbeat, HeartbeatRequest, OutgoingFrame } from '../core/protocol.ts';
import { type LogEvent, placeOf, type Refusal } from '../core/refusal.ts';
import type { FrameAnswer } from '../core/secondary.ts';
import { sumOfLengths } from '../http/request-context.ts';
import type { Origin } from '../http/trace.ts';
import { fetchLog } from '../replication/fetch-client.ts';
import { askHeartbeat } from '../replication/heartbeat-client.ts';
import { leaveConnection } from '../replication/peer-fetch.ts';
import { askReaders } from '../replication/readers-client.ts';
import { ReplicationStream } from '../replication/stream-client.ts';
import type { Asker } from '../replication/stream-route.ts';
import { encodeFrame } from '../wire/frame.ts';
import { Alarm } from './alarm.ts';
import { AppendLog } from './append-log.ts';
import type { Logger } from './logger.ts';
import { LoopDelay } from './metrics/loop-delay.ts';
import { MasterCounts } from './metrics/master-counts.ts';
import { metricsPage } from './metrics/metrics.ts';
import { OtherClusters } from './other-clusters.ts';
import { Traces } from './traces.ts';

/** Larger frames are not cached, and are encoded again for each secondary. */
const KEPT_BYTES_MAX = 1024 * 1024;

export interface DriverConfig {
  readonly core: NodeConfig;
  readonly clusterToken: string | null;
  /** Generates the numbers that are compared with the fault rates. Defaults to `Math.random`. */
  readonly faultRandom?: () => number;
}

export function isSameMaster(a: MasterFacts | null, b: MasterFacts | null): boolean {
  return a?.id === b?.id && a?.epoch === b?.epoch;
}

export class NodeDriver implements NodePort, NodeEffects {
  readonly core: Node;
  readonly #logger: Logger;
  readonly #config: DriverConfig;
  readonly #otherClusters: OtherClusters;
  readonly #delay = new LoopDelay();
  readonly #counts: MasterCounts;
  readonly #traces = new Traces();
  readonly #readers = new ReadBarrier();
  readonly #stop = new AbortController();
  readonly #alarm = new Alarm(
    () => this.now(),
    () => this.tick(),
  );
  readonly #streams = new Map<number, ReplicationStream>();
  /** The most recently encoded frame, with its cache key. */
  #last: { readonly name: string; readonly line: readonly Uint8Array[] } = { name: '', line: [] };
  /** Whether a flush is scheduled for the end of this event loop iteration. */
  #isFlushing = false;
  /**
   * One-shot callbacks, each with the condition that triggers it. A condition receives the
   * currently known master.
   */
  readonly #waiting = new Map<() => void, (master: MasterFacts | null) => boolean>();
  readonly answerMs: number;

  /** The port that this node listens on; 0 until it is listening. */
  port = 0;
  masterFrom: string | null = null;
  /** The number of incoming replication streams that have ended. */
  streamsEnded = 0;

  constructor(config: DriverConfig, logger: Logger, replica: Replica) {
    const { isVerbose } = logger;
    const master = config.core.master && { ...config.core.master, isVerbose };
    const core = { ...config.core, master, isVerbose };
    this.#logger = logger;
    this.#config = config;
    this.#counts = new MasterCounts(master?.secondaries ?? []);
    this.answerMs = master?.heartbeat.timeoutMs ?? 0;
    this.#otherClusters = new OtherClusters(core.nodeId, (url) => this.look(url), logger);
    this.core = new Node(core, this, replica);
  }

  /** Aborted when the node stops. */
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
    const appends = request.keys?.length ?? 1;
    const log = AppendLog.of(this.#logger, origin);
    const onEnd = (end: WaitEnd) => {
      const waitedMs = this.now() - now;
      this.#counts.ended(w, end, waitedMs, appends);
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
        this.#counts.ended(w, outcome.wait, 0, appends);
        log?.ended(outcome, outcome.wait, master, 0);
      }
    }
    this.#flushSoon();
    return outcome;
  }

  await(
    seq: number,
    w: WriteConcern,
    deadline: number,
    listener: WaitListener,
    appends = 0,
  ): Accepted | Refusal {
    const now = this.now();
    const { activeMaster: master } = this.core;
    if (master === null) return this.core.notMaster(now);
    const required = nodesRequired(w, master.nodes);
    const outcome = master.await(seq, w, deadline, now, (end) => {
      this.#counts.ended(required, end, this.now() - now, appends);
      listener.over(end);
    });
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

  confirmMaster(deadline: number, onEnd: (end: ConfirmEnd) => void): Refusal | null {
    const now = this.now();
    const { activeMaster: master } = this.core;
    const wait = master?.confirmMaster(deadline, now, onEnd) ?? this.core.notMaster(now);
    this.after();
    return 'kind' in wait ? wait : null;
  }

  whenHandedOver(onEnd: () => void): boolean {
    if (!this.core.isHandingOver) return false;
    this.#waiting.set(onEnd, () => !this.core.isHandingOver);
    return true;
  }

  whenMasterChanges(known: MasterFacts | null, onChange: () => void): () => void {
    this.#waiting.set(onChange, (master) => !isSameMaster(master, known));
    return () => this.#waiting.delete(onChange);
  }

  metrics(): string {
    const [nodeId, delay, counts] = [this.#config.core.nodeId, this.#delay, this.#counts];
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
    const { faultRandom = Math.random } = this.#config;
    this.core.receive(frame, [faultRandom(), faultRandom()], this.now(), onAnswer);
    this.after();
  }

  streamEnded(): void {
    this.core.streamEnded(this.now());
    this.streamsEnded += 1;
    this.after();
  }

  async readers(): Promise<readonly Member[]> {
    const now = this.now();
    const { activeMaster } = this.core;
    if (activeMaster !== null) return activeMaster.readers(now);
    const master = this.core.masterAt(now);
    return master === null ? [] : askReaders(master.url);
  }

  look(url: string): ReturnType<typeof askHeartbeat> {
    const poll = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    return askHeartbeat(url, this.#config.clusterToken, poll, this.answerMs);
  }

  // --- effects requested by the core -------------------------------------------------------------

  /**
   * The master that requested the effect. Callers capture it, so that the result goes to the same
   * instance even if the node has stepped down or been re-elected in the meantime.
   */
  get #master(): Master {
    return this.core.master as Master;
  }

  #peer(secondary: number): Member {
    return this.#master.addressOf(secondary) as Member;
  }

  openStream(secondary: number, stream: number): void {
    const { id, url } = this.#peer(secondary);
    const master = this.#master;
    this.#logger.debug('stream-opened', { secondary: id });
    this.#counts.of(id).opened += 1;
    const opened = new ReplicationStream(url, this.#config.clusterToken, {
      onAck: (ack) => {
        master.acked(secondary, stream, ack, this.now(), Math.random());
        this.#flushSoon();
      },
      onTaken: () => master.advanced(secondary, stream, this.now()),
      onFailed: (failure) => {
        master.streamFailed(secondary, stream, failure, this.now(), Math.random());
        this.after();
      },
    });
    this.#streams.set(secondary, opened);
  }

  sendFrame(secondary: number, frame: OutgoingFrame): void {
    const { from, to } = frame;
    const { id } = this.#peer(secondary);
    // A frame without messages only compares logs or carries the committed length.
    if (this.#logger.isVerbose && from <= to) {
      this.#logger.debug('frame-sent', { secondary: id, ...placeOf(from, to), from, to });
    }
    const line = this.#lineOf(frame);
    this.#counts.of(id).sentBytes += sumOfLengths(line);
    this.#streams.get(secondary)?.send(line);
  }

  /**
   * Encodes a frame, caching the last one: most frames are sent to several secondaries in a row.
   */
  #lineOf(frame: OutgoingFrame): readonly Uint8Array[] {
    const { epochs, logId, epoch, from, to, committed, log } = frame;
    const name = epochs === null ? `${logId} ${epoch} ${from} ${to} ${committed} ${log.start}` : '';
    if (name !== '' && name === this.#last.name) return this.#last.line;
    const line = encodeFrame(frame, this.#traces.within(from, to));
    // An encoded frame is a view into the log, so caching it keeps that memory from being freed.
    if (sumOfLengths(line) <= KEPT_BYTES_MAX) this.#last = { name, line };
    return line;
  }

  closeStream(secondary: number): void {
    this.#streams.get(secondary)?.close();
    this.#streams.delete(secondary);
  }

  abortStream(secondary: number): void {
    this.#streams.get(secondary)?.abort();
    this.#streams.delete(secondary);
  }

  askHeartbeat(secondary: number, request: HeartbeatRequest, timeoutMs: number): void {
    const { url } = this.#peer(secondary);
    const master = this.#master;
    const told = this.port === 0 ? request : { ...request, port: this.port };
    askHeartbeat(url, this.#config.clusterToken, told, timeoutMs).then((answer) => {
      const now = this.now();
      if ('reason' in answer) master.heartbeatMissed(secondary, answer.reason, answer.isDown, now);
      else if (!master.heartbeatAnswered(secondary, answer, now)) leaveConnection(url);
      this.after();
    });
  }

  fetchLog(secondary: number, fetch: number, from: number): void {
    const { url, id } = this.#peer(secondary);
    const { clusterToken, core } = this.#config;
    const timeoutMs = core.master?.recoveryTimeoutMs ?? 0;
    const master = this.#master;
    this.#logger.info('fetching-log', { secondary: id, from });
    const onFrame = (frame: Frame) => master.fetched(fetch, frame);
    fetchLog(url, clusterToken, from, timeoutMs, onFrame).then((reason) => {
      master.fetchOver(fetch, reason, this.now());
      this.after();
    });
  }

  probe(member: string, url: string): void {
    this.look(url).then((outcome) => {
      if ('nodeId' in outcome && outcome.nodeId !== member) leaveConnection(url);
      this.core.probed(member, outcome, this.now(), Math.random());
      this.after();
    });
  }

  logEvent(event: LogEvent): void {
    if (event.event === 'replication-failed')
      this.#counts.of(String(event.fields.secondary)).failed += 1;
    this.#logger.logEvent(event);
  }

  // --- time --------------------------------------------------------------------------------------

  /** Called when more of the written log has become durable. */
  synced(): void {
    this.core.synced();
    this.after();
  }

  /** Starts running the core. */
  start(): void {
    this.tick();
  }

  /**
   * Stops accepting new work. A master first transfers leadership, if it has a possible successor.
   * Resolves when no client is waiting; clients get at most `graceMs`.
   */
  async drain(graceMs: number): Promise<void> {
    // Let a leadership transfer that is already in progress finish first.
    await this.until(() => !this.core.isHandingOver);
    if (this.core.mayHandOver) await handOver(this, null);
    this.core.stop(this.now(), graceMs);
    await this.until(() => this.core.isDrained);
  }

  /**
   * Resolves when `condition` is true after a step of the core, when the node stops, or after `ms`.
   */
  until(holds: (master: MasterFacts | null) => boolean, ms?: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#waiting.delete(end);
        resolve();
      };
      const timer = ms === undefined ? undefined : setTimeout(end, ms);
      this.#waiting.set(end, holds);
      if (this.stopping.aborted) end();
      else this.after();
    });
  }

  /** Aborts all streams and pending reads, and cancels the timer. The core does not run again. */
  close(): void {
    this.#stop.abort();
    for (const wake of this.#waiting.keys()) wake();
    this.#readers.stop();
    this.#alarm.clear();
    for (const secondary of this.#streams.keys()) this.abortStream(secondary);
  }

  tick(): void {
    const now = this.now();
    this.core.tick(now, Math.random);
    this.#readers.expire(now);
    this.after();
  }

  after(): void {
    // A response from another node may arrive after `close`.
    if (this.stopping.aborted) return;
    this.#readers.shows(this.core, this.core.log.revision);
    this.#alarm.setBy(Math.min(this.core.nextWakeAt(), this.#readers.nextDeadline));
    if (this.#waiting.size === 0) return;
    const master = this.core.masterAt(this.now());
    const due: (() => void)[] = [];
    for (const [wake, holds] of this.#waiting) if (holds(master)) due.push(wake);
    // Remove all due callbacks before calling any: a callback may append, which re-enters this
    // method.
    for (const wake of due) this.#waiting.delete(wake);
    for (const wake of due) wake();
  }

  /**
   * Schedules a flush for the end of this event loop iteration. Flushes immediately if exactly one
   * client is waiting, because that client sends nothing more until it gets its response.
   * `linger.ts` decides when a frame is actually sent.
   */
  #flushSoon(): void {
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
