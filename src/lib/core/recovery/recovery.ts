/**
 * How a starting master finds the log it goes on with, in three steps:
 *
 *   poll       ask every secondary what it holds; this changes nothing
 *   prepare    if the answers are enough to take over: promise the next epoch itself, then ask those who answered
 *              to promise it as well. After prepare, no older master can append
 *   take over  if the answers are enough again: fetch what is missing of the best log, and write on
 *
 * An attempt that fails is made again after a backoff; in an election there is only one.
 * Whose answers are enough is in `completeness.ts`, which log is the best in `best-log.ts`.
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
  /** The name of a log that is begun where nobody has one. */
  readonly newLogId: string;
  /** The name of this incarnation of the master. */
  readonly writer: string;
  /** How long a secondary may take to say what it holds, in ms. */
  readonly recoveryTimeoutMs: number;
  /** In an election: the ballot of the master that has handed over to this node, */
  readonly handover?: Ballot;
  /** and its name. It may have taken the offer back, so it is asked. */
  readonly handedOverBy?: string;
}

/** What a recovery asks of its environment besides what its peers ask. */
export interface RecoveryEffects {
  /** Fetch the log of this peer from the entry `from` on; frames and one outcome come back with the number `fetch`. */
  fetchLog(secondary: number, fetch: number, from: number): void;
  logEvent(event: LogEvent): void;
}

/** The master that recovers. */
export interface Candidate {
  readonly replica: Replica;
  readonly applier: Applier;
  readonly voters: Voters;
  /** The other members, each at the index of its number. */
  readonly peers: readonly Pick<Peer, 'id' | 'ask' | 'pollAnswered' | 'begin'>[];
  readonly effects: RecoveryEffects;
  /** The log is here and may be written. */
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
  /** Why the last attempt failed, for people; null if there was none. */
  failure: string | null = null;
  /** When the next attempt begins, in ms; Infinity while one is under way. */
  attemptAt = 0;
  #attempts = 0;
  /** How long to wait if the attempt under way fails, in ms. */
  #retryDelayMs = 0;
  #now = 0;
  /** By secondary: what went wrong when it was polled last, if that is more than silence. */
  readonly #problems = new Map<number, string>();
  #stage: Stage = 'waiting';
  /** By secondary: its answer in this round. */
  readonly #answers = new Map<number, Heartbeat>();
  /** Who has not answered yet in this round. */
  readonly #asked = new Set<number>();
  /** Who was found to be down in this attempt. */
  readonly #down = new Set<number>();
  /** By secondary: its answer to the poll. Only the incarnation that gave it is asked for a promise. */
  readonly #polled = new Map<number, Heartbeat>();
  #prepare: Prepare | null = null;
  /** Whether the prepare begins a log where all members have told that they have none. */
  #isBirth = false;
  /** The newest ballot that was prepared or met. A node that heard it may have forgotten it; this one has not. */
  #met: Ballot = NO_BALLOT;
  #best: OfferedLog | null = null;
  /** Which log was adopted, by which rule, and who answered; for the log line. */
  #adopted: LogEvent['fields'] = {};
  /** Whether our log was compared with the one that is being fetched. */
  #isCompared = false;
  #fetch = 0;
  /** The first seq of the running fetch. */
  #from = 1;

  constructor(config: RecoveryConfig, candidate: Candidate) {
    this.#config = config;
    this.#replica = candidate.replica;
    this.#voters = candidate.voters;
    this.#candidate = candidate;
  }

