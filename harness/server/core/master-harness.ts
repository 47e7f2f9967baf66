/**
 * Test harness for a master. The test drives its clock and plays its secondaries. Every effect
 * becomes a transcript line, such as `open s1#1`, `send s1 1..3`, `abort s1`, `close s1`,
 * `heartbeat s1`, `prepare s1 L/2` (a heartbeat with the prepare of a recovering master),
 * `fetch s1 4..`, `table s1 3` (the whole consumer table), `table s1 3..4` (its changes) or, when a
 * client's wait ends, the client's name and the outcome.
 *
 * The master starts in recovery. `allUp` and `noneUp` complete the recovery immediately.
 */

import assert from 'node:assert/strict';
import type { WriteConcern } from '../../../src/lib/protocol/appends/write-concern-value.ts';
import type { SecondaryHealth } from '../../../src/lib/protocol/cluster/secondary-health.ts';
import { Coordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { WaitEnd, Waiter } from '../../../src/lib/server/core/concerns/write-concern.ts';
import type { EpochStart } from '../../../src/lib/server/core/log/epochs.ts';
import type { Journal } from '../../../src/lib/server/core/log/journal.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Restored } from '../../../src/lib/server/core/log/replica.ts';
import { Master } from '../../../src/lib/server/core/master.ts';
import type { MasterConfig, MasterEffects } from '../../../src/lib/server/core/master-ports.ts';
import type { LogEvent, Rejection } from '../../../src/lib/server/core/rejection.ts';
import type { StreamFailure } from '../../../src/lib/server/core/replication/cluster.ts';
import { REQUEST_TIMED_OUT } from '../../../src/lib/server/core/replication/peer-ports.ts';
import type {
  Ack,
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  OutgoingFrame,
} from '../../../src/lib/server/core/rpc.ts';
import { Transcript } from './transcript.ts';

export const NEVER = Number.POSITIVE_INFINITY;

/**
 * `names` are the secondaries. By default heartbeats are so rare that none appears in a transcript
 * by accident.
 */
export interface HarnessOptions extends Partial<Omit<MasterConfig, 'secondaries'>> {
  readonly names?: readonly string[];
  /** Read replicas that join later. */
  readonly readers?: readonly string[];
  readonly heartbeatMs?: number;
  /** The journal, and the state restored from an earlier incarnation. */
  readonly journal?: Journal;
  readonly restored?: Restored;
}

interface AppendOptions {
  readonly w?: WriteConcern;
  readonly key?: string;
  /** How long the client waits, in ms; unlimited by default. */
  readonly waitMs?: number;
  /** The client's name in the transcript. */
  readonly as?: string;
}

/**
 * What a secondary reports. By default it is incomplete, and its log is matched if it has entries.
 */
interface ReportedState {
  readonly isComplete?: boolean;
  readonly isLogMatched?: boolean;
  readonly bootId?: string;
  readonly epoch?: number;
}

/** The default configuration of a master under test. */
export const MASTER = {
  nodeId: 'master',
  newLogId: 'L',
  recoveryTimeoutMs: 1000,
  quorumAppend: true,
  heartbeat: { intervalMs: 1000, timeoutMs: 1000 },
  failureDetector: { suspectedAfterMisses: 1, unhealthyAfterMisses: 3 },
  replicationTimeoutMs: 10_000,
  backoffBaseMs: 50,
  backoffMaxMs: 5000,
  logBytesMax: 0,
  waitingMax: 10,
  // Frames are sent immediately; `linger.test.ts` covers coalescing.
  linger: { awaitedMs: 0, unawaitedMs: 0 },
  // Commit notices have their own tests.
  commitNoticeMs: NEVER,
};

/** The part of the harness that fixed and elected masters share. */
export abstract class BaseHarness extends Transcript {
  abstract readonly master: Master;
  readonly logEvents: LogEvent[] = [];
  now = 0;
  /** The random value for every backoff jitter. */
  random = 0.5;
  /** The number of the newest fetch. */
  fetch = 0;
  /** By secondary: the latest frame that carried an epoch list. */
  readonly starts = new Map<string, OutgoingFrame & { epochs: readonly EpochStart[] }>();
  /** By secondary: the latest heartbeat request. */
  readonly requests = new Map<string, HeartbeatRequest>();
  /** The parts of multi-part epoch lists that were sent, such as `s1 3..4 more`. */
  readonly parts: string[] = [];
  /** The names of the secondaries, by index. */
  protected readonly peers: string[];
  readonly #streams = new Map<string, number>();

  constructor(peers: string[]) {
    super();
    this.peers = peers;
  }

  protected readonly effects: MasterEffects = {
    openStream: (index, stream) => {
      this.#streams.set(this.#nameOf(index), stream);
      this.record(`open ${this.#nameOf(index)}#${stream}`);
    },
    prefetch: (from, onLoaded) => this.master.log.cold?.prefetch(from, Infinity, 0, onLoaded),
    fetchTable: (index, fetch) => this.record(`fetch consumers ${this.#nameOf(index)}#${fetch}`),
    sendFrame: (index, frame) => {
      const name = this.#nameOf(index);
      const { from, to, epochs } = frame;
      const { offset, hasMore } = frame.part;
      if (epochs !== null) this.starts.set(name, { ...frame, epochs });
      if (epochs !== null && (offset > 0 || hasMore)) {
        const { length } = epochs;
        const range = length === 1 ? '' : `..${offset + length}`;
        this.parts.push(`${name} ${offset + 1}${range}${hasMore ? ' more' : ''}`);
      }
      const { consumers: table } = frame;
      if (table !== undefined)
        this.record(`table ${name} ${'base' in table ? `${table.base}..` : ''}${table.count}`);
      else if (!hasMore) this.record(`send ${name} ${from}..${to}`);
    },
    closeStream: (index) => this.record(`close ${this.#nameOf(index)}`),
    abortStream: (index) => this.record(`abort ${this.#nameOf(index)}`),
    sendHeartbeat: (index, request) => {
      const name = this.#nameOf(index);
      this.requests.set(name, request);
      const { prepare, isCandidate } = request;
      if (prepare !== null && this.master.leadership === null) {
        this.record(`prepare ${name} ${prepare.logId}/${prepare.epoch}`);
      } else this.record(`${isCandidate ? 'poll' : 'heartbeat'} ${name}`);
    },
    fetchLog: (index, fetch, from) => {
      this.fetch = fetch;
      this.record(`fetch ${this.#nameOf(index)} ${from}..`);
    },
    logEvent: (event) => this.logEvents.push(event),
  };

  /** Advances the clock without waking the master. */
  at(now: number): this {
    this.now = now;
    return this;
  }

  /** Delivers an ack from the default incarnation on the secondary's newest stream. */
  ack(name: string, length: number, other: Partial<Ack> = {}) {
    const { master, now } = this;
    const ack = { bootId: `${name}/1`, logId: 'L', epoch: master.epoch, length, ...other };
    master.acked(this.peers.indexOf(name), this.streamOf(name), ack, now, this.random);
    master.flush(now);
    return this;
  }

  /** Fails a heartbeat. `isDown` means that the node is known not to be running. */
  miss(name: string, isDown = false, reason = REQUEST_TIMED_OUT): this {
    this.master.heartbeatMissed(this.peers.indexOf(name), reason, isDown, this.now);
    return this;
  }

  /** The given stream number, or else the newest one; 0 if there is none. */
  protected streamOf(name: string, stream = this.#streams.get(name) ?? 0): number {
    return stream;
  }

  #nameOf(index: number): string {
    return this.peers[index] as string;
  }
}

