/**
 * A secondary: it applies frames, and shows the contiguous prefix of the log. It answers frames in the order of arrival,
 * each once its entries are durable (in memory, at once). What a frame does to the log is in `log/apply.ts`; the artificial
 * faults that it passes before are in `faults.ts`.
 */

import { type Ballot, compareBallots } from './ballot.ts';
import { type FaultDraws, FaultInjector, type Faults } from './faults.ts';
import { Applier } from './log/apply.ts';
import { Replica } from './log/replica.ts';
import type { Ack, Frame, Heartbeat, HeartbeatRequest, PrepareReply } from './protocol.ts';
import { frameEvent, type LogEvent, placeOf, type Refusal } from './refusal.ts';
import { Role } from './role.ts';

export type FrameAnswer = { readonly kind: 'ack'; readonly ack: Ack } | Refusal;

export interface SecondaryConfig {
  readonly nodeId: string;
  readonly bootId: string;
  readonly faults: Faults;
  /** Whether it logs each frame; default false. */
  readonly isVerbose?: boolean;
}

interface Unanswered {
  /** Null until the frame is applied, or refused. */
  outcome: Outcome | null;
  readonly onAnswer: (answer: FrameAnswer) => void;
}

/** What is remembered of a frame that was applied, or refused, and has no answer yet. */
interface Outcome extends Ballot {
  readonly logId: string;
  /** Whether more parts of its list of epochs follow, so that no length counts yet. */
  readonly isPartial: boolean;
  /** The length that must be durable before an ack. */
  readonly length: number;
  readonly refusal: Refusal | null;
}

export class Secondary extends Role {
  readonly #config: SecondaryConfig;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #applier: Applier;
  readonly #injector: FaultInjector<Unanswered>;
  /** In order of arrival; the first is not applied, or its entries are not durable yet. */
  readonly #unanswered: Unanswered[] = [];
  #receivedBytes = 0;
  #applied = 0;
  #refused = 0;

  /** @param applier how frames enter this replica */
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

  /** How many messages it shows: with a disk, only those that would survive a crash. */
  get length(): number {
    return this.replica.durableLength;
  }

  /** Who wrote under the highest epoch it has seen; empty if nobody said. */
  get writer(): string {
    return this.replica.ballot.writer;
  }

  get bootId(): string {
    return this.#config.bootId;
  }

