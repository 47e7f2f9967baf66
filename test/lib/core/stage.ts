/**
 * A master on a stage: the test is its clock and its secondaries, and everything it does is a line
 * of a transcript, such as `open s1#1`, `send s1 1..3`, `abort s1`, `close s1`, `ask s1` (for a
 * heartbeat), `prepare s1 L/2` (the same, with the prepare of a master that starts), `fetch s1 4..` (its
 * log) or, when a client's wait ends, `alice holds`.
 *
 * It begins as a master does: recovering. `allUp` and `noneUp` let it recover at once.
 */

import assert from 'node:assert/strict';
import type { Accepted } from '../../../src/lib/core/appends.ts';
import type {
  WaitEnd,
  Waiter,
  WriteConcern,
} from '../../../src/lib/core/concerns/write-concern.ts';
import type { EpochStart } from '../../../src/lib/core/log/epochs.ts';
import type { Journal } from '../../../src/lib/core/log/journal.ts';
import { packMessages } from '../../../src/lib/core/log/messages.ts';
import { Replica, type Restored } from '../../../src/lib/core/log/replica.ts';
import { Master } from '../../../src/lib/core/master.ts';
import type { MasterConfig, MasterEffects } from '../../../src/lib/core/master-ports.ts';
import type {
  Ack,
  Frame,
  Heartbeat,
  HeartbeatRequest,
  OutgoingFrame,
} from '../../../src/lib/core/protocol.ts';
import type { LogEvent, Refusal } from '../../../src/lib/core/refusal.ts';
import type { StreamFailure } from '../../../src/lib/core/replication/cluster.ts';
import { NO_ANSWER_IN_TIME } from '../../../src/lib/core/replication/peer-ports.ts';
import type { SecondaryHealth } from '../../../src/lib/core/replication/secondary-health.ts';
import { Transcript } from './transcript.ts';

export const NEVER = Number.POSITIVE_INFINITY;

/** `names` are the secondaries; heartbeats are so rare that no transcript has one by accident. */
export interface StageOptions extends Partial<Omit<MasterConfig, 'secondaries'>> {
  readonly names?: readonly string[];
  /** Who joins later. */
  readonly readers?: readonly string[];
  readonly heartbeatMs?: number;
  /** Where its log is kept besides memory, and what was kept there of an earlier run. */
  readonly journal?: Journal;
  readonly restored?: Restored;
}

interface AppendOptions {
  readonly w?: WriteConcern;
  readonly key?: string;
  /** How long the client waits, in ms; without it for ever. */
  readonly waitMs?: number;
  /** The client's name in the transcript. */
  readonly as?: string;
}

/** What a secondary says of itself; not complete, and compared with the master if it has anything. */
interface Said {
  readonly isComplete?: boolean;
  readonly isLogMatched?: boolean;
  readonly bootId?: string;
  readonly epoch?: number;
}

/** How every master on a stage is configured, unless a test says otherwise. */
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
  // What is to be sent goes at once; `linger.test.ts` is about waiting for company.
  linger: { awaitedMs: 0, unawaitedMs: 0 },
  // Frames that say only what is committed have tests of their own.
  commitNoticeMs: NEVER,
};

/** What a fixed and an elected master on a stage have in common. */
export abstract class MasterStage extends Transcript {
  abstract readonly master: Master;
  readonly logEvents: LogEvent[] = [];
  now = 0;
  /** What every backoff draws. */
  random = 0.5;
  /** The number of the newest fetch. */
  fetch = 0;
  /** What the first frame of its newest stream carried besides, by secondary. */
  readonly starts = new Map<string, OutgoingFrame & { epochs: readonly EpochStart[] }>();
  /** What its newest heartbeat was asked with, by secondary. */
  readonly requests = new Map<string, HeartbeatRequest>();
  /** The parts of lists of epochs that were sent, such as `s1 3..4 more`; not whole lists. */
  readonly parts: string[] = [];
  /** The secondaries, by number. */
  protected readonly peers: string[];
  readonly #streams = new Map<string, number>();

  constructor(peers: string[]) {
    super();
    this.peers = peers;
  }

