/**
 * A secondary (Raft: follower). It applies frames and exposes the contiguous prefix of the log. It
 * acknowledges frames in arrival order, each once its entries are durable (immediately, without a
 * disk). See `log/apply.ts` for how a frame changes the log, and `faults.ts` for the fault
 * injection that comes first.
 */

import { type Ballot, compareBallots } from './ballot.ts';
import { FaultInjector, type FaultRolls, type Faults } from './faults.ts';
import { Applier } from './log/apply.ts';
import { Replica } from './log/replica.ts';
import { frameEvent, type LogEvent, type Rejection, seqFields } from './rejection.ts';
import { Role } from './role.ts';
import type { Ack, Frame, HeartbeatRequest, HeartbeatResponse, PrepareReply } from './rpc.ts';

export type FrameResponse = { readonly kind: 'ack'; readonly ack: Ack } | Rejection;

export interface SecondaryConfig {
  readonly nodeId: string;
  readonly bootId: string;
  readonly faults: Faults;
  /** Whether to log every frame; default false. */
  readonly isVerbose?: boolean;
}

interface PendingFrame {
  /** Null until the frame is applied or rejected. */
  outcome: Outcome | null;
  readonly onResponse: (response: FrameResponse) => void;
}

/** The result of applying or rejecting a frame, kept until the response is sent. */
interface Outcome extends Ballot {
  readonly logId: string;
  /** Whether more parts of the epoch list follow, so that the acked length does not count yet. */
  readonly isPartial: boolean;
  /** The length that must be durable before an ack. */
  readonly length: number;
  readonly rejection: Rejection | null;
  /** The version of the side table, if the frame had an update of it. */
  readonly consumers: number | undefined;
}

export class Secondary extends Role {
  readonly #config: SecondaryConfig;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #applier: Applier;
  readonly #injector: FaultInjector<PendingFrame>;
  /**
   * The frames awaiting a response, in arrival order. The first is not yet applied or not yet
   * durable.
   */
  readonly #pending: PendingFrame[] = [];
  #receivedBytes = 0;
  #applied = 0;
  #rejected = 0;

  /** @param applier applies frames to `replica` */
  constructor(
    config: SecondaryConfig,
    logEvent: (event: LogEvent) => void,
    replica = new Replica(),
    applier = new Applier(replica, config.bootId, logEvent),
  ) {
    super(replica);
    this.#config = config;
    this.#injector = new FaultInjector(config.faults, logEvent);
    this.#logEvent = logEvent;
    this.#applier = applier;
  }

  /** The number of visible messages. With a disk, only durable messages are visible. */
  get length(): number {
    return this.replica.durableLength;
  }

  /** The writer of the highest epoch seen; empty if unknown. */
  get writer(): string {
    return this.replica.ballot.writer;
  }

  get bootId(): string {
    return this.#config.bootId;
  }