  /** How many messages it has received and does not show yet: delayed, behind a gap, or not durable. */
  get held(): number {
    const { length, log } = this;
    const { delayed } = this.#injector;
    if (delayed.length === 0 && log.length === length) return this.#applier.heldCount;
    const ranges = Array.from(this.#applier.heldSeqs(), (seq) => [seq, seq] as const);
    ranges.push([length + 1, log.length]);
    for (const { frame } of delayed) {
      const to = frame.from + frame.messages.ends.length - 1;
      ranges.push([Math.max(frame.from, length + 1), to]);
    }
    return countDistinct(ranges);
  }

  /** Frames applied, and frames refused or failed, in this run; entries that were already in the log. */
  get counts(): { applied: number; refused: number; duplicates: number } {
    const { duplicates } = this.#applier;
    return { applied: this.#applied, refused: this.#refused, duplicates };
  }

  get faults(): Faults {
    return this.#injector.faults;
  }

  /** Answers a heartbeat, and promises the prepare in it; null if somebody asks who is no master. */
  heartbeat(request: HeartbeatRequest | null = null): Heartbeat {
    if (request !== null) {
      this.#applier.hear(request);
      this.#settle();
    }
    const { logId, length } = this;
    const { nodeId, bootId } = this.#config;
    // Report the durable ballot: a master relies on it even after this node has crashed.
    const { epoch } = this.replica.durableBallot;
    const { start } = this.log;
    const trimmed = start === 1 ? {} : { start };
    const statement = { nodeId, bootId, logId, epoch, length, ...trimmed };
    if (request === null) return { ...statement, prepareReply: null };
    const receivedBytes = this.#receivedBytes;
    const prepareReply = this.#prepareReply(request);
    const answer = { ...statement, prepareReply, held: this.held };
    return receivedBytes === 0 ? answer : { ...answer, receivedBytes };
  }

  #prepareReply({ prepare }: HeartbeatRequest): PrepareReply {
    const { newest, isComplete, durableBallot } = this.replica;
    const isLogMatched =
      prepare !== null && prepare.logId === this.logId && this.#applier.isLogMatchedBy(prepare);
    const { epoch: lastEpoch, writer: lastWriter } = newest;
    return { writer: durableBallot.writer, lastEpoch, lastWriter, isLogMatched, isComplete };
  }

  /** More bytes of an unfinished frame have come. Heartbeats tell the master, so that it waits for the rest. */
  received(bytes: number): void {
    this.#receivedBytes += bytes;
  }

  /** Changes the faults. A new delay also counts for frames that are waiting. `tick` must follow. */
  setFaults(faults: Partial<Faults>): void {
    this.#injector.set(faults);
  }

  /**
   * A frame arrived. `onAnswer` is called once: in order of arrival, after the delay, when the entries are
   * durable; or at once, if too much is waiting. The caller may reuse the frame's bytes when this returns.
   */
  receive(
    frame: Frame,
    draws: FaultDraws,
    now: number,
    onAnswer: (answer: FrameAnswer) => void,
  ): void {
    const count = frame.messages.ends.length;
    if (this.#config.isVerbose && count > 0)
      this.#logEvent(frameEvent(frame, 'frame', { from: frame.from, count }));
    const unanswered = { outcome: null, onAnswer };
    const refusal = this.#injector.admit(frame, draws, now, unanswered);
    if (refusal !== null) {
      onAnswer(refusal);
      return;
    }
    this.#unanswered.push(unanswered);
    this.tick(now);
  }

  /** Applies the frames that are due. */
  tick(now: number): void {
    const injector = this.#injector;
    while (injector.nextAt <= now) {
      const next = injector.shift();
      const { frame, reply: unanswered } = next;
      let refusal: Refusal | null;
      try {
        refusal =
          injector.errorOf(next, false) ?? this.#apply(frame) ?? injector.errorOf(next, true);
      } catch (error) {
        // Without memory it gets no answer, and those of others must not wait for it.
        this.#unanswered.splice(this.#unanswered.indexOf(unanswered), 1);
        throw error;
      }
      if (refusal === null) {
        this.#applied += 1;
        this.#logTraces(frame);
      } else this.#refused += 1;
      const { logId, part } = frame;
      // A frame that names no writer counts as one of the master that is listened to.
      const { epoch, writer } = this.replica.ballot;
      const isPartial = part?.hasMore === true;
      const { length } = this.log;
      unanswered.outcome = { logId, epoch, writer, isPartial, length, refusal };
      this.#settle();
    }
  }

  /** More of what was written has become durable: answers the frames that waited for it. */
  synced(): void {
    this.#applier.settle();
    this.#settle();
  }

  nextWakeAt(): number {
    return this.#injector.nextAt;
  }

  #apply(frame: Frame): Refusal | null {
    const { duplicates } = this.#applier;
    const refusal = this.#applier.take(frame);
    if (refusal !== null) {
      const { kind: _, ...fields } = refusal;
      const { from } = frame;
      this.#logEvent({ level: 'warn', event: 'frame-refused', fields: { from, ...fields } });
      return refusal;
    }
    const dropped = this.#applier.duplicates - duplicates;
    if (dropped > 0) {
      // The duplicates are the first entries of the frame.
      const fields = { ...placeOf(frame.from, frame.from + dropped - 1), length: this.log.length };
      this.#logEvent({ level: 'info', event: 'frame-repeated', fields });
    }
    if (this.#config.isVerbose) this.#logApplied(frame, dropped);
    return null;
  }

  /** Logs what became of the messages of a frame, of which so many were here already. */
  #logApplied(frame: Frame, duplicates: number): void {
    const { length } = this.log;
    const count = frame.messages.ends.length;
    const next = frame.from + count;
    // A frame without messages compares logs, or tells what is committed.
    if (count === 0) return;
    if (frame.from > length) {
      this.#logEvent(frameEvent(frame, 'frame-held-back', { missing: length + 1, length }));
    } else if (duplicates < count) {
      this.#logEvent(frameEvent(frame, 'frame-applied', { length }));
      const fields = { ...placeOf(next, length), length };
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

  /** Answers frames in order, up to the first that is not applied or whose entries are not durable. */
  #settle(): void {
    for (let first = this.#unanswered[0]; first !== undefined; first = this.#unanswered[0]) {
      const { outcome } = first;
      const answer = outcome && (outcome.refusal ?? this.#answerTo(outcome));
      if (answer === null) return;
      this.#unanswered.shift();
      first.onAnswer(answer);
    }
  }

  /** The answer to an applied frame; null while its entries are not durable. */
  #answerTo(frame: Outcome): FrameAnswer | null {
    // Since it was applied, a newer master may have cut its entries off.
    const { ballot } = this.replica;
    if (compareBallots(frame, ballot) < 0) {
      return { kind: 'refused', problem: 'stale-epoch', epoch: ballot.epoch };
    }
    if (this.length < Math.min(frame.length, this.log.length)) return null;
    const { logId, epoch } = frame;
    const ack = { bootId: this.bootId, logId, epoch, length: this.length };
    return { kind: 'ack', ack: frame.isPartial ? { ...ack, isLogMatched: false } : ack };
  }
}

/** How many numbers are in at least one of the ranges, both ends included. */
function countDistinct(ranges: (readonly [from: number, to: number])[]): number {
  let count = 0;
  let counted = 0;
  for (const [from, to] of ranges.sort(([a], [b]) => a - b)) {
    count += Math.max(0, to - Math.max(from, counted + 1) + 1);
    counted = Math.max(counted, to);
  }
  return count;
}
