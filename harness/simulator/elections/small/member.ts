/**
 * A member in the model checker: the production core on a simulated disk, with its end of the
 * network. Every input is one plain event and every output is plain data, so a member can be
 * stepped in isolation. All its state is in its fields.
 */

import { type Ballot, NO_BALLOT } from '../../../../src/lib/server/core/ballot.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import type { Master } from '../../../../src/lib/server/core/master.ts';
import { Node } from '../../../../src/lib/server/core/node.ts';
import type { NodeEffects } from '../../../../src/lib/server/core/node-ports.ts';
import type { LogEvent } from '../../../../src/lib/server/core/rejection.ts';
import type { HeartbeatRequest, OutgoingFrame } from '../../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../../src/lib/server/core/secondary.ts';
import { encodeFrame, parseFrame } from '../../../../src/lib/server/wire/frame.ts';
import { idAt, textAt } from '../../checks/log-checks.ts';
import { electionConfig, MEMBERS_DIGEST, masterConfig, TIMES } from '../../world/config.ts';
import { exportLog } from '../../world/frames.ts';
import { SimDisk, SimJournal } from '../../world/sim-disk.ts';
import { type Event, IDS, type Message, type Outcome, type Output } from './messages.ts';
import { NOW } from './snapshot.ts';

/**
 * Round numbers, because time advances in whole milliseconds, and short, because the time bound is
 * small.
 */
const SHORT_TIMES = {
  ...TIMES,
  electionTimeoutMs: 800,
  heartbeatIntervalMs: 500,
  heartbeatTimeoutMs: 250,
  recoveryTimeoutMs: 250,
  replicationTimeoutMs: 1000,
};

/**
 * Jitter is always the mean, so equal timers expire together and the search explores every order of
 * them.
 */
const random = () => 0.5;

/** The observable state of a member, and its pending work. */
export interface View {
  readonly isUp: boolean;
  readonly role: Node['role'];
  /** The newest ballot that it has promised. */
  readonly ballot: Ballot;
  readonly isComplete: boolean;
  readonly committed: number;
  /** Its entries, as `text@seq/epoch/writer`. */
  readonly log: readonly string[];
  /** The time until its next timer, in ms. */
  readonly wakesInMs: number;
  readonly isSyncing: boolean;
}

/** The contents of a new disk. */
const EMPTY = { ballot: NO_BALLOT, log: new Log(), isComplete: false };

/** A request in flight, with its sender and its deadline. */
type PendingRequest = { readonly until: number } & (
  | { readonly kind: 'heartbeat' | 'fetch'; readonly master: Master; readonly number: number }
  | { readonly kind: 'probe'; readonly member: string }
);

/** An open stream to another member. */
interface Outgoing {
  readonly name: string;
  readonly to: string;
  readonly master: Master;
  readonly stream: number;
  sent: number;
}

/** A stream from another member, and its progress. */
interface Incoming {
  readonly from: string;
  received: number;
  responded: number;
}

export class Member implements NodeEffects {
  readonly id: string;
  readonly #others: readonly string[];
  #sent: Message[] = [];
  #outputs: Output[] = [];
  readonly #disk = new SimDisk();
  #now = NOW;
  #node: Node | null = null;
  #incarnation = 0;
  #candidacies = 0;
  #requests = 0;
  readonly #pending = new Map<string, PendingRequest>();
  readonly #outgoing = new Map<number, Outgoing>();
  readonly #incoming = new Map<string, Incoming>();
  /** Completes the sync in progress; null if there is none. */
  #endSync: (() => void) | null = null;

  constructor(id: string) {
    this.id = id;
    this.#others = IDS.filter((other) => other !== id);
  }