  protected readonly effects: MasterEffects = {
    openStream: (index, stream) => {
      this.#streams.set(this.#nameOf(index), stream);
      this.note(`open ${this.#nameOf(index)}#${stream}`);
    },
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
      if (!hasMore) this.note(`send ${name} ${from}..${to}`);
    },
    closeStream: (index) => this.note(`close ${this.#nameOf(index)}`),
    abortStream: (index) => this.note(`abort ${this.#nameOf(index)}`),
    askHeartbeat: (index, request) => {
      const name = this.#nameOf(index);
      this.requests.set(name, request);
      const { prepare, isCandidate } = request;
      if (prepare !== null && this.master.leadership === null) {
        this.note(`prepare ${name} ${prepare.logId}/${prepare.epoch}`);
      } else this.note(`${isCandidate ? 'poll' : 'ask'} ${name}`);
    },
    fetchLog: (index, fetch, from) => {
      this.fetch = fetch;
      this.note(`fetch ${this.#nameOf(index)} ${from}..`);
    },
    logEvent: (event) => this.logEvents.push(event),
  };

  /** Time has passed, and the master has not woken yet. */
  at(now: number): this {
    this.now = now;
    return this;
  }

  /** An ack of the usual incarnation on the secondary's newest stream. */
  ack(name: string, length: number, other: Partial<Ack> = {}) {
    const { master, now } = this;
    const ack = { bootId: `${name}/1`, logId: 'L', epoch: master.epoch, length, ...other };
    master.acked(this.peers.indexOf(name), this.streamOf(name), ack, now, this.random);
    master.flush(now);
    return this;
  }

  /** A heartbeat is not answered; if the node is down, nobody is there. */
  miss(name: string, isDown = false, reason = NO_ANSWER_IN_TIME): this {
    this.master.heartbeatMissed(this.peers.indexOf(name), reason, isDown, this.now);
    return this;
  }

  /** The newest stream, or another; 0 if there was none. */
  protected streamOf(name: string, stream = this.#streams.get(name) ?? 0): number {
    return stream;
  }

  #nameOf(index: number): string {
    return this.peers[index] as string;
  }
}

export class Stage extends MasterStage {
  readonly master: Master;
  readonly #waiters = new Map<string, Waiter>();

  constructor(options: StageOptions = {}) {
    const { names = ['s1', 's2'], readers = [], heartbeatMs = ROUND_MS } = options;
    const { journal, restored, ...config } = options;
    super([...names, ...readers]);
    const defaults: MasterConfig = {
      ...MASTER,
      writer: 'W',
      secondaries: names.map((id) => ({ id, url: `http://${id}:1` })),
      heartbeat: { intervalMs: heartbeatMs, timeoutMs: 1000 },
    };
    const replica = new Replica(journal, restored ?? null);
    this.master = new Master({ ...defaults, ...config }, this.effects, replica);
  }

  /** The master starts and every secondary says twice that it holds nothing: it recovers. */
  allUp(): this {
    this.tick(0);
    for (const name of [...this.peers, ...this.peers]) this.beat(name, 0);
    return this.#begun();
  }

  /** The master starts and nobody answers; it must be one that goes on all the same. */
  noneUp(): this {
    this.tick(0);
    for (const name of this.peers) this.miss(name);
    return this.#begun();
  }

  // --- clients ---------------------------------------------------------------------------------

  append(text: string | readonly string[], options: AppendOptions = {}): this {
    this.answerTo(text, options);
    return this;
  }

  /** An append of which the client is told exactly this, as `answerTo` says it. */
  told(answer: string, text: string | readonly string[], options: AppendOptions = {}): this {
    assert.equal(this.answerTo(text, options), answer);
    return this;
  }