  /** The number of messages received but not yet visible: delayed, behind a gap, or not durable. */
  get bufferedCount(): number {
    const { length, log } = this;
    const { delayed } = this.#injector;
    if (delayed.length === 0 && log.length === length) return this.#applier.bufferedCount;
    const ranges = Array.from(this.#applier.bufferedSeqs(), (seq) => [seq, seq] as const);
    ranges.push([length + 1, log.length]);
    for (const { frame } of delayed) {
      const to = frame.from + frame.messages.ends.length - 1;
      ranges.push([Math.max(frame.from, length + 1), to]);
    }
    return countDistinct(ranges);
  }

  /**
   * This incarnation's counts of applied frames, rejected or failed frames, and duplicate entries.
   */
  get counts(): { applied: number; refused: number; duplicates: number } {
    const { duplicates } = this.#applier;
    return { applied: this.#applied, refused: this.#rejected, duplicates };
  }

  get faults(): Faults {
    return this.#injector.faults;
  }

  /**
   * Handles a heartbeat, and promises its prepare. `request` is null if the caller is not a master.
   */
  heartbeat(request: HeartbeatRequest | null = null): HeartbeatResponse {
    if (request !== null) {
      this.#applier.applyHeartbeat(request);
      this.#flushResponses();
    }
    const { logId, length } = this;
    const { nodeId, bootId } = this.#config;
    // Report the durable ballot: a master relies on it even after this node has crashed.
    const { epoch } = this.replica.durableBallot;
    const { start } = this.log;
    const trimmed = start === 1 ? {} : { start };
    const report = { nodeId, bootId, logId, epoch, length, ...trimmed };
    if (request === null) return { ...report, prepareReply: null };
    const receivedBytes = this.#receivedBytes;
    const prepareReply = this.#prepareReply(request);
    const { head } = this.table;
    const table = head && {
      consumers: { epoch: head.epoch, writer: head.writer, count: head.count },
    };
    const { duplicates } = this.#applier;
    const counts = { held: this.bufferedCount, ...(duplicates > 0 && { duplicates }) };
    const response = { ...report, prepareReply, ...counts, ...table };
    return receivedBytes === 0 ? response : { ...response, receivedBytes };
  }

  #prepareReply({ prepare }: HeartbeatRequest): PrepareReply {
    const { newestEpochStart: newest, isComplete, durableBallot } = this.replica;
    const isLogMatched =
      prepare !== null && prepare.logId === this.logId && this.#applier.isLogMatchedBy(prepare);
    const { epoch: lastEpoch, writer: lastWriter } = newest;
    return { writer: durableBallot.writer, lastEpoch, lastWriter, isLogMatched, isComplete };
  }

  /**
   * Counts received bytes of a partial frame. Heartbeat responses report the total, so that the
   * master does not time out the frame.
   */
  received(bytes: number): void {
    this.#receivedBytes += bytes;
  }

  /**
   * Changes the injected faults. A new delay also applies to queued frames. The caller must call
   * `tick` next.
   */
  setFaults(faults: Partial<Faults>): void {
    this.#injector.set(faults);
  }

  /**
   * Handles a frame. Calls `onResponse` once: in arrival order, after the injected delay and when
   * the entries are durable, or immediately if the delay queue is full. The caller may reuse the
   * frame's bytes when this returns.
   */
  receive(
    frame: Frame,
    rolls: FaultRolls,
    now: number,
    onResponse: (response: FrameResponse) => void,
  ): void {
    const count = frame.messages.ends.length;
    if (this.#config.isVerbose && count > 0)
      this.#logEvent(frameEvent(frame, 'frame', { from: frame.from, count }));
    const pending = { outcome: null, onResponse };
    const rejection = this.#injector.admit(frame, rolls, now, pending);
    if (rejection !== null) {
      onResponse(rejection);
      return;
    }
    this.#pending.push(pending);
    this.tick(now);
  }

  /** Applies the frames that are due. */
  tick(now: number): void {
    const injector = this.#injector;
    while (injector.nextAt <= now) {
      const next = injector.shift();
      const { frame, reply: pending } = next;
      let rejection: Rejection | null;
      try {
        rejection =
          injector.injectError(next, false) ??
          this.#apply(frame) ??
          injector.injectError(next, true);
      } catch (error) {
        // Out of memory: this frame gets no response, and must not block the responses to later
        // frames.
        this.#pending.splice(this.#pending.indexOf(pending), 1);
        throw error;
      }
      if (rejection === null) {
        this.#applied += 1;
        this.#logTraces(frame);
      } else this.#rejected += 1;
      const { logId, part } = frame;
      // A frame without a writer is attributed to the master that this node follows.
      const { epoch, writer } = this.replica.ballot;
      const isPartial = part?.hasMore === true;
      const { length } = this.log;
      const consumers = frame.consumers && this.table.countUnder(frame);
      pending.outcome = { logId, epoch, writer, isPartial, length, rejection, consumers };
      this.#flushResponses();
    }
  }

  /** Handles a completed fsync, and acknowledges the frames that waited for it. */
  synced(): void {
    this.#applier.refresh();
    this.#flushResponses();
  }

  nextWakeAt(): number {
    return this.#injector.nextAt;
  }

  #apply(frame: Frame): Rejection | null {
    const { duplicates } = this.#applier;
    const rejection = this.#applier.applyFrame(frame);
    if (rejection !== null) {
      const { kind: _, ...fields } = rejection;
      const event = frameEvent(frame, 'frame-refused', { from: frame.from, ...fields });
      this.#logEvent({ ...event, level: 'warn' });
      return rejection;
    }
    const dropped = this.#applier.duplicates - duplicates;
    if (dropped > 0) {
      // The duplicates are the first entries of the frame.
      const fields = {
        ...seqFields(frame.from, frame.from + dropped - 1),
        length: this.log.length,
      };
      this.#logEvent({ level: 'info', event: 'frame-repeated', fields });
    }
    if (this.#config.isVerbose) this.#logApplied(frame, dropped);
    return null;
  }

  /**
   * Logs whether a frame was buffered or applied. `duplicates` of its messages were already in the
   * log.
   */
  #logApplied(frame: Frame, duplicates: number): void {
    const { length } = this.log;
    const count = frame.messages.ends.length;
    const next = frame.from + count;
    // An empty frame only compares logs or carries the committed length.
    if (count === 0) return;
    if (frame.from > length) {
      this.#logEvent(frameEvent(frame, 'frame-held-back', { missing: length + 1, length }));
    } else if (duplicates < count) {
      this.#logEvent(frameEvent(frame, 'frame-applied', { length }));
      const fields = { ...seqFields(next, length), length };
      if (next <= length) this.#logEvent({ level: 'debug', event: 'gap-closed', fields });
    }
  }

  /** Logs the arrival of each entry that belongs to a trace. */
  #logTraces({ traces = [], epoch }: Frame): void {
    const { length } = this.log;
    for (const { seq, parent, isSampled } of traces) {
      const fields = { seq, epoch, shown: seq <= length, traceparent: parent };
      this.#logEvent({ level: isSampled ? 'info' : 'debug', event: 'entry-received', fields });
    }
  }

