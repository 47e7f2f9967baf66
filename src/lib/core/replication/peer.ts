/**
 * One secondary, as the master deals with it: when to open a stream, which acks and heartbeats to believe, when to
 * give up and when to try again. It knows nothing of the others.
 *
 * Its state: UNKNOWN, which incarnation answers is to be asked first; IDLE, nothing to send; BACKOFF, the next attempt is
 * not due yet; PROBE and REPLICATE, a stream is open (`outgoing-stream.ts`).
 */

import { type Ballot, isSameBallot } from '../ballot.ts';
import type { Replica } from '../log/replica.ts';
import type { Ack, Heartbeat, HeartbeatRequest, OutgoingFrame, Prepare } from '../protocol.ts';
import { ballotOf } from '../recovery/best-log.ts';
import { type LogEvent, placeOf } from '../refusal.ts';
import { claimOf } from '../voters.ts';
import { Attempts } from './attempts.ts';
import { FailureDetector, type Status } from './failure-detector.ts';
import { Heartbeats, NEVER_CONFIRMED } from './heartbeat.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import type { PeerContext } from './peer-ports.ts';
import { type Asked, type Learned, Progress } from './progress.ts';
import type { SecondaryHealth } from './secondary-health.ts';
import { isLogMatched, problemOfAck, problemOfHeartbeat } from './statements.ts';

/** What a peer is asked for. `handover` is the ballot of the master that has handed over to this candidate. */
type Question = Pick<HeartbeatRequest, 'prepare' | 'handover' | 'isBirth'>;

export class Peer {
  readonly id: string;
  readonly progress: Progress;
  readonly heartbeats: Heartbeats;
  /** By which effects name it. */
  readonly number: number;
  url: string;
  /** Whether it counts; false for a reader. */
  isMember = false;
  /** The ballot that is handed over to it; its next heartbeat says so. */
  offered: Ballot | undefined;
  readonly #context: PeerContext;
  readonly #replica: Replica;
  readonly #detector: FailureDetector;
  readonly #attempts: Attempts;
  /** What the master writes, and as who; null until it has recovered. */
  #leadership: Prepare | null = null;
  #stream: OutgoingStream | null = null;
  /** How many streams were opened. */
  #streams = 0;
  /** The pause before the next attempt to meet it, should the running one fail, in ms; null if none is running. */
  #meetingDelayMs: number | null = null;
  /** When the secondary last said something well-formed; null for never. */
  #lastSeenAt: number | null = null;
  #held: number | null = null;
  /** The first seq of a frame that failed with a server error and has not been retried yet; null if there is none. */
  #failedFrom: number | null = null;

  constructor(number: number, id: string, url: string, context: PeerContext) {
    const { config, replica } = context;
    this.number = number;
    this.id = id;
    this.url = url;
    this.#context = context;
    this.#replica = replica;
    this.progress = new Progress(() => replica.log.length);
    this.#detector = new FailureDetector(config.failureDetector);
    this.heartbeats = new Heartbeats(config.heartbeat);
    this.#attempts = new Attempts(config, (event) => this.#log(event));
  }

  /**
   * How many of its messages count: none before it has everything that the master had when it took over. An entry of
   * an older epoch could be replaced by one of an epoch in between until then (Raft, figure 8).
   */
  get countedLength(): number {
    const start = this.#replica.newest;
    const { acked } = this.progress;
    const isVoter = this.#context.voters.isFixed ? this.isMember : this.isComplete;
    return acked >= start.firstSeq - 1 && isVoter ? acked : 0;
  }

  /** Whether it is complete, by its last heartbeat; false before the first one. */
  get isComplete(): boolean {
    return this.isMember && this.#context.voters.isComplete(this.id, this.progress);
  }

