/**
 * The master's state machine for one secondary: when to open a stream, which acks and heartbeat
 * responses to accept, when to time out and when to retry. It knows nothing about the other
 * secondaries.
 *
 *   UNKNOWN            the incarnation is not known; a heartbeat must identify it (the handshake)
 *   IDLE               there is nothing to send
 *   BACKOFF            the next attempt is not due yet
 *   PROBE, REPLICATE   a stream is open (`outgoing-stream.ts`)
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

/**
 * The variable part of a heartbeat request. `handover` is the ballot of the master that transfers
 * leadership to this candidate.
 */
type Question = Pick<HeartbeatRequest, 'prepare' | 'handover' | 'isBootstrap'>;

export class Peer {
  readonly id: string;
  readonly progress: Progress;
  readonly heartbeats: Heartbeats;
  /** Identifies the peer in effects and events. */
  readonly number: number;
  url: string;
  /** Whether it is a member; false for a read replica. */
  isMember = false;
  /** The ballot whose leadership is offered to this peer in the next heartbeat. */
  offered: Ballot | undefined;
  readonly #context: PeerContext;
  readonly #replica: Replica;
  readonly #detector: FailureDetector;
  readonly #attempts: Attempts;
  /** The logId and ballot that the master writes under; null until recovery has finished. */
  #leadership: Prepare | null = null;
  #stream: OutgoingStream | null = null;
  /** The number of streams opened so far. */
  #streams = 0;
  /** The backoff to apply if the handshake in flight fails, in ms; null if none is in flight. */
  #meetingDelayMs: number | null = null;
  /** When the secondary last sent a well-formed ack or response; null if it never has. */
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
   * The acked length that counts towards write concerns. It is 0 until the secondary has everything
   * that the master had at takeover: before that, an entry of an older epoch could still be
   * replaced by one of an intermediate epoch (Raft, figure 8).
   */
  get countedLength(): number {
    const start = this.#replica.newest;
    const { acked } = this.progress;
    const isVoter = this.#context.voters.isFixed ? this.isMember : this.isComplete;
    return acked >= start.firstSeq - 1 && isVoter ? acked : 0;
  }

  /** Whether the secondary is complete, as of its last heartbeat; false before the first. */
  get isComplete(): boolean {
    return this.isMember && this.#context.voters.isComplete(this.id, this.progress);
  }