  /** Sends responses in order, stopping at the first frame that is not yet applied or durable. */
  #flushResponses(): void {
    for (let first = this.#pending[0]; first !== undefined; first = this.#pending[0]) {
      const { outcome } = first;
      const response = outcome && (outcome.rejection ?? this.#responseTo(outcome));
      if (response === null) return;
      this.#pending.shift();
      first.onResponse(response);
    }
  }

  /** The response to an applied frame; null while its entries are not durable. */
  #responseTo(frame: Outcome): FrameResponse | null {
    // A newer master may have truncated the frame's entries since it was applied.
    const { ballot } = this.replica;
    if (compareBallots(frame, ballot) < 0) {
      return { kind: 'rejected', problem: 'stale-epoch', epoch: ballot.epoch };
    }
    if (this.length < Math.min(frame.length, this.log.length)) return null;
    const { logId, epoch, consumers } = frame;
    const table = consumers === undefined ? {} : { consumers };
    const ack = { bootId: this.bootId, logId, epoch, length: this.length, ...table };
    return { kind: 'ack', ack: frame.isPartial ? { ...ack, isLogMatched: false } : ack };
  }
}

/** The size of the union of the inclusive ranges. */
function countDistinct(ranges: (readonly [from: number, to: number])[]): number {
  let count = 0;
  let counted = 0;
  for (const [from, to] of ranges.sort(([a], [b]) => a - b)) {
    count += Math.max(0, to - Math.max(from, counted + 1) + 1);
    counted = Math.max(counted, to);
  }
  return count;
}