  /** Begins an attempt when it is time. `random()` gives a number in [0, 1) for the backoff. */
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
   * A secondary has said what it holds, or has not (a few words why).
   * @param isDown no process is there that could answer
   */
  pollAnswered(secondary: number, outcome: Heartbeat | string, isDown: boolean, now: number): void {
    this.#now = now;
    this.#candidate.peers[secondary]?.pollAnswered(outcome, now);
    const isProblem = typeof outcome === 'string' && !isDown && outcome !== NO_ANSWER_IN_TIME;
    if (isProblem) this.#problems.set(secondary, outcome);
    else this.#problems.delete(secondary);
    const master = typeof outcome === 'string' ? undefined : outcome.master;
    // Without an election, the log that this member follows would be left behind.
    if (master !== undefined && !this.#voters.isElection) {
      this.#planRetry(`${this.#nameOf(secondary)} hears a master: ${master.id}`);
      return;
    }
    if (!this.#asked.delete(secondary)) return;
    // A member that hears a master has promised nothing.
    if (typeof outcome !== 'string' && master === undefined) this.#answers.set(secondary, outcome);
    else if (isDown) this.#down.add(secondary);
    this.#concludeRound();
  }

  /** A part of the log that is being fetched. Returns whether to go on. */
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
    // Where nothing can be compared, the source's whole log is needed.
    const shared = isFirst ? (this.#replica.sharedWith(epochs, start) ?? start - 1) : from;
    if (shared < from - 1) {
      // The two logs part before the place where the fetch began: begin it there.
      this.#startFetch(shared + 1);
      return false;
    }
    const refusal = this.#candidate.applier.take(this.#asOurs(frame));
    if (refusal !== null) {
      this.#retryLater(`the log of a secondary cannot be taken in: ${refusal.problem}`);
      return false;
    }
    this.#isCompared = !frame.part?.hasMore;
    // Until the logs are compared, ours may end before the other begins.
    const isThere = this.#replica.log.length >= from + messages.ends.length - 1;
    if (!this.#isCompared || isThere) return true;
    this.#retryLater('the secondary has left out a part of its log');
    return false;
  }

  /** The fetch is over; `reason` says why it broke, null if it was complete. */
  fetchOver(fetch: number, reason: string | null, now: number): void {
    this.#now = now;
    if (fetch !== this.#fetch || this.#stage !== 'fetching') return;
    const best = this.#best as OfferedLog;
    if (this.#isCompared && this.#replica.log.length >= best.length) this.#takeOver();
    else this.#retryLater(reason ?? 'the secondary has sent less than it holds');
  }

  /** A fetch ends when its source promises a newer ballot, or is another incarnation than the one that promised. */
  #problemOfSource(frame: Frame): string | null {
    const { secondary } = this.#best as OfferedLog & { secondary: number };
    const isSame =
      frame.bootId === undefined || frame.bootId === this.#polled.get(secondary)?.bootId;
    if (!isSame) return `${this.#nameOf(secondary)} has restarted`;
    return compareBallots(frame, this.#prepare as Prepare) > 0 ? ANOTHER_STARTS : null;
  }

  /** The fetched frame for our own applier. A frame without a writer gets our ballot: its source may know no promises. */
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
      ...(this.#isBirth && { isBirth: true }),
    };
    for (const secondary of secondaries) {
      this.#candidate.peers[secondary]?.ask(question, recoveryTimeoutMs, this.#now);
    }
    if (secondaries.length === 0) this.#concludeRound();
  }

  #concludeRound(): void {
    if (this.#asked.size > 0 && !this.#isDecided()) return;
    this.#asked.clear();
    if (this.#stage === 'polling') this.#concludePoll();
    else this.#concludePrepare();
  }

  /** Whether the answers of an election are enough without those that are missing: who is silent delays nobody. */
  #isDecided(): boolean {
    if (!this.#voters.isElection || !this.#isOffered) return false;
    const prepare = this.#stage === 'preparing' ? this.#prepare : null;
    const valid = [...this.#answers].filter(
      ([secondary, answer]) => prepare === null || !this.#isOld(secondary, answer, prepare),
    );
    return this.#judge(new Map(valid)).verdict.rule !== null;
  }

  /**
   * Whether the master that hands over to this node listens to it still, or is gone. An offer may come late, when that
   * master goes on; the others cannot know that, and would depose it.
   */
  get #isOffered(): boolean {
    const { handedOverBy } = this.#config;
    if (handedOverBy === undefined || this.#stage !== 'polling') return true;
    const master = this.#candidate.peers.findIndex(({ id }) => id === handedOverBy);
    return this.#answers.has(master) || this.#down.has(master);
  }

  /** The best log of these answers, and whether they are enough to go on with it. */
  #judge(answers: ReadonlyMap<number, Heartbeat>): { best: OfferedLog | null; verdict: Verdict } {
    const members = this.#members(answers);
    const verdictOn = (logId: string | null) => this.#voters.verdict(members, logId);
    const isVouchedFor = (logId: string) => verdictOn(logId).rule === 'complete-quorum';
    const best = bestLog(this.#replica, answers, isVouchedFor);
    return { best, verdict: verdictOn(best?.logId ?? null) };
  }

  /** Prepares only if that can be enough, so that no epochs are used up while it waits. */
  #concludePoll(): void {
    const { best, verdict } = this.#judge(this.#answers);
    const logId = best?.logId ?? null;
    this.#isBirth = this.#voters.isElection && verdict.rule === 'new-log';
    // In an election each attempt to begin a log has a name of its own, for only one member begins it.
    const name = this.#isBirth ? null : this.#nameHeard();
    if (!this.#isOffered)
      this.#retryLater(`${this.#config.handedOverBy} does not answer, or hands over no more`);
    else if (verdict.rule === null) this.#retryLater(verdict.reason);
    else this.#beginPrepare(logId ?? name ?? this.#config.newLogId);
  }

  /** Promises the next epoch of this log, durably where there is a disk, and asks the others to. */
  #beginPrepare(logId: string): void {
    // Every attempt has a ballot of its own, so that answers to an earlier one are not taken for answers to this one.
    let seen = newerBallot(this.#replica.ballot, this.#met);
    // Where a loss is accepted, the list may be newer than all that those who answer have promised.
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

  /** "A new epoch, promised by itself first, durably where there is a disk." False if there is no room. */
  #promiseOwn(prepare: Prepare): boolean {
    const replica = this.#replica;
    const isElsewhere = !replica.hasLog && replica.logId !== prepare.logId;
    if (isElsewhere && !replica.begin(prepare.logId)) return false;
    this.#candidate.applier.lead(prepare);
    return compareBallots(replica.durableBallot, prepare) === 0;
  }

  /** Takes the best log of all answers, if they are enough. */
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

  /** Forgets answers that may not stay true. Returns whether somebody has promised a newer ballot than ours. */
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

  /** Whether it may still listen to older masters, or is another incarnation than the one that we asked. */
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
    const answered = members.filter(({ state }) => state === 'answered');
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

  /** This node first, then the secondaries in their order. */
  #members(answers: ReadonlyMap<number, Heartbeat>): PolledMember[] {
    const answered = (id: string, logId: string | null, claim: Claim): PolledMember => {
      const isComplete = this.#voters.isComplete(id, claim);
      return { id, state: 'answered', logId, isComplete, disk: claim.disk };
    };
    const { logId, hasLog } = this.#replica;
    const own = answered(this.#config.nodeId, hasLog ? logId : null, this.#voters.own);
    const others = this.#candidate.peers.map(({ id }, index): PolledMember => {
      const answer = answers.get(index);
      if (answer !== undefined) return answered(id, logOf(answer), claimOf(id, answer));
      // A node that had a log when it was polled counts as silent when it goes down: no other log takes its place.
      const polled = this.#polled.get(index);
      const isDown = this.#down.has(index) && (polled === undefined || logOf(polled) === null);
      return { id, state: isDown ? 'down' : 'silent', logId: null, isComplete: false };
    });
    return [own, ...others];
  }

  /** The name of a log that never began, if somebody has heard of one; all masters that start must take the same name. */
  #nameHeard(): string | null {
    const names = [this.#replica.logId, ...[...this.#answers.values()].map(({ logId }) => logId)];
    return names.filter((name) => name !== null).sort()[0] ?? null;
  }

  #joinLog(logId: string): boolean {
    const { logId: other, log } = this.#replica;
    const fields = { logId: other, length: log.length, adopted: logId };
    this.#candidate.effects.logEvent({ level: 'warn', event: 'own-log-set-aside', fields });
    if (this.#replica.begin(logId)) return true;
    this.#retryLater(DISK_FULL);
    return false;
  }

  /** The mark comes first, then what makes this node one that counts. */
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
    // Whoever takes over takes the largest start of all answers; the old master may have told only one of them.
    const starts = [...this.#polled.values(), ...this.#answers.values()].map(
      ({ start = 1 }) => start,
    );
    this.#replica.trim(Math.max(1, ...starts));
    this.#candidate.applier.settle();
    this.#stage = 'over';
    const { peers, effects } = this.#candidate;
    this.#candidate.tookOver(prepare, this.#now);
    const fields = { ...prepare, length: this.#replica.log.length, ...this.#adopted };
    // A member that took over without an election may have lost what was acknowledged.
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