  /** Appends and flushes. Says what became of it: `seq 1 waits`, `seq 1 holds`, `refused {...}`. */
  answerTo(text: string | readonly string[], options: AppendOptions = {}): string {
    const { w = 1, key = null, waitMs = NEVER, as = 'client' } = options;
    const messages = packMessages([text].flat());
    const request = { messages, w, key, deadline: this.now + waitMs };
    const outcome = this.master.append(request, this.now, this.#onEnd(as));
    this.master.flush(this.now);
    return this.#told(outcome, as);
  }

  await(
    seq: number,
    w: WriteConcern,
    { waitMs = NEVER, as = 'client' }: AppendOptions = {},
  ): string {
    const deadline = this.now + waitMs;
    return this.#told(this.master.await(seq, w, deadline, this.now, this.#onEnd(as)), as);
  }

  leave(client: string): this {
    this.master.cancel(this.#waiters.get(client) as Waiter);
    return this;
  }

  // --- secondaries -----------------------------------------------------------------------------

  /** The newest stream, or another, takes what waits for it. */
  advance(name: string, now: number, stream?: number): this {
    this.now = now;
    this.master.advanced(this.peers.indexOf(name), this.streamOf(name, stream), now);
    return this;
  }

  /** The newest stream ends without an answer. */
  fail(name: string): this {
    return this.#end(name, { reason: 'reset', staleBy: null, isRestarted: false });
  }

  /** The newest stream is refused because a master of this epoch was heard. */
  refuse(name: string, epoch: number): this {
    return this.#end(name, { reason: 'HTTP 409', staleBy: epoch, isRestarted: false });
  }

  /** The newest stream is refused because it was for an incarnation that is over. */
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

  beat(name: string, length: number, other: Partial<Heartbeat> = {}): this {
    this.isHeard(name, length, other);
    return this;
  }

  /** The secondary answers a heartbeat, without a word on the prepare; with length 0 as a empty. */
  isHeard(name: string, length: number, other: Partial<Heartbeat> = {}): boolean {
    const origin = length === 0 ? { logId: null, epoch: 0 } : { logId: 'L', epoch: 1 };
    const node = { nodeId: name, bootId: `${name}/1` };
    const answer = { ...node, ...origin, length, prepareReply: null, ...other };
    return this.master.heartbeatAnswered(this.peers.indexOf(name), answer, this.now);
  }

  /** The secondary answers a heartbeat, and speaks of its prepareReply to this master of epoch 1. */
  speak(name: string, length: number, said: Said = {}): this {
    const { isComplete = false, isLogMatched = length > 0, bootId = `${name}/1`, epoch = 1 } = said;
    const [lastEpoch, lastWriter] = length > 0 ? [1, 'W'] : [0, ''];
    const prepareReply = { writer: 'W', lastEpoch, lastWriter, isLogMatched, isComplete };
    return this.beat(name, length, { logId: 'L', epoch, bootId, prepareReply });
  }

  /** A part of the log that is being fetched comes; returns whether the master wants more. */
  fetched(frame: Omit<Frame, 'messages'>, texts: readonly string[], fetch = this.fetch): boolean {
    return this.master.fetched(fetch, { ...frame, messages: packMessages(texts) });
  }

  /** The fetch is over, for this reason; null if it was complete. */
  fetchOver(reason: string | null = null, fetch = this.fetch): this {
    this.master.fetchOver(fetch, reason, this.now);
    return this;
  }

  // --- time and knowledge ----------------------------------------------------------------------

  tick(now: number): this {
    this.now = now;
    this.master.tick(now, () => this.random);
    return this;
  }

  /** A full round of heartbeats at `now`: each name answers its length, the others miss. */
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

  /** The master knows this of a secondary, and perhaps more. */
  sees(name: string, expected: Partial<SecondaryHealth>): this {
    const health = this.health(name);
    const names = Object.keys(expected) as (keyof SecondaryHealth)[];
    assert.deepEqual(Object.fromEntries(names.map((one) => [one, health[one]])), expected);
    return this;
  }

  /** Exactly these nodes have the entry, and all others are still to get it. */
  heldBy(seq: number, ...acked: string[]): this {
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

  #begun(): this {
    assert.notEqual(this.master.status(), 'recovering');
    this.skip();
    this.logEvents.length = 0;
    return this;
  }

  #onEnd(client: string): (end: WaitEnd) => void {
    return (end) => this.note(`${client} ${end}`);
  }

  #told(outcome: Accepted | Refusal, client: string): string {
    if (outcome.kind === 'refused') {
      const { kind: _, ...refusal } = outcome;
      return `refused ${JSON.stringify(refusal)}`;
    }
    const { seq, count, isDuplicate, wait } = outcome;
    if (typeof wait !== 'string') this.#waiters.set(client, wait);
    const place = count === 1 ? `${seq}` : `${seq}..${seq + count - 1}`;
    const end = typeof wait === 'string' ? wait : 'waits';
    return `seq ${place} ${end}${isDuplicate ? ', a duplicate' : ''}`;
  }
}

/** Heartbeats on a stage are so far apart, in ms, unless it is told otherwise. */
export const ROUND_MS = 1_000_000;

/** A master of s1 and s2 that has written three entries, of which both have all; a round of heartbeats is open. */
export function threeEntries(options: StageOptions = {}): Stage {
  const stage = new Stage(options).allUp();
  stage.append(['a', 'b', 'c']);
  for (const name of ['s1', 's2']) stage.ack(name, 3);
  stage.tick(ROUND_MS);
  stage.skip();
  return stage;
}
