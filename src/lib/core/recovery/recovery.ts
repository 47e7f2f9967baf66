/**
 * How a starting master or a candidate obtains the log that it continues, in three phases:
 *
 *   poll       Request the log state of every secondary. This changes nothing (pre-vote).
 *   prepare    If the responses would allow a takeover, promise the next epoch locally and then
 *              request the same promise from the responders. No older master can append after that.
 *   take over  If the promises are enough too, fetch the missing entries of the best log and
 *              start writing.
 *
 * A fixed master retries a failed attempt after a backoff; a candidate in an election makes only
 * one. See `completeness.ts` for which responses are enough, and `best-log.ts` for which log is
 * chosen.
 */

import { type Ballot, compareBallots, NO_BALLOT, newerBallot, nextBallot } from '../ballot.ts';
import type { Applier } from '../log/apply.ts';
import type { Replica } from '../log/replica.ts';
import type { Frame, Heartbeat, Prepare } from '../protocol.ts';
import type { LogEvent } from '../refusal.ts';
import { backoffMs } from '../replication/backoff.ts';
import type { Peer } from '../replication/peer.ts';
import { NO_ANSWER_IN_TIME, type PeerConfig } from '../replication/peer-ports.ts';
import { type Claim, claimOf, type Voters } from '../voters.ts';
import { ballotOf, bestLog, isDeaf, isForeign, logOf, type OfferedLog } from './best-log.ts';
import { awayOf, isCompleteFor, type PolledMember, type Verdict } from './completeness.ts';

export interface RecoveryConfig extends PeerConfig {
  readonly nodeId: string;
  /** The logId to use if no node has a log. */
  readonly newLogId: string;
  /** The writer id of this incarnation of the master. */
  readonly writer: string;
  /** The timeout for a poll or a prepare, in ms. */
  readonly recoveryTimeoutMs: number;
  /** In a leadership transfer: the ballot of the old master. */
  readonly handover?: Ballot;
  /**
   * In a leadership transfer: the id of the old master. It is polled, because it may have withdrawn
   * the offer.
   */
  readonly handedOverBy?: string;
}

/** The I/O that recovery requests from its environment, in addition to `PeerEffects`. */
export interface RecoveryEffects {
  /**
   * Fetches this peer's log from seq `from` on. The frames and one final outcome are delivered with
   * the number `fetch`.
   */
  fetchLog(secondary: number, fetch: number, from: number): void;
  logEvent(event: LogEvent): void;
}

/** The recovering master. */
export interface Candidate {
  readonly replica: Replica;
  readonly applier: Applier;
  readonly voters: Voters;
  /** The other members, indexed by peer number. */
  readonly peers: readonly Pick<Peer, 'id' | 'sendHeartbeat' | 'pollEnded' | 'begin'>[];
  readonly effects: RecoveryEffects;
  /** Called when the best log is local and may be appended to. */
  tookOver(leadership: Prepare, now: number): void;
  failed(reason: string): void;
}

type Stage = 'waiting' | 'polling' | 'preparing' | 'fetching' | 'over';

const DISK_FULL = 'the disk is full';
const ANOTHER_STARTS = 'another master is starting';

export class Recovery {
  readonly #config: RecoveryConfig;
  readonly #replica: Replica;
  readonly #voters: Voters;
  readonly #candidate: Candidate;
  /** Why the last attempt failed, human-readable; null if none has failed. */
  failure: string | null = null;
  /** When the next attempt starts, in ms; Infinity while one is in progress. */
  attemptAt = 0;
  #attempts = 0;
  /** The backoff to apply if the current attempt fails, in ms. */
  #retryDelayMs = 0;
  #now = 0;
  /** By secondary: the error of its last poll, unless it was merely down or timed out. */
  readonly #problems = new Map<number, string>();
  #stage: Stage = 'waiting';
  /** By secondary: its response in the current round. */
  readonly #answers = new Map<number, Heartbeat>();
  /** The secondaries that have not responded yet in the current round. */
  readonly #asked = new Set<number>();
  /** The secondaries found to be down in the current attempt. */
  readonly #down = new Set<number>();
  /**
   * By secondary: its response to the poll. The prepare is addressed to the incarnation that sent
   * it.
   */
  readonly #polled = new Map<number, Heartbeat>();
  #prepare: Prepare | null = null;
  /** Whether the prepare creates the log, after all members have reported that they have none. */
  #isBirth = false;
  /**
   * The newest ballot prepared or seen in any attempt. The node that reported it may have lost it
   * since.
   */
  #met: Ballot = NO_BALLOT;
  #best: OfferedLog | null = null;
  /**
   * Fields for the `recovered` event: which log was adopted, by which rule, and which nodes
   * responded.
   */
  #adopted: LogEvent['fields'] = {};
  /** Whether the local log has been compared with the log being fetched. */
  #isCompared = false;
  #fetch = 0;
  /** The first seq of the current fetch. */
  #from = 1;