  /** Applies the event. Returns the messages sent and the outputs. */
  apply(event: Event): { readonly sent: readonly Message[]; readonly outputs: readonly Output[] } {
    if (event.kind === 'pass') this.#now += event.ms;
    else if (event.kind === 'start') this.#start();
    else if (this.#node === null) this.#refuseConnection(event);
    else {
      this.#handle(this.#node, event);
      this.#node?.activeMaster?.flush(this.#now);
    }
    const sent = this.#sent;
    const outputs = this.#outputs;
    // Clear both, so that they do not become part of the member's state.
    this.#sent = [];
    this.#outputs = [];
    return { sent, outputs };
  }

  /** Whether a disk sync is in progress. */
  get isSyncing(): boolean {
    return this.#endSync !== null;
  }

  view(): View {
    const node = this.#node;
    const { log, isComplete, ballot } =
      node === null ? (this.#disk.load() ?? EMPTY) : observeNode(node);
    return {
      isUp: node !== null,
      role: node?.role ?? 'secondary',
      ballot,
      isComplete,
      committed: node?.committed ?? 0,
      log: Array.from(
        { length: log.length },
        (_, i) => `${textAt(log, i + 1)}@${idAt(log, i + 1)}`,
      ),
      wakesInMs: this.#wakeAt - this.#now,
      isSyncing: this.isSyncing,
    };
  }

  get #wakeAt(): number {
    if (this.#node === null) return Number.POSITIVE_INFINITY;
    const until = [...this.#pending.values()].map((pending) => pending.until);
    return Math.max(this.#now, Math.min(this.#node.nextWakeAt(), ...until));
  }

  // --- events ------------------------------------------------------------------------------------

  #start(): void {
    this.#incarnation += 1;
    this.#candidacies = 0;
    this.#requests = 0;
    const restored = this.#disk.load();
    const journal = new SimJournal(
      this.#disk,
      restored?.log ?? new Log(),
      true,
      (done) => {
        this.#endSync = done;
      },
      () => this.#node?.synced(),
    );
    const config = {
      nodeId: this.id,
      bootId: this.#bootId,
      faults: { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 },
      newWriterId: () => {
        this.#candidacies += 1;
        this.#outputs.push({ kind: 'campaigns' });
        return `${this.#bootId}.${this.#candidacies}`;
      },
      master: {
        ...masterConfig(this.id, this.#bootId, this.#others, SHORT_TIMES),
        commitNoticeMs: 0,
      },
      election: electionConfig(IDS, MEMBERS_DIGEST, SHORT_TIMES),
    };
    this.#node = new Node(config, this, new Replica(journal, restored));
    this.#node.tick(this.#now, random);
  }

  #crash({ isWiped, isTorn }: Event & { kind: 'crash' }): void {
    if (isWiped) this.#disk.wipe();
    else this.#disk.crash(() => (isTorn ? 0 : 0.999), true);
    for (const [exchange, { from }] of this.#incoming) {
      this.#sent.push({ kind: 'broken', from: this.id, to: from, exchange });
    }
    for (const index of [...this.#outgoing.keys()]) this.abortStream(index);
    this.#node = null;
    this.#endSync = null;
    this.#pending.clear();
    this.#incoming.clear();
  }

  /** The member is down, so the connection is refused. */
  #refuseConnection(event: Event): void {
    if (!('from' in event)) return;
    const back = { from: this.id, to: event.from, exchange: event.exchange };
    const outcome = { reason: 'refused', isDown: true };
    if (event.kind === 'request') this.#sent.push({ kind: 'response', ...back, outcome });
    if (event.kind === 'fetch') this.#sent.push({ kind: 'log', ...back, frames: null });
    if (event.kind === 'frame') this.#sent.push({ kind: 'broken', ...back });
  }

  #handle(node: Node, event: Event): void {
    if (event.kind === 'tick') this.#tick(node);
    else if (event.kind === 'sync') this.#sync();
    else if (event.kind === 'crash') this.#crash(event);
    else if (event.kind === 'append') this.#append(node, event.text);
    else if (event.kind === 'read') this.#read(node, event.read);
    else if (event.kind === 'handover') node.handOver(null, this.#now, () => {});
    else if (event.kind === 'request') this.#respond(node, event);
    else if (event.kind === 'response') this.#onResponse(node, event.exchange, event.outcome);
    else if (event.kind === 'fetch') this.#export(node, event);
    else if (event.kind === 'log') this.#fetched(event);
    else if (event.kind === 'frame') this.#receive(node, event);
    else if (event.kind === 'end') this.#ended(node, event.exchange);
    else if (event.kind === 'ack') this.#acked(event.exchange, event.response);
    else if (event.kind === 'broken') this.#failed(event.exchange, 'reset', null, false);
  }

  #tick(node: Node): void {
    for (const [exchange, pending] of [...this.#pending]) {
      if (pending.until > this.#now) continue;
      if (pending.kind === 'fetch') this.#fetchOver(exchange, 'the fetch timed out');
      else this.#onResponse(node, exchange, { reason: 'timed out', isDown: false });
    }
    node.tick(this.#now, random);
  }

  #sync(): void {
    const end = this.#endSync;
    this.#endSync = null;
    end?.();
  }

  // --- clients -------------------------------------------------------------------------------------

  #append(node: Node, text: string): void {
    const request = {
      messages: packMessages([text]),
      key: text,
      w: 'majority',
      deadline: Number.POSITIVE_INFINITY,
    } as const;
    let seq = 0;
    const acked = () => this.#outputs.push({ kind: 'acked', text, seq });
    const onEnd = (end: string) => {
      if (end === 'acked') acked();
    };
    const outcome = node.activeMaster?.append(request, this.#now, Object.assign(onEnd, { text }));
    if (outcome?.kind !== 'accepted') return;
    seq = outcome.seq;
    this.#outputs.push({ kind: 'appended', text, seq });
    if (outcome.wait === 'acked') acked();
  }

  #read({ length, activeMaster }: Node, read: number): void {
    this.#outputs.push({ kind: 'reads', read });
    const onEnd = (end: string) => {
      if (end === 'confirmed') this.#outputs.push({ kind: 'read-done', read, length });
    };
    const callback = Object.assign(onEnd, { read, shows: length });
    activeMaster?.confirmRead(Number.POSITIVE_INFINITY, this.#now, callback);
  }

  // --- requests ----------------------------------------------------------------------------------

  #sendRequest(to: string, pending: PendingRequest, request: HeartbeatRequest | number): void {
    this.#requests += 1;
    const exchange = `${this.#bootId}?${this.#requests}`;
    this.#pending.set(exchange, pending);
    const route = { from: this.id, to, exchange };
    if (typeof request === 'number') this.#sent.push({ kind: 'fetch', ...route, first: request });
    else this.#sent.push({ kind: 'request', ...route, request });
  }

  sendHeartbeat(index: number, request: HeartbeatRequest, timeoutMs: number): void {
    const sender = { id: this.id, bootId: this.#bootId, members: MEMBERS_DIGEST };
    const until = this.#now + timeoutMs;
    const pending = { kind: 'heartbeat', master: this.#master, number: index, until } as const;
    this.#sendRequest(this.#others[index] as string, pending, { ...request, sender });
  }

  probe(member: string): void {
    const poll = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    this.#sendRequest(
      member,
      { kind: 'probe', member, until: this.#now + SHORT_TIMES.heartbeatTimeoutMs },
      poll,
    );
  }

  fetchLog(index: number, fetch: number, from: number): void {
    const until = this.#now + SHORT_TIMES.recoveryTimeoutMs;
    const pending = { kind: 'fetch', master: this.#master, number: fetch, until } as const;
    this.#sendRequest(this.#others[index] as string, pending, from);
  }

  #respond(node: Node, { from, exchange, request }: Message & { kind: 'request' }): void {
    const response = node.heartbeat(request, this.#now, random);
    const outcome = 'kind' in response ? { reason: response.problem, isDown: false } : response;
    this.#sent.push({ kind: 'response', from: this.id, to: from, exchange, outcome });
  }

  #onResponse(node: Node, exchange: string, outcome: Outcome): void {
    const pending = this.#pending.get(exchange);
    this.#pending.delete(exchange);
    if (pending?.kind === 'probe') node.probed(pending.member, outcome, this.#now, random());
    if (pending?.kind !== 'heartbeat') return;
    const { master, number } = pending;
    if ('reason' in outcome) {
      master.heartbeatMissed(number, outcome.reason, outcome.isDown, this.#now);
    } else master.heartbeatReceived(number, outcome, this.#now);
  }

  #export(node: Node, { from, exchange, first }: Message & { kind: 'fetch' }): void {
    const frames = exportLog(node.secondary, first).map(toWireFormat);
    this.#sent.push({ kind: 'log', from: this.id, to: from, exchange, frames });
  }

  #fetched({ exchange, frames }: Message & { kind: 'log' }): void {
    const pending = this.#pending.get(exchange);
    if (pending?.kind !== 'fetch') return;
    const wantsMore = frames?.every((frame) =>
      pending.master.fetched(pending.number, parseFrame(frame)),
    );
    if (wantsMore === false) this.#pending.delete(exchange);
    else this.#fetchOver(exchange, frames === null ? 'refused' : null);
  }

  #fetchOver(exchange: string, reason: string | null): void {
    const pending = this.#pending.get(exchange);
    this.#pending.delete(exchange);
    if (pending?.kind === 'fetch') pending.master.fetchEnded(pending.number, reason, this.#now);
  }

  // --- streams -------------------------------------------------------------------------------------

  openStream(index: number, stream: number): void {
    const to = this.#others[index] as string;
    const name = `${this.#bootId}.${this.#candidacies}>${to}${stream}`;
    this.#outgoing.set(index, { name, to, master: this.#master, stream, sent: 0 });
  }

  sendFrame(index: number, outgoing: OutgoingFrame): void {
    const link = this.#outgoing.get(index) as Outgoing;
    link.sent += 1;
    const { name: exchange, sent: nr, to } = link;
    this.#sent.push({
      kind: 'frame',
      from: this.id,
      to,
      exchange,
      nr,
      frame: toWireFormat(outgoing),
    });
  }

  fetchTable(): void {
    throw new Error('small worlds have no consumers');
  }

  prefetch(): void {
    throw new Error('all entries are in memory');
  }

  closeStream(index: number): void {
    this.abortStream(index);
  }

  abortStream(index: number): void {
    const link = this.#outgoing.get(index);
    if (link === undefined) return;
    this.#outgoing.delete(index);
    const { name: exchange, sent, to } = link;
    this.#sent.push({ kind: 'end', from: this.id, to, exchange, nr: sent + 1 });
  }

  #receive(node: Node, { from, exchange, nr, frame }: Message & { kind: 'frame' }): void {
    const stream = this.#incoming.get(exchange) ?? { from, received: 0, responded: 0 };
    // The stream was opened to an earlier incarnation, or a previous frame was lost.
    if (stream.received !== nr - 1) return;
    stream.received = nr;
    this.#incoming.set(exchange, stream);
    const onResponse = (response: FrameResponse) => {
      if (this.#incoming.get(exchange) !== stream) return;
      stream.responded += 1;
      const back = { from: this.id, to: from, exchange, nr: stream.responded };
      this.#sent.push({ kind: 'ack', ...back, response });
      if (response.kind === 'rejected') this.#incoming.delete(exchange);
    };
    node.receive(
      parseFrame(frame),
      [1, 1],
      this.#now,
      Object.assign(onResponse, { of: exchange, nr }),
    );
  }

  #ended(node: Node, exchange: string): void {
    if (this.#incoming.delete(exchange)) node.streamEnded(this.#now);
  }

  #acked(exchange: string, response: FrameResponse): void {
    if (response.kind === 'rejected') {
      const staleBy = response.problem === 'stale-epoch' ? response.epoch : null;
      this.#failed(exchange, response.problem, staleBy, response.problem === 'boot-mismatch');
      return;
    }
    for (const [index, { name, master, stream }] of this.#outgoing) {
      if (name === exchange) master.acked(index, stream, response.ack, this.#now, random());
    }
  }

  #failed(exchange: string, reason: string, staleBy: number | null, isRestarted: boolean): void {
    for (const [index, { name, master, stream }] of [...this.#outgoing]) {
      if (name !== exchange) continue;
      this.#outgoing.delete(index);
      const failure = { reason, staleBy, isRestarted, isServerError: false };
      master.streamFailed(index, stream, failure, this.#now, random());
    }
  }

  // --- state -------------------------------------------------------------------------------------

  get #bootId(): string {
    return `${this.id}${this.#incarnation}`;
  }

  get #master(): Master {
    return this.#node?.master as Master;
  }

  logEvent({ event }: LogEvent): void {
    this.#outputs.push({ kind: 'logged', event });
  }
}

function observeNode({ epoch, secondary, log, isComplete }: Node) {
  return { ballot: { epoch, writer: secondary.writer }, log, isComplete };
}

/** The frame as JSON, as it is sent on the wire. */
function toWireFormat(outgoing: OutgoingFrame): object {
  return JSON.parse(Buffer.concat(encodeFrame(outgoing)).toString());
}