  /** From which length on it is complete; null if it is not told so. A reader may miss what counts. */
  get #completeFrom(): number | null {
    return this.isMember && this.#context.voters.isFixed ? this.progress.completeFrom : null;
  }

  /** Whether it has said that its log outlives the process. */
  get hasDisk(): boolean {
    const { disk, bootId } = this.progress;
    return disk !== null && disk !== bootId;
  }

  /** How long it was not heard, in ms. */
  awayMs(now: number): number {
    this.#lastSeenAt ??= now;
    return now - this.#lastSeenAt;
  }

  /** Whether it is Healthy and complete, and holds all entries up to `length`. */
  mayTakeOver(length: number): boolean {
    return this.status === 'Healthy' && this.isComplete && this.countedLength >= length;
  }

  get status(): Status {
    return this.#detector.status;
  }

  /** Whether it counts for the quorum; a Suspected node does. */
  get isAvailable(): boolean {
    return this.status !== 'Unhealthy';
  }

  /** Whether `stream` is the number of the stream that is open. */
  hasStream(stream: number): boolean {
    return this.#stream?.number === stream;
  }

  /** Whether it is Healthy and still lacks entries that are on their way. */
  get isCatchingUp(): boolean {
    return this.status === 'Healthy' && this.#stream !== null && this.#isBehind;
  }

  /** The outcome of the candidate's question: an answer, or a few words why there is none. */
  pollAnswered(outcome: Heartbeat | string, now: number): void {
    if (typeof outcome === 'string') {
      this.heartbeats.missed(now);
      this.#detector.missed();
      this.#attempts.lastError = outcome;
      return;
    }
    const asked = this.heartbeats.answered();
    if (asked === null) return;
    this.#detector.answered();
    this.#lastSeenAt = now;
    this.#attempts.lastError = null;
    this.#learn(outcome, false, asked);
  }

  /** The master has recovered: from now on its log goes to the secondary. */
  begin(leadership: Prepare, answer: Heartbeat | undefined, now: number): void {
    this.#leadership = leadership;
    // An incarnation that was met before is complete once it has the log that was taken over.
    this.progress.completeFrom = this.#replica.log.length;
    const problem = problemOfHeartbeat(answer, leadership, this.#replica.log.length);
    if (problem !== null) {
      this.#detector.forgetIdentity();
      this.#attempts.lastError = problem;
    } else if (answer?.length === 0 && answer.prepareReply === null) {
      // It has no entries that could differ, and sends no prepare reply.
      this.progress.isLogMatched = true;
    }
    this.pump(now);
  }

  /** The master is fenced: what it knows about the secondary is outdated. */
  end(): void {
    this.forgetIdentity();
    this.#leadership = null;
  }

  /** Opens a stream if there is work and it is time, and fills its window. */
  pump(now: number): void {
    if (this.#leadership === null) return;
    if (this.#stream?.isOvertaken) this.#abort();
    // A stream is for one incarnation, so that must be known first.
    if (now >= this.#attemptAt() && this.progress.bootId !== null) {
      this.#open(this.#leadership, now);
    }
    this.#stream?.fill(now);
  }

  #open(leadership: Prepare, now: number): void {
    this.#streams += 1;
    // What is known of its epochs may be outdated, so after a failure every other attempt tells all of them.
    const tellsAllEpochs = this.#attempts.failures % 2 === 1;
    const context = {
      ...this.#context,
      readers: () => (this.isMember ? 0 : this.#context.readers()),
      leadership,
      progress: this.progress,
      completeFrom: this.#completeFrom,
      retryFrom: this.#retryFrom,
      sendFrame: (frame: OutgoingFrame) => this.#context.effects.sendFrame(this.number, frame),
    };
    this.#failedFrom = null;
    this.#stream = new OutgoingStream(this.#streams, context, tellsAllEpochs, now);
    this.#context.effects.openStream(this.number, this.#streams);
  }

  /** An ack arrived on the open stream. */
  acked(ack: Ack, now: number, random: number): void {
    const { progress } = this;
    const stream = this.#stream as OutgoingStream;
    const frame = stream.inFlight[0];
    const problem = problemOfAck(ack, this.#leadership as Prepare, this.#replica.log.length);
    const { isLogMatched = true } = ack;
    if (problem !== null || frame === undefined || frame.isPartial === isLogMatched) {
      this.fail(problem ?? 'an ack without a frame', now, random);
      return;
    }
    if (this.#context.config.isVerbose && frame.from <= frame.to) {
      const fields = { ...placeOf(frame.from, frame.to), length: ack.length };
      this.#log({ level: 'debug', event: 'acked', fields });
    }
    const { acked, completeFrom } = progress;
    const learned = this.#learnLength(ack, isLogMatched, frame.asked);
    // This ack has most likely made it complete: ask it once.
    const mayBeComplete = isLogMatched && ack.length >= completeFrom;
    const isNews = mayBeComplete && (stream.isProbing || acked < completeFrom);
    if (isNews && progress.isComplete === false) this.heartbeats.hasten(now);
    stream.acked(now);
    this.#lastSeenAt = now;
    if (learned === 'new-incarnation') this.#logRestart();
    // The first ack of a stream may tell any length: the next frame begins there. After that each frame continues the
    // one before, and an ack that falls short of its frame ends the stream.
    const isLanded = ack.length >= frame.to && learned !== 'new-incarnation';
    if (frame.isPartial) {
      this.#attempts.heard();
    } else if (isLanded || stream.isProbing) {
      this.#attempts.heard();
      stream.replicate();
      if (isLanded) this.#attempts.reset();
    } else {
      this.fail(`ack of length ${ack.length} for a frame up to ${frame.to}`, now, random);
    }
  }

  /** The connection of the open stream has taken bytes that were waiting. */
  advanced(now: number): void {
    this.#stream?.advanced(now);
  }

  /**
   * Ends the stream as "no answer", whatever the reason, and plans the next attempt.
   *
   * @param isRestarted it was refused because it was for an incarnation that is over
   */
  fail(reason: string, now: number, random: number, isRestarted = false): void {
    this.#abort();
    this.#failed(reason, now, this.#attempts.delayMs(random));
    // The new incarnation must be met first.
    if (isRestarted) this.heartbeats.hasten(now);
  }

  /**
   * As `fail`, for an error that the secondary reported. The failed frame is retried even if a heartbeat acknowledges its
   * entries first: delivery is at least once, and the secondary drops the duplicates. A heartbeat nearly always wins
   * against the backoff, so `errorAfterApplyRate` would not exercise de-duplication otherwise.
   */
  failWithServerError(reason: string, now: number, random: number): void {
    const stream = this.#stream as OutgoingStream;
    const frame = stream.inFlight.find(({ from, to }) => from <= to);
    if (frame !== undefined && stream.isRetrying && frame.to <= this.progress.acked) {
      // The secondary has stored the whole retry. Another attempt, or a backoff, would only delay later appends.
      this.#abort();
      this.#attempts.reset();
      return;
    }
    // Entries that were acknowledged before this frame was sent have had their retry.
    if (frame !== undefined) this.#failedFrom = Math.max(frame.from, frame.asked.acked + 1);
    this.fail(reason, now, random);
  }

  /** Where the next stream starts if it retries a failed frame; null if no retry is pending or the frame is trimmed. */
  get #retryFrom(): number | null {
    const from = this.#failedFrom;
    if (from === null || from < this.#replica.log.start) return null;
    return Math.min(from, this.progress.acked + 1);
  }

  #failed(reason: string, now: number, delayMs: number): void {
    this.#attempts.failed(reason, now, delayMs, this.#lacking);
    // A heartbeat tells whether the node is gone or only the ack was lost, and repairs the latter. It is asked once and
    // not after every failure, so that a node in trouble is not asked ever faster.
    const isFirst = this.#attempts.failures === 1;
    if (isFirst && this.status === 'Healthy') this.heartbeats.hasten(now);
  }

  /** A heartbeat was answered with something well-formed. */
  heartbeatAnswered(answer: Heartbeat, now: number): void {
    const leadership = this.#leadership as Prepare;
    const problem = problemOfHeartbeat(answer, leadership, this.#replica.log.length);
    if (problem !== null) {
      // It may have held entries of ours in an earlier run, but does not now.
      if (answer.logId !== leadership.logId) this.forgetIdentity();
      this.heartbeatMissed(problem, now);
      return;
    }
    const asked = this.heartbeats.answered();
    if (asked === null) return;
    this.#meetingDelayMs = null;
    const statusBefore = this.status;
    this.#detector.answered();
    this.#lastSeenAt = now;
    this.#held = answer.held ?? null;
    const learned = this.#learn(answer, isLogMatched(answer, leadership), asked);
    if (learned === 'new-incarnation') this.#logRestart();
    const isNew = learned === 'met' || learned === 'new-incarnation';
    // A member was only polled until it was met: it learns now who the master is.
    if (isNew && !this.#context.voters.isFixed) this.heartbeats.hasten(now);
    const isArriving = this.progress.received(answer.receivedBytes ?? 0);
    if (isArriving) this.advanced(now);
    // A new or shorter incarnation cannot go on with an old stream, and one towards a node that could
    // not be reached may hang until its time-out: begin anew instead.
    const isStale = learned === 'lowered' || learned === 'new-incarnation';
    if (isStale || (!isArriving && this.#stream?.mayHang(statusBefore))) this.#abort();
    // Back from where nobody reached it, or found to hold what was thought lost: begin anew. A new
    // incarnation of a node that was never away is worth an attempt now, but no more than that.
    if (statusBefore !== 'Healthy' || learned === 'raised') this.#attempts.reset();
    else if (learned === 'new-incarnation') this.#attempts.retryAt = now;
    if (this.#attempts.failures === 0) this.#attempts.lastError = null;
    const isBack = statusBefore !== 'Healthy' || isNew;
    if (isBack && this.#isBehind) {
      this.#log({ level: 'info', event: 'catching-up', fields: this.#lacking });
    }
    this.heartbeats.confirm(asked);
    this.pump(now);
  }

  /** A heartbeat was not answered, or with nonsense. */
  heartbeatMissed(reason: string, now: number): void {
    const meetingDelayMs = this.#meetingDelayMs;
    this.#meetingDelayMs = null;
    if (meetingDelayMs !== null) this.#failed(reason, now, meetingDelayMs);
    if (!this.heartbeats.missed(now)) return;
    this.#detector.missed();
    this.#held = null;
    this.#attempts.lastError = reason;
  }

  /** Asks a heartbeat, a poll or a prepare. A prepare is made to one incarnation, so only who is known gets it. */
  ask(question: Question, timeoutMs: number, now: number): void {
    const { voters, questions, effects } = this.#context;
    const { prepare, handover = this.offered } = question;
    this.offered = undefined;
    questions.last += 1;
    this.heartbeats.ask(questions.last, this.progress.asking(now));
    const { bootId } = this.progress;
    const written = bootId === null || this.#leadership === null ? null : this.#replica;
    const start = written?.log.start ?? 1;
    const request = {
      ...question,
      ...voters.told,
      prepare: bootId === null ? null : prepare,
      bootId,
      completeFrom: written && this.#completeFrom,
      committed: written?.committed ?? 0,
      ...(start > 1 && { start }),
      ...(handover && { handover }),
      ...(!voters.isFixed && this.#leadership === null && { isCandidate: true }),
    };
    effects.askHeartbeat(this.number, request, timeoutMs);
  }

  #learnLength({ bootId, length }: Ack | Heartbeat, isLogMatched: boolean, asked: Asked): Learned {
    const learned = this.progress.learn(bootId, length, isLogMatched, asked);
    // A handover was offered to the run before.
    if (learned === 'met' || learned === 'new-incarnation') this.offered = undefined;
    return learned;
  }

  /** Takes note of what an answer says, of which incarnation. */
  #learn(answer: Heartbeat, isLogMatched: boolean, asked: Asked): Learned {
    const { bootId, length } = answer;
    const { acked } = this.progress;
    const learned = this.#learnLength(answer, isLogMatched, asked);
    if (learned === 'raised' && this.#context.config.isVerbose) {
      const fields = { ...placeOf(acked + 1, length), length };
      this.#log({ level: 'debug', event: 'acked-by-heartbeat', fields });
    }
    if (this.progress.bootId === bootId) {
      const isHeard = this.#leadership !== null && isSameBallot(ballotOf(answer), this.#leadership);
      this.progress.describe(answer, claimOf(this.id, answer), isHeard);
    }
    return learned;
  }

  /** It turned out to be a node that is known by another name: nothing is known of this one. */
  forgetIdentity(): void {
    this.heartbeats.confirmed = NEVER_CONFIRMED;
    this.#abort();
    this.progress.forgetIdentity();
  }

  /** Does whatever is due. */
  tick(now: number, random: () => number): void {
    const mustMeet = this.progress.bootId === null && now >= this.#attemptAt();
    if (mustMeet) {
      this.heartbeats.hasten(now);
      this.#meetingDelayMs = this.#attempts.delayMs(random());
    }
    if (now >= this.heartbeats.nextAt) {
      this.ask({ prepare: this.#leadership }, this.#context.config.heartbeat.timeoutMs, now);
    }
    const stream = this.#stream;
    if (stream !== null && now >= stream.quietUntil) this.#endQuiet(stream, now, random());
    this.pump(now);
  }

  /** When `tick` has something to do next, in ms; Infinity for never. */
  nextWakeAt(): number {
    const { quietUntil = Number.POSITIVE_INFINITY, frameAt = Number.POSITIVE_INFINITY } =
      this.#stream ?? {};
    return Math.min(this.heartbeats.nextAt, this.#attemptAt(), quietUntil, frameAt);
  }

  health(now: number): SecondaryHealth {
    const { acked } = this.progress;
    const attemptInMs = Math.max(0, Math.round(this.#attemptAt() - now));
    return {
      id: this.id,
      url: this.url,
      status: this.status,
      length: acked,
      complete: this.isComplete,
      sent: this.#stream === null ? acked : Math.max(acked, this.#stream.next - 1),
      held: this.#held,
      lag: this.#replica.log.length - acked,
      lastSeenMsAgo: this.#lastSeenAt === null ? null : Math.round(now - this.#lastSeenAt),
      failures: this.#attempts.failures,
      nextAttemptInMs: Number.isFinite(attemptInMs) ? attemptInMs : null,
      lastError: this.#attempts.lastError,
    };
  }

  /**
   * When to open a stream, or to meet whom it would be for; Infinity while one is open, while that is
   * being asked, or if nothing is to be sent.
   */
  #attemptAt(): number {
    const { progress } = this;
    const isAsking = progress.bootId === null && this.heartbeats.isAsking;
    const hasWork = this.#isBehind || progress.mustCompare || this.#retryFrom !== null;
    if (this.#stream !== null || !hasWork || isAsking) return Number.POSITIVE_INFINITY;
    return this.#attempts.retryAt;
  }

  /** Ends a stream that was quiet for too long, unless the master itself was paused. */
  #endQuiet(stream: OutgoingStream, now: number, random: number): void {
    const [oldest] = stream.inFlight;
    if (oldest === undefined) {
      this.#stream = null;
      this.#context.effects.closeStream(this.number);
    } else if (!stream.isExcused(now)) {
      const reason = `no ack within ${Math.round(stream.patienceMs)} ms`;
      const isHeard = this.#lastSeenAt !== null && this.#lastSeenAt > oldest.asked.at;
      const isSilent = stream.isProbing && isHeard;
      this.fail(isSilent ? this.#attempts.silent(reason) : reason, now, random);
    }
  }

  /** Aborts the stream, without blame. */
  #abort(): void {
    if (this.#stream === null) return;
    this.#stream = null;
    this.#context.effects.abortStream(this.number);
  }

  get #isBehind(): boolean {
    return this.progress.acked < this.#replica.log.length;
  }

  /** The entries that it lacks, for the log. */
  get #lacking(): LogEvent['fields'] {
    return placeOf(this.progress.acked + 1, this.#replica.log.length);
  }

  #logRestart(): void {
    const { bootId, acked } = this.progress;
    this.#log({ level: 'info', event: 'secondary-restarted', fields: { bootId, length: acked } });
  }

  #log({ fields, ...event }: LogEvent): void {
    this.#context.effects.logEvent({ ...event, fields: { secondary: this.id, ...fields } });
  }
}