  constructor(config: RecoveryConfig, candidate: Candidate) {
    this.#config = config;
    this.#replica = candidate.replica;
    this.#voters = candidate.voters;
    this.#candidate = candidate;
  }

  /** Starts an attempt if one is due. `random()` returns a number in [0, 1) for backoff jitter. */
  tick(now: number, random: () => number): void {
    if (now < this.attemptAt) return;
    const { backoffBaseMs, backoffMaxMs, heartbeat } = this.#config;
    const delayMaxMs = Math.min(backoffMaxMs, Math.max(backoffBaseMs, heartbeat.intervalMs));
    this.#attempts += 1;
    this.#retryDelayMs = backoffMs(this.#attempts, backoffBaseMs, delayMaxMs, random());
    this.attemptAt = Number.POSITIVE_INFINITY;
    this.#now = now;
    this.#prepare = null;
    this.#isBirth = false;
    this.#down.clear();
    this.#polled.clear();
    this.#ask('polling', [...this.#candidate.peers.keys()]);
  }

  /**
   * Handles the outcome of a poll or prepare: the response, or the reason why there is none.
   * @param isDown whether no process can be listening at the secondary's address
   */
  pollAnswered(secondary: number, outcome: Heartbeat | string, isDown: boolean, now: number): void {
    this.#now = now;
    this.#candidate.peers[secondary]?.pollEnded(outcome, now);
    const isProblem = typeof outcome === 'string' && !isDown && outcome !== NO_ANSWER_IN_TIME;
    if (isProblem) this.#problems.set(secondary, outcome);
    else this.#problems.delete(secondary);
    const master = typeof outcome === 'string' ? undefined : outcome.master;
    // A takeover without an election would abandon the log of the master that this member follows.
    if (master !== undefined && !this.#voters.isElection) {
      this.#planRetry(`${this.#nameOf(secondary)} follows a live master: ${master.id}`);
      return;
    }
    if (!this.#asked.delete(secondary)) return;
    // A member that follows a live master has promised nothing.
    if (typeof outcome !== 'string' && master === undefined) this.#answers.set(secondary, outcome);
    else if (isDown) this.#down.add(secondary);
    this.#concludeRound();
  }

  /** Applies a fetched frame. Returns whether to continue the fetch. */
  fetched(fetch: number, frame: Frame): boolean {
    if (fetch !== this.#fetch || this.#stage !== 'fetching') return false;
    const { from, messages } = frame;
    const problem = this.#problemOfSource(frame);
    if (problem !== null) {
      this.#retryLater(problem);
      return false;
    }
    const epochs = this.#candidate.applier.epochsIn(frame);
    const { start = 1 } = frame;
    const isFirst = epochs !== null && from === this.#from;
    // If the logs cannot be compared, the source's whole log is needed.
    const shared = isFirst ? (this.#replica.sharedWith(epochs, start) ?? start - 1) : from;
    if (shared < from - 1) {
      // The logs diverge before the start of this fetch, so restart it at the point of divergence.
      this.#startFetch(shared + 1);
      return false;
    }
    const refusal = this.#candidate.applier.take(this.#asOurs(frame));
    if (refusal !== null) {
      this.#retryLater(`cannot apply the log fetched from a secondary: ${refusal.problem}`);
      return false;
    }
    this.#isCompared = !frame.part?.hasMore;
    // Until the logs are compared, the local one may end before the fetched one begins.
    const isThere = this.#replica.log.length >= from + messages.ends.length - 1;
    if (!this.#isCompared || isThere) return true;
    this.#retryLater('the log fetched from the secondary has a gap');
    return false;
  }

  /** Handles the end of a fetch. `reason` is the error, or null if the fetch finished. */
  fetchOver(fetch: number, reason: string | null, now: number): void {
    this.#now = now;
    if (fetch !== this.#fetch || this.#stage !== 'fetching') return;
    const best = this.#best as OfferedLog;
    if (this.#isCompared && this.#replica.log.length >= best.length) this.#takeOver();
    else this.#retryLater(reason ?? 'the secondary sent fewer entries than it reported');
  }

  /**
   * A fetch must be abandoned if its source has promised a newer ballot, or has restarted since its
   * promise.
   */
  #problemOfSource(frame: Frame): string | null {
    const { secondary } = this.#best as OfferedLog & { secondary: number };
    const isSame =
      frame.bootId === undefined || frame.bootId === this.#polled.get(secondary)?.bootId;
    if (!isSame) return `${this.#nameOf(secondary)} has restarted`;
    return compareBallots(frame, this.#prepare as Prepare) > 0 ? ANOTHER_STARTS : null;
  }

  /**
   * Readdresses a fetched frame to the local applier. A frame without a writer gets this
   * candidate's ballot, because its source may not support promises.
   */
  #asOurs({ bootId: _, ...frame }: Frame): Frame {
    const { epoch, writer } = this.#prepare as Prepare;
    return frame.writer === '' ? { ...frame, epoch, writer } : frame;
  }

  // --- rounds ----------------------------------------------------------------------------------

  #ask(stage: Stage, secondaries: readonly number[]): void {
    this.#stage = stage;
    this.#answers.clear();
    for (const secondary of secondaries) this.#asked.add(secondary);
    const { handover, recoveryTimeoutMs } = this.#config;
    const question = {
      prepare: this.#prepare,
      ...(handover && { handover }),
      ...(this.#isBirth && { isBootstrap: true }),
    };
    for (const secondary of secondaries) {
      this.#candidate.peers[secondary]?.sendHeartbeat(question, recoveryTimeoutMs, this.#now);
    }
    if (secondaries.length === 0) this.#concludeRound();
  }

  #concludeRound(): void {
    if (this.#asked.size > 0 && !this.#isDecided()) return;
    this.#asked.clear();
    if (this.#stage === 'polling') this.#concludePoll();
    else this.#concludePrepare();
  }

  /**
   * Whether an election round can end before all responses are in, so that unresponsive members do
   * not delay it.
   */
  #isDecided(): boolean {
    if (!this.#voters.isElection || !this.#isOffered) return false;
    const prepare = this.#stage === 'preparing' ? this.#prepare : null;
    const valid = [...this.#answers].filter(
      ([secondary, answer]) => prepare === null || !this.#isOld(secondary, answer, prepare),
    );
    return this.#judge(new Map(valid)).verdict.rule !== null;
  }

  /**
   * In a leadership transfer: whether the old master has confirmed its offer in the poll, or is
   * down. An offer can arrive after the master has cancelled the transfer. The other members cannot
   * know that, and would depose it.
   */
  get #isOffered(): boolean {
    const { handedOverBy } = this.#config;
    if (handedOverBy === undefined || this.#stage !== 'polling') return true;
    const master = this.#candidate.peers.findIndex(({ id }) => id === handedOverBy);
    return this.#answers.has(master) || this.#down.has(master);
  }

  /**
   * Selects the best log among these responses, and decides whether they are enough to continue it.
   */
  #judge(answers: ReadonlyMap<number, Heartbeat>): { best: OfferedLog | null; verdict: Verdict } {
    const members = this.#members(answers);
    const verdictOn = (logId: string | null) => this.#voters.verdict(members, logId);
    const isVouchedFor = (logId: string) => verdictOn(logId).rule === 'complete-quorum';
    const best = bestLog(this.#replica, answers, isVouchedFor);
    return { best, verdict: verdictOn(best?.logId ?? null) };
  }

  /** Sends a prepare only if it can succeed, so that a blocked recovery does not consume epochs. */
  #concludePoll(): void {
    const { best, verdict } = this.#judge(this.#answers);
    const logId = best?.logId ?? null;
    this.#isBirth = this.#voters.isElection && verdict.rule === 'new-log';
    // In an election, each bootstrap attempt can use a new logId, because only one member creates
    // the log.
    const name = this.#isBirth ? null : this.#nameHeard();
    if (!this.#isOffered)
      this.#retryLater(
        `${this.#config.handedOverBy} does not respond, or has cancelled the leadership transfer`,
      );
    else if (verdict.rule === null) this.#retryLater(verdict.reason);
    else this.#beginPrepare(logId ?? name ?? this.#config.newLogId);
  }

  /**
   * Promises the next epoch locally, durably if there is a disk, and then sends the prepare to the
   * responders.
   */
  #beginPrepare(logId: string): void {
    // Each attempt uses a new ballot, so that late responses to an earlier attempt are not mistaken
    // for promises.
    let seen = newerBallot(this.#replica.ballot, this.#met);
    // In a forced takeover, the member list may have a newer ballot than any responder has
    // promised.
    seen = newerBallot(seen, this.#voters.told.list ?? NO_BALLOT);
    for (const [secondary, answer] of this.#answers) {
      this.#polled.set(secondary, answer);
      const other = logOf(answer);
      if (other === null || other === logId) seen = newerBallot(seen, ballotOf(answer));
    }
    const prepare = { logId, ...nextBallot(seen, this.#config.writer) };
    this.#prepare = prepare;
    this.#met = prepare;
    if (this.#promiseOwn(prepare)) this.#ask('preparing', [...this.#answers.keys()]);
    else this.#retryLater(DISK_FULL);
  }

  /**
   * A candidate must promise its own ballot durably before it sends a prepare. Returns false if the
   * disk is full.
   */
  #promiseOwn(prepare: Prepare): boolean {
    const replica = this.#replica;
    const isElsewhere = !replica.hasLog && replica.logId !== prepare.logId;
    if (isElsewhere && !replica.begin(prepare.logId)) return false;
    this.#candidate.applier.lead(prepare);
    return compareBallots(replica.durableBallot, prepare) === 0;
  }

  /** Adopts the best log, if the promises are enough. */
  #concludePrepare(): void {
    const prepare = this.#prepare as Prepare;
    const isOutbid = this.#forgetOldAnswers(prepare);
    const { best, verdict } = this.#judge(this.#answers);
    const isAnother = best !== null && best.logId !== prepare.logId;
    if (isOutbid || isAnother) this.#retryLater(ANOTHER_STARTS);
    else if (verdict.rule === null) this.#retryLater(verdict.reason);
    else {
      this.#adopted = this.#adoptedFrom(best, verdict.rule, this.#members(this.#answers));
      this.#adopt(best);
    }
  }

  /**
   * Drops the responses that are not binding promises. Returns whether a node has promised a newer
   * ballot than this prepare.
   */
  #forgetOldAnswers(prepare: Prepare): boolean {
    let isOutbid = false;
    for (const [secondary, answer] of this.#answers) {
      if (this.#isOld(secondary, answer, prepare)) this.#answers.delete(secondary);
      else if (!isForeign(answer, prepare) && compareBallots(ballotOf(answer), prepare) > 0) {
        this.#met = newerBallot(this.#met, ballotOf(answer));
        isOutbid = true;
      }
    }
    return isOutbid;
  }

  /**
   * Whether the responder may still accept older masters, or is not the incarnation that was
   * polled.
   */
  #isOld(secondary: number, answer: Heartbeat, prepare: Prepare): boolean {
    return answer.bootId !== this.#polled.get(secondary)?.bootId || isDeaf(answer, prepare);
  }

  #adopt(best: OfferedLog | null): void {
    const { logId } = this.#prepare as Prepare;
    if (this.#replica.logId !== logId && !this.#joinLog(logId)) return;
    this.#best = best;
    if (best === null || best.secondary === null) {
      this.#takeOver();
      return;
    }
    this.#stage = 'fetching';
    this.#isCompared = false;
    this.#startFetch(Math.min(this.#replica.log.length, best.length) + 1);
  }

  #adoptedFrom(best: OfferedLog | null, rule: string, members: readonly PolledMember[]) {
    const from = best?.secondary == null ? this.#config.nodeId : this.#nameOf(best.secondary);
    const answered = members.filter(({ state }) => state === 'responded');
    const logId = best?.logId ?? null;
    return {
      adoptedFrom: best === null || best.length === 0 ? null : from,
      rule,
      answered: answered.slice(1).map(({ id }) => id),
      incomplete: answered.filter((one) => !isCompleteFor(one, logId)).map(({ id }) => id),
      unanswered: awayOf(members),
    };
  }

  #startFetch(from: number): void {
    const { secondary } = this.#best as OfferedLog & { secondary: number };
    this.#fetch += 1;
    this.#from = from;
    this.#candidate.effects.fetchLog(secondary, this.#fetch, from);
  }

  /** The state of every member: this node first, then the secondaries in order. */
  #members(answers: ReadonlyMap<number, Heartbeat>): PolledMember[] {
    const answered = (id: string, logId: string | null, claim: Claim): PolledMember => {
      const isComplete = this.#voters.isComplete(id, claim);
      return { id, state: 'responded', logId, isComplete, disk: claim.disk };
    };
    const { logId, hasLog } = this.#replica;
    const own = answered(this.#config.nodeId, hasLog ? logId : null, this.#voters.own);
    const others = this.#candidate.peers.map(({ id }, index): PolledMember => {
      const answer = answers.get(index);
      if (answer !== undefined) return answered(id, logOf(answer), claimOf(id, answer));
      // A node that had a log in the poll and then goes down counts as unresponsive, so that no new
      // log replaces its log.
      const polled = this.#polled.get(index);
      const isDown = this.#down.has(index) && (polled === undefined || logOf(polled) === null);
      return { id, state: isDown ? 'down' : 'unresponsive', logId: null, isComplete: false };
    });
    return [own, ...others];
  }

  /**
   * A logId that was proposed earlier but never used, if any node knows one. Racing masters must
   * choose the same logId.
   */
  #nameHeard(): string | null {
    const names = [this.#replica.logId, ...[...this.#answers.values()].map(({ logId }) => logId)];
    return names.filter((id) => id !== null).sort()[0] ?? null;
  }

  #joinLog(logId: string): boolean {
    const { logId: other, log } = this.#replica;
    const fields = { logId: other, length: log.length, adopted: logId };
    this.#candidate.effects.logEvent({ level: 'warn', event: 'own-log-set-aside', fields });
    if (this.#replica.begin(logId)) return true;
    this.#retryLater(DISK_FULL);
    return false;
  }

  /**
   * Order matters: the epoch start marker must be durable before this node becomes complete or
   * writes the member list.
   */
  #takeOver(): void {
    const prepare = this.#prepare as Prepare;
    const isDone =
      this.#replica.beginEpoch(prepare) &&
      (!this.#isBirth || this.#replica.becomeComplete()) &&
      this.#voters.takeOver(prepare, this.#members(this.#answers), this.#isBirth);
    if (!isDone) {
      this.#retryLater(DISK_FULL);
      return;
    }
    // Adopt the largest log start of any response, because the old master may have sent its last
    // trim to only one node.
    const starts = [...this.#polled.values(), ...this.#answers.values()].map(
      ({ start = 1 }) => start,
    );
    this.#replica.trim(Math.max(1, ...starts));
    this.#candidate.applier.settle();
    this.#stage = 'over';
    const { peers, effects } = this.#candidate;
    this.#candidate.tookOver(prepare, this.#now);
    const fields = { ...prepare, length: this.#replica.log.length, ...this.#adopted };
    // A forced takeover may have lost acknowledged messages.
    const level = this.#voters.isFixed || this.#voters.isElection ? 'info' : 'error';
    effects.logEvent({ level, event: 'recovered', fields });
    for (const [index, peer] of peers.entries())
      peer.begin(prepare, this.#answers.get(index), this.#now);
  }

  #nameOf(secondary: number): string {
    return this.#candidate.peers[secondary]?.id as string;
  }

  #retryLater(why: string): void {
    this.#stage = 'waiting';
    this.#fetch += 1;
    this.#planRetry(why);
  }

  #planRetry(why: string): void {
    const problems = [...this.#problems].map(([index, text]) => `${this.#nameOf(index)}: ${text}`);
    const reason = problems.length === 0 ? why : `${why} (${problems.join('; ')})`;
    this.attemptAt = this.#now + this.#retryDelayMs;
    const level = reason === this.failure ? 'debug' : 'warn';
    this.failure = reason;
    if (!this.#voters.isElection) {
      const fields = {
        reason,
        attempts: this.#attempts,
        retryInMs: Math.round(this.#retryDelayMs),
      };
      this.#candidate.effects.logEvent({ level, event: 'recovery-unfinished', fields });
    }
    this.#candidate.failed(reason);
  }
}