export class MasterHarness extends BaseHarness {
  readonly master: Master;
  readonly replica: ConsumerReplica;
  readonly #waiters = new Map<string, Waiter>();

  constructor(options: HarnessOptions = {}) {
    const { names = ['s1', 's2'], readers = [], heartbeatMs = ROUND_MS } = options;
    const { journal, restored, ...config } = options;
    super([...names, ...readers]);
    const defaults: MasterConfig = {
      ...MASTER,
      writer: 'W',
      secondaries: names.map((id) => ({ id, url: `http://${id}:1` })),
      heartbeat: { intervalMs: heartbeatMs, timeoutMs: 1000 },
      createService: (host) => new Coordinator(this.replica, host),
    };
    this.replica = new ConsumerReplica(journal, restored ?? null);
    this.master = new Master({ ...defaults, ...config }, this.effects, this.replica);
  }

  /**
   * Starts the master and completes its recovery: every secondary responds as empty to the poll and
   * the prepare.
   */
  allUp(): this {
    this.tick(0);
    for (const name of [...this.peers, ...this.peers]) this.beat(name, 0);
    return this.#expectRecovered();
  }

  /** Starts the master with no secondary responding. It must be configured to recover anyway. */
  noneUp(): this {
    this.tick(0);
    for (const name of this.peers) this.miss(name);
    return this.#expectRecovered();
  }