  /**
   * The length at which the secondary becomes complete. Null with elections, where the member list
   * decides, and for a read replica, which may miss acknowledged entries.
   */
  get #completeFrom(): number | null {
    return this.isMember && this.#context.voters.isFixed ? this.progress.completeFrom : null;
  }

  /** Whether the secondary has reported that its log is persistent. */
  get hasDisk(): boolean {
    const { disk, bootId } = this.progress;
    return disk !== null && disk !== bootId;
  }

  /**
   * The time since the secondary's last response, or since the first call if it has never
   * responded, in ms.
   */
  awayMs(now: number): number {
    this.#lastSeenAt ??= now;
    return now - this.#lastSeenAt;
  }

  /**
   * Whether the secondary is Healthy and complete, and has acknowledged all entries up to `length`.
   */
  mayTakeOver(length: number): boolean {
    return this.status === 'Healthy' && this.isComplete && this.countedLength >= length;
  }

  get status(): Status {
    return this.#detector.status;
  }

  /** Whether the secondary counts towards the quorum. A Suspected node does. */
  get isAvailable(): boolean {
    return this.status !== 'Unhealthy';
  }

  /** Whether `stream` is the number of the open stream. */
  hasStream(stream: number): boolean {
    return this.#stream?.number === stream;
  }

  /** Whether the secondary is Healthy, lags, and has an open stream. */
  get isCatchingUp(): boolean {
    return this.status === 'Healthy' && this.#stream !== null && this.#isBehind;
  }

  /**
   * Handles the outcome of a candidate's poll or prepare: the response, or the reason why there is
   * none.
   */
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

  /**
   * Starts replication after recovery. `response` is the secondary's response to the prepare, if
   * any.
   */
  begin(leadership: Prepare, answer: Heartbeat | undefined, now: number): void {
    this.#leadership = leadership;
    // An incarnation that is already known becomes complete once it has the log that was taken
    // over.
    this.progress.completeFrom = this.#replica.log.length;
    const problem = problemOfHeartbeat(answer, leadership, this.#replica.log.length);
    if (problem !== null) {
      this.#detector.forgetIdentity();
      this.#attempts.lastError = problem;
    } else if (answer?.length === 0 && answer.prepareReply === null) {
      // It sends no prepare reply, but has no entries that could differ.
      this.progress.isLogMatched = true;
    }
    this.pump(now);
  }

  /**
   * Stops replication and discards the secondary's state, because the master is fenced or the peer
   * was removed.
   */
  end(): void {
    this.forgetIdentity();
    this.#leadership = null;
  }

  /** Opens a stream if there is work and no backoff is pending, and fills its window. */
  pump(now: number): void {
    if (this.#leadership === null) return;
    if (this.#stream?.isOvertaken) this.#abort();
    // A stream is addressed to one incarnation, so the handshake must come first.
    if (now >= this.#attemptAt() && this.progress.bootId !== null) {
      this.#open(this.#leadership, now);
    }
    this.#stream?.fill(now);
  }

  #open(leadership: Prepare, now: number): void {
    this.#streams += 1;
    // The master's view of the secondary's epochs may be stale, so every second retry sends the
    // whole list.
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

  /** Handles an ack on the open stream. */
  acked(ack: Ack, now: number, random: number): void {
    const { progress } = this;
    const stream = this.#stream as OutgoingStream;
    const frame = stream.inFlight[0];
    const problem = problemOfAck(ack, this.#leadership as Prepare, this.#replica.log.length);
    const { isLogMatched = true } = ack;
    if (problem !== null || frame === undefined || frame.isPartial === isLogMatched) {
      this.fail(problem ?? 'unexpected ack: no matching frame is in flight', now, random);
      return;
    }
    if (this.#context.config.isVerbose && frame.from <= frame.to) {
      const fields = { ...placeOf(frame.from, frame.to), length: ack.length };
      this.#log({ level: 'debug', event: 'acked', fields });
    }
    const { acked, completeFrom } = progress;
    const learned = this.#learnLength(ack, isLogMatched, frame.asked);
    // This ack has probably made the secondary complete. Confirm that with one immediate heartbeat.
    const mayBeComplete = isLogMatched && ack.length >= completeFrom;
    const isNews = mayBeComplete && (stream.isProbing || acked < completeFrom);
    if (isNews && progress.isComplete === false) this.heartbeats.hasten(now);
    stream.acked(now);
    this.#lastSeenAt = now;
    if (learned === 'new-incarnation') this.#logRestart();
    // The first ack of a stream may report any length, and the next frame starts there. Later
    // frames are consecutive, so an ack that does not cover its frame fails the stream.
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

  /** Records that the open stream's socket has accepted queued bytes. */
  advanced(now: number): void {
    this.#stream?.advanced(now);
  }

  /**
   * Aborts the stream and schedules a retry, whatever the cause.
   *
   * @param isRestarted whether the stream was rejected because it was addressed to an earlier
   *   incarnation
   */
  fail(reason: string, now: number, random: number, isRestarted = false): void {
    this.#abort();
    this.#failed(reason, now, this.#attempts.delayMs(random));
    // A handshake with the new incarnation must come first.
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
    // A heartbeat shows whether the node is down or only the ack was lost, and replaces a lost ack.
    // Send one only after the first failure, so that a struggling node does not get ever more
    // requests.
    const isFirst = this.#attempts.failures === 1;
    if (isFirst && this.status === 'Healthy') this.heartbeats.hasten(now);
  }

  /** Handles a well-formed heartbeat response. */
  heartbeatAnswered(answer: Heartbeat, now: number): void {
    const leadership = this.#leadership as Prepare;
    const problem = problemOfHeartbeat(answer, leadership, this.#replica.log.length);
    if (problem !== null) {
      // An earlier incarnation may have had entries of this log, but this one does not.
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
    const isNew = learned === 'first-contact' || learned === 'new-incarnation';
    // The handshake was only a poll. Send a prepare now, so that the member learns which node is
    // the master.
    if (isNew && !this.#context.voters.isFixed) this.heartbeats.hasten(now);
    const isArriving = this.progress.received(answer.receivedBytes ?? 0);
    if (isArriving) this.advanced(now);
    // A new incarnation or a shorter log cannot continue the old stream, and a stream to a node
    // that was unreachable may hang until it times out. Open a new one instead.
    const isStale = learned === 'lowered' || learned === 'new-incarnation';
    if (isStale || (!isArriving && this.#stream?.mayHang(statusBefore))) this.#abort();
    // Reset the backoff if the node is reachable again, or has entries that seemed lost. A new
    // incarnation of a node that stayed Healthy gets one immediate attempt, but keeps its backoff.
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

  /** Handles a missing or invalid heartbeat response. */
  heartbeatMissed(reason: string, now: number): void {
    const meetingDelayMs = this.#meetingDelayMs;
    this.#meetingDelayMs = null;
    if (meetingDelayMs !== null) this.#failed(reason, now, meetingDelayMs);
    if (!this.heartbeats.missed(now)) return;
    this.#detector.missed();
    this.#held = null;
    this.#attempts.lastError = reason;
  }

  /**
   * Sends a heartbeat, poll or prepare. A prepare is addressed to one incarnation, so an unknown
   * peer gets a poll instead.
   */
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
    // Any offer of leadership was meant for the previous incarnation.
    if (learned === 'first-contact' || learned === 'new-incarnation') this.offered = undefined;
    return learned;
  }

  /** Updates the progress from a heartbeat response. */
  #learn(answer: Heartbeat, isLogMatched: boolean, asked: Asked): Learned {
    const { bootId, length } = answer;
    const { acked } = this.progress;
    const learned = this.#learnLength(answer, isLogMatched, asked);
    if (learned === 'raised' && this.#context.config.isVerbose) {
      const fields = { ...placeOf(acked + 1, length), length };
      this.#log({ level: 'debug', event: 'acked-by-heartbeat', fields });
    }
    if (this.progress.bootId === bootId) {
      const isFollowing =
        this.#leadership !== null && isSameBallot(ballotOf(answer), this.#leadership);
      this.progress.describe(answer, claimOf(this.id, answer), isFollowing);
    }
    return learned;
  }

  /**
   * Discards the secondary's state, for example because the responder is a node known under another
   * id.
   */
  forgetIdentity(): void {
    this.heartbeats.confirmed = NEVER_CONFIRMED;
    this.#abort();
    this.progress.forgetIdentity();
  }

  /** Runs the timers that are due. */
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

  /** When `tick` is next due, in ms; Infinity for never. */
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
   * When to open a stream, or start the handshake for one. Infinity while a stream is open or the
   * handshake is in flight, and if there is nothing to send.
   */
  #attemptAt(): number {
    const { progress } = this;
    const isAsking = progress.bootId === null && this.heartbeats.isAsking;
    const hasWork = this.#isBehind || progress.mustCompare || this.#retryFrom !== null;
    if (this.#stream !== null || !hasWork || isAsking) return Number.POSITIVE_INFINITY;
    return this.#attempts.retryAt;
  }

  /** Closes an idle stream, or fails one whose ack is overdue unless this process was paused. */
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

  /** Aborts the stream without counting a failure. */
  #abort(): void {
    if (this.#stream === null) return;
    this.#stream = null;
    this.#context.effects.abortStream(this.number);
  }

  get #isBehind(): boolean {
    return this.progress.acked < this.#replica.log.length;
  }

  /** Log fields for the entries that the secondary does not have. */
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