  // --- clients ---------------------------------------------------------------------------------

  append(text: string | readonly string[], options: AppendOptions = {}): this {
    this.tryAppend(text, options);
    return this;
  }

  /** Appends and asserts the outcome, formatted as by `tryAppend`. */
  expectAppend(
    response: string,
    text: string | readonly string[],
    options: AppendOptions = {},
  ): this {
    assert.equal(this.tryAppend(text, options), response);
    return this;
  }

  /** Appends and flushes. Returns the outcome, such as `seq 1 waits` or `rejected {...}`. */
  tryAppend(text: string | readonly string[], options: AppendOptions = {}): string {
    const { w = 1, key = null, waitMs = NEVER, as = 'client' } = options;
    const messages = packMessages([text].flat());
    const request = { messages, w, key, deadline: this.now + waitMs };
    const outcome = this.master.append(request, this.now, this.#onEnd(as));
    this.master.flush(this.now);
    return this.#describe(outcome, as);
  }

  await(
    seq: number,
    w: WriteConcern,
    { waitMs = NEVER, as = 'client' }: AppendOptions = {},
  ): string {
    const deadline = this.now + waitMs;
    return this.#describe(this.master.await(seq, w, deadline, this.now, this.#onEnd(as)), as);
  }

  leave(client: string): this {
    this.master.cancel(this.#waiters.get(client) as Waiter);
    return this;
  }

  // --- secondaries -----------------------------------------------------------------------------

  /** Reports that the given stream, by default the newest, has drained some pending bytes. */
  advance(name: string, now: number, stream?: number): this {
    this.now = now;
    this.master.advanced(this.peers.indexOf(name), this.streamOf(name, stream), now);
    return this;
  }

  /** Resets the newest stream without a response. */
  fail(name: string): this {
    return this.#end(name, { reason: 'reset', staleBy: null, isRestarted: false });
  }

  /** Rejects the newest stream because the secondary has seen a master of this epoch. */
  rejectStale(name: string, epoch: number): this {
    return this.#end(name, { reason: 'HTTP 409', staleBy: epoch, isRestarted: false });
  }

  /** Rejects the newest stream because it was addressed to a previous incarnation. */
  restarted(name: string): this {
    return this.#end(name, { reason: 'HTTP 409 boot-mismatch', staleBy: null, isRestarted: true });
  }

  /** The secondary rejects the oldest frame of the newest stream with a server error. */
  serverError(name: string): this {
    return this.#end(name, { reason: 'HTTP 500', isServerError: true });
  }

  #end(name: string, details: Partial<StreamFailure> & { reason: string }): this {
    const number = this.streamOf(name);
    const failure = { staleBy: null, isRestarted: false, isServerError: false, ...details };
    this.master.streamFailed(this.peers.indexOf(name), number, failure, this.now, this.random);
    return this;
  }

  beat(name: string, length: number, other: Partial<HeartbeatResponse> = {}): this {
    this.tryBeat(name, length, other);
    return this;
  }

  /**
   * Delivers a heartbeat response without a prepare reply; length 0 means no log. Returns whether
   * the master accepts it as coming from that secondary.
   */
  tryBeat(name: string, length: number, other: Partial<HeartbeatResponse> = {}): boolean {
    const origin = length === 0 ? { logId: null, epoch: 0 } : { logId: 'L', epoch: 1 };
    const node = { nodeId: name, bootId: `${name}/1` };
    const response = { ...node, ...origin, length, prepareReply: null, ...other };
    return this.master.heartbeatReceived(this.peers.indexOf(name), response, this.now);
  }

  /** Delivers a heartbeat response with a prepare reply to this master of epoch 1. */
  report(name: string, length: number, state: ReportedState = {}): this {
    const {
      isComplete = false,
      isLogMatched = length > 0,
      bootId = `${name}/1`,
      epoch = 1,
    } = state;
    const [lastEpoch, lastWriter] = length > 0 ? [1, 'W'] : [0, ''];
    const prepareReply = { writer: 'W', lastEpoch, lastWriter, isLogMatched, isComplete };
    return this.beat(name, length, { logId: 'L', epoch, bootId, prepareReply });
  }

  /** Delivers a frame of the log being fetched. Returns whether the master wants more. */
  fetched(frame: Omit<Frame, 'messages'>, texts: readonly string[], fetch = this.fetch): boolean {
    return this.master.fetched(fetch, { ...frame, messages: packMessages(texts) });
  }

  /** Ends the fetch with this failure reason, or with null on success. */
  fetchOver(reason: string | null = null, fetch = this.fetch): this {
    this.master.fetchEnded(fetch, reason, this.now);
    return this;
  }

  // --- time and state --------------------------------------------------------------------------

  tick(now: number): this {
    this.now = now;
    this.master.tick(now, () => this.random);
    return this;
  }

  /**
   * Runs a heartbeat round at `now`. The secondaries in `lengths` report that length, and the
   * others miss.
   */
  round(now: number, lengths: Readonly<Record<string, number>>): this {
    this.tick(now);
    for (const name of this.peers) {
      const length = lengths[name];
      if (length === undefined) this.miss(name);
      else this.beat(name, length);
    }
    return this;
  }

  health(name: string): SecondaryHealth {
    const health = this.master.secondaries(this.now).find(({ id }) => id === name);
    return health as SecondaryHealth;
  }

  /** Asserts these fields of a secondary's health. */
  expectPeer(name: string, expected: Partial<SecondaryHealth>): this {
    const health = this.health(name);
    const names = Object.keys(expected) as (keyof SecondaryHealth)[];
    assert.deepEqual(Object.fromEntries(names.map((field) => [field, health[field]])), expected);
    return this;
  }

  /**
   * Asserts that exactly these nodes have acknowledged the entry, and that all others are pending.
   */
  ackedBy(seq: number, ...acked: string[]): this {
    const pending = ['master', ...this.peers].filter((name) => !acked.includes(name));
    assert.deepEqual(this.master.holders(seq), { acked, pending });
    return this;
  }

  wakesAt(now: number): this {
    assert.equal(this.master.nextWakeAt(), now);
    return this;
  }

  events(): string[] {
    return this.logEvents.map(({ event }) => event);
  }

  #expectRecovered(): this {
    assert.notEqual(this.master.status(), 'recovering');
    this.skip();
    this.logEvents.length = 0;
    return this;
  }

  #onEnd(client: string): (end: WaitEnd) => void {
    return (end) => this.record(`${client} ${end}`);
  }

  #describe(outcome: Accepted | Rejection, client: string): string {
    if (outcome.kind === 'rejected') {
      const { kind: _, ...rejection } = outcome;
      return `rejected ${JSON.stringify(rejection)}`;
    }
    const { seq, count, isDuplicate, wait } = outcome;
    if (typeof wait !== 'string') this.#waiters.set(client, wait);
    const place = count === 1 ? `${seq}` : `${seq}..${seq + count - 1}`;
    const end = typeof wait === 'string' ? wait : 'waits';
    return `seq ${place} ${end}${isDuplicate ? ', a duplicate' : ''}`;
  }
}

/** The default heartbeat interval of the harness, in ms. */
export const ROUND_MS = 1_000_000;

/** A master with three entries, all acked by s1 and s2, and a heartbeat round in flight. */
export function threeEntries(options: HarnessOptions = {}): MasterHarness {
  const harness = new MasterHarness(options).allUp();
  harness.append(['a', 'b', 'c']);
  for (const name of ['s1', 's2']) harness.ack(name, 3);
  harness.tick(ROUND_MS);
  harness.skip();
  return harness;
}
