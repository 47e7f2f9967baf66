/**
 * How a starting master or a candidate obtains the log that it continues, in three phases:
 *
 *   poll       Request the log state of every secondary. This changes nothing (pre-vote).
 *   prepare    If the responses would allow a takeover, promise the next epoch locally and then
 *              request the same promise from the responders. No older master can append after that.
 *   take over  If the promises are enough too, fetch the newest side table and the missing
 *              entries of the best log, and start writing.
 *
 * A fixed master retries a failed attempt after a backoff; a candidate in an election makes only
 * one. See `completeness.ts` for which responses are enough, and `best-log.ts` for which log is
 * chosen. `held-messages.ts` has the rules for logs that begin at different seqs.
 */

import { backoffMs } from '../../../protocol/outbound/backoff.ts';
import { type Ballot, compareBallots, NO_BALLOT, newerBallot, nextBallot } from '../ballot.ts';
import type { Applier } from '../log/apply.ts';
import type { Replica } from '../log/replica.ts';
import { describeDifferentLogs } from '../log-mismatch.ts';
import type { LogEvent } from '../rejection.ts';
import type { Peer } from '../replication/peer.ts';
import { type PeerConfig, REQUEST_TIMED_OUT } from '../replication/peer-ports.ts';
import { followsLiveMaster } from '../replication/response-validation.ts';
import type { Frame, HeartbeatResponse, Prepare } from '../rpc.ts';
import { compareVersions, type OpaqueSnapshot, type TableVersion } from '../side-table.ts';
import { extractClaim, type StorageClaim, type Voters } from '../voters.ts';
import {
  appliedLogId,
  bestLog,
  ignoredPrepare,
  isForeign,
  newestReportedBallot,
  type OfferedLog,
} from './best-log.ts';
import { isCompleteFor, nonResponders, type PolledMember, type Verdict } from './completeness.ts';
import { listLogsWithHeld, planFetches } from './held-messages.ts';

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
  /** Fetches this peer's side table. Exactly one `tableFetched` follows. */
  fetchTable(secondary: number, fetch: number): void;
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

type Phase = 'waiting' | 'polling' | 'preparing' | 'fetching-table' | 'fetching' | 'over';

const DISK_FULL = 'the disk is full';
const COMPETING_MASTER = 'another master is starting';

export class Recovery {
  readonly #config: RecoveryConfig;
  readonly #replica: Replica;
  readonly #voters: Voters;
  readonly #candidate: Candidate;
  /** Why the last attempt failed, human-readable; null if none has failed. */
  failure: string | null = null;
  /** Whether different logs are a cause of `failure`. */
  hasDifferentLogs = false;
  /** When the next attempt starts, in ms; Infinity while one is in progress. */
  attemptAt = 0;
  #attempts = 0;
  /** The backoff to apply if the current attempt fails, in ms. */
  #retryDelayMs = 0;
  #now = 0;
  /** By secondary: the error of its last poll, unless it was merely down or timed out. */
  readonly #problems = new Map<number, string>();
  #phase: Phase = 'waiting';
  /** By secondary: its response in the current round. */
  readonly #responses = new Map<number, HeartbeatResponse>();
  /** The secondaries that have not responded yet in the current round. */
  readonly #outstanding = new Set<number>();
  /** The secondaries found to be down in the current attempt. */
  readonly #down = new Set<number>();
  /**
   * By secondary: its response to the poll. The prepare is addressed to the incarnation that sent
   * it.
   */
  readonly #polled = new Map<number, HeartbeatResponse>();
  #prepare: Prepare | null = null;
  /** Whether the prepare creates the log, after all members have reported that they have none. */
  #isBootstrap = false;
  /**
   * The newest ballot prepared or seen in any attempt. The node that reported it may have lost it
   * since.
   */
  #newestSeen: Ballot = NO_BALLOT;
  #best: OfferedLog | null = null;
  /** The logs that are still to be fetched; the first is being fetched. */
  #sources: OfferedLog[] = [];
  /** The version of the side table that is adopted. */
  #tableVersion: TableVersion | null = null;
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
    this.#isBootstrap = false;
    this.#down.clear();
    this.#polled.clear();
    this.#startRound('polling', [...this.#candidate.peers.keys()]);
  }

  /**
   * Handles the outcome of a poll or prepare: the response, or the reason why there is none.
   * @param isDown whether no process can be listening at the secondary's address
   */
  pollEnded(
    secondary: number,
    outcome: HeartbeatResponse | string,
    isDown: boolean,
    now: number,
  ): void {
    this.#now = now;
    this.#candidate.peers[secondary]?.pollEnded(outcome, now);
    const isProblem = typeof outcome === 'string' && !isDown && outcome !== REQUEST_TIMED_OUT;
    if (isProblem) this.#problems.set(secondary, outcome);
    else this.#problems.delete(secondary);
    const master = typeof outcome === 'string' ? undefined : outcome.master;
    // A takeover without an election would abandon the log of the master that this member follows.
    if (master !== undefined && !this.#voters.isElection) {
      this.#planRetry(followsLiveMaster(this.#peerId(secondary), master, this.#voters.isFixed));
      return;
    }
    if (!this.#outstanding.delete(secondary)) return;
    // A member that follows a live master has promised nothing.
    if (typeof outcome !== 'string' && master === undefined)
      this.#responses.set(secondary, outcome);
    else if (isDown) this.#down.add(secondary);
    this.#concludeRound();
  }

  /** Applies a fetched frame. Returns whether to continue the fetch. */
  fetched(fetch: number, frame: Frame): boolean {
    if (fetch !== this.#fetch || this.#phase !== 'fetching') return false;
    const { from, messages } = frame;
    const problem = this.#validateSource(frame);
    if (problem !== null) {
      this.#retryLater(problem);
      return false;
    }
    const epochs = this.#candidate.applier.assembleEpochs(frame);
    const { start = 1 } = frame;
    const isFirst = epochs !== null && from === this.#from;
    // If the logs cannot be compared, the source's whole log is needed.
    const shared = isFirst ? (this.#replica.commonPrefixWith(epochs, start) ?? start - 1) : from;
    if (shared < from - 1) {
      // The logs diverge before the start of this fetch, so restart it at the point of divergence.
      this.#startFetch(shared + 1);
      return false;
    }
    const rejection = this.#candidate.applier.applyFrame(this.#toLocalFrame(frame));
    if (rejection !== null) {
      this.#retryLater(`cannot apply the log fetched from a secondary: ${rejection.problem}`);
      return false;
    }
    this.#isCompared = !frame.part?.hasMore;
    // Until the logs are compared, the local one may end before the fetched one begins.
    const isApplied = this.#replica.log.length >= from + messages.ends.length - 1;
    if (!this.#isCompared || isApplied) return true;
    this.#retryLater('the log fetched from the secondary has a gap');
    return false;
  }

  /** Handles the end of a fetch. `reason` is the error, or null if the fetch finished. */
  fetchEnded(fetch: number, reason: string | null, now: number): void {
    this.#now = now;
    if (fetch !== this.#fetch || this.#phase !== 'fetching') return;
    const source = this.#sources.shift() as OfferedLog;
    if (this.#isCompared && this.#replica.log.length >= source.length) this.#fetchNext();
    else this.#retryLater(reason ?? 'the secondary sent fewer entries than it reported');
  }

  /**
   * A fetch must be abandoned if its source has promised a newer ballot, or has restarted since its
   * promise.
   */
  #validateSource(frame: Frame): string | null {
    const { secondary } = this.#sources[0] as OfferedLog & { secondary: number };
    const isSame =
      frame.bootId === undefined || frame.bootId === this.#polled.get(secondary)?.bootId;
    if (!isSame) return `${this.#peerId(secondary)} has restarted`;
    return compareBallots(frame, this.#prepare as Prepare) > 0 ? COMPETING_MASTER : null;
  }

  /**
   * Readdresses a fetched frame to the local applier. A frame without a writer gets this
   * candidate's ballot.
   */
  #toLocalFrame({ bootId: _, ...frame }: Frame): Frame {
    const { epoch, writer } = this.#prepare as Prepare;
    return frame.writer === '' ? { ...frame, epoch, writer } : frame;
  }

  // --- rounds ----------------------------------------------------------------------------------

  #startRound(phase: Phase, secondaries: readonly number[]): void {
    this.#phase = phase;
    this.#responses.clear();
    for (const secondary of secondaries) this.#outstanding.add(secondary);
    const { handover, recoveryTimeoutMs } = this.#config;
    const request = {
      prepare: this.#prepare,
      ...(handover && { handover }),
      ...(this.#isBootstrap && { isBootstrap: true }),
    };
    for (const secondary of secondaries) {
      this.#candidate.peers[secondary]?.sendHeartbeat(request, recoveryTimeoutMs, this.#now);
    }
    if (secondaries.length === 0) this.#concludeRound();
  }

  #concludeRound(): void {
    if (this.#outstanding.size > 0 && !this.#isDecided()) return;
    this.#outstanding.clear();
    if (this.#phase === 'polling') this.#concludePoll();
    else this.#concludePrepare();
  }

  /**
   * Whether an election round can end before all responses are in, so that unresponsive members do
   * not delay it.
   */
  #isDecided(): boolean {
    if (!this.#voters.isElection || !this.#isOfferValid) return false;
    const prepare = this.#phase === 'preparing' ? this.#prepare : null;
    const valid = [...this.#responses].filter(
      ([secondary, response]) =>
        prepare === null || !this.#isStaleResponse(secondary, response, prepare),
    );
    return this.#evaluate(new Map(valid)).verdict.rule !== null;
  }

  /**
   * In a leadership transfer: whether the old master has confirmed its offer in the poll, or is
   * down. An offer can arrive after the master has cancelled the transfer. The other members cannot
   * know that, and would depose it.
   */
  get #isOfferValid(): boolean {
    const { handedOverBy } = this.#config;
    if (handedOverBy === undefined || this.#phase !== 'polling') return true;
    const master = this.#candidate.peers.findIndex(({ id }) => id === handedOverBy);
    return this.#responses.has(master) || this.#down.has(master);
  }

  /**
   * Selects the best log among these responses, and decides whether they are enough to continue it.
   */
  #evaluate(responses: ReadonlyMap<number, HeartbeatResponse>): {
    best: OfferedLog | null;
    verdict: Verdict;
  } {
    const members = this.#members(responses);
    const verdictOn = (logId: string | null) => this.#voters.verdict(members, logId);
    const hasCompleteQuorum = (logId: string) => verdictOn(logId).rule === 'complete-quorum';
    const best = bestLog(this.#replica, responses, hasCompleteQuorum, this.#voters.isFixed);
    return { best, verdict: verdictOn(best?.logId ?? null) };
  }

  /** Sends a prepare only if it can succeed, so that a blocked recovery does not consume epochs. */
  #concludePoll(): void {
    const { best, verdict } = this.#evaluate(this.#responses);
    const logId = best?.logId ?? null;
    this.#isBootstrap = this.#voters.isElection && verdict.rule === 'new-log';
    // In an election, each bootstrap attempt can use a new logId, because only one member creates
    // the log.
    const knownLogId = this.#isBootstrap ? null : this.#proposedLogId();
    if (!this.#isOfferValid)
      this.#retryLater(
        `${this.#config.handedOverBy} does not respond, or has cancelled the leadership transfer`,
      );
    else if (verdict.rule === null) this.#retryWithoutQuorum(verdict.reason);
    else if (this.#newestTableSource() !== null || !this.#yieldForHeld())
      this.#beginPrepare(logId ?? knownLogId ?? this.#config.newLogId);
  }

  /** A verdict counts a member with a different log as missing, although it has responded. */
  #retryWithoutQuorum(reason: string): void {
    const members = this.#members(this.#responses);
    const logs = describeDifferentLogs(members);
    if (logs === null) this.#retryLater(reason);
    else if (members.every(({ isComplete }) => isComplete)) this.#retryLater(logs, true);
    else this.#retryLater(`${reason}; ${logs}`, true);
  }

  /**
   * Ends the campaign if this node has trimmed held messages that another voter has. The local
   * side table must be the newest.
   */
  #yieldForHeld(): boolean {
    if (!this.#voters.isElection) return false;
    const members = this.#members(this.#responses);
    const voter = listLogsWithHeld(this.#replica, this.#responses, this.#replica.trimmedStart)
      .map(({ secondary }) => members[1 + (secondary as number)] as PolledMember)
      .find(({ isComplete }) => isComplete);
    if (voter === undefined) return false;
    this.#retryLater(`this node has trimmed messages that a consumer holds; ${voter.id} has them`);
    return true;
  }

  /**
   * Promises the next epoch locally, durably if there is a disk, and then sends the prepare to the
   * responders.
   */
  #beginPrepare(logId: string): void {
    // Each attempt uses a new ballot, so that late responses to an earlier attempt are not mistaken
    // for promises.
    let seen = newerBallot(this.#replica.ballot, this.#newestSeen);
    // In a forced takeover, the member list may have a newer ballot than any responder has
    // promised.
    seen = newerBallot(seen, this.#voters.senderInfo.list ?? NO_BALLOT);
    for (const [secondary, response] of this.#responses) {
      this.#polled.set(secondary, response);
      const other = appliedLogId(response);
      if (other === null || other === logId)
        seen = newerBallot(seen, newestReportedBallot(response));
    }
    const prepare = { logId, ...nextBallot(seen, this.#config.writer) };
    this.#prepare = prepare;
    this.#newestSeen = prepare;
    if (this.#promiseLocally(prepare)) this.#startRound('preparing', [...this.#responses.keys()]);
    else this.#retryLater(DISK_FULL);
  }

  /**
   * A candidate must promise its own ballot durably before it sends a prepare. Returns false if the
   * disk is full.
   */
  #promiseLocally(prepare: Prepare): boolean {
    const replica = this.#replica;
    const mustBegin = !replica.hasLog && replica.logId !== prepare.logId;
    if (mustBegin && !replica.begin(prepare.logId)) return false;
    this.#candidate.applier.lead(prepare);
    return compareBallots(replica.durableBallot, prepare) === 0;
  }

  /** Adopts the best log, if the promises are enough. */
  #concludePrepare(): void {
    const prepare = this.#prepare as Prepare;
    const isSuperseded = this.#dropStaleResponses(prepare);
    const { best, verdict } = this.#evaluate(this.#responses);
    const isOtherLog = best !== null && best.logId !== prepare.logId;
    if (isSuperseded || isOtherLog) this.#retryLater(COMPETING_MASTER);
    else if (verdict.rule === null) this.#retryLater(verdict.reason);
    else {
      this.#adopted = this.#adoptedFrom(best, verdict.rule, this.#members(this.#responses));
      this.#adopt(best);
    }
  }

  /**
   * Drops the responses that are not binding promises. Returns whether a node has promised a newer
   * ballot than this prepare.
   */
  #dropStaleResponses(prepare: Prepare): boolean {
    let isSuperseded = false;
    for (const [secondary, response] of this.#responses) {
      if (this.#isStaleResponse(secondary, response, prepare)) this.#responses.delete(secondary);
      else if (
        !isForeign(response, prepare) &&
        compareBallots(newestReportedBallot(response), prepare) > 0
      ) {
        this.#newestSeen = newerBallot(this.#newestSeen, newestReportedBallot(response));
        isSuperseded = true;
      }
    }
    return isSuperseded;
  }

  /**
   * Whether the responder may still accept older masters, or is not the incarnation that was
   * polled.
   */
  #isStaleResponse(secondary: number, response: HeartbeatResponse, prepare: Prepare): boolean {
    return (
      response.bootId !== this.#polled.get(secondary)?.bootId || ignoredPrepare(response, prepare)
    );
  }

  #adopt(best: OfferedLog | null): void {
    const { logId } = this.#prepare as Prepare;
    if (this.#replica.logId !== logId && !this.#joinLog(logId)) return;
    this.#best = best;
    const source = this.#newestTableSource();
    if (source === null) {
      this.#adoptLog();
      return;
    }
    this.#phase = 'fetching-table';
    this.#fetch += 1;
    this.#candidate.effects.fetchTable(source, this.#fetch);
  }

  /**
   * The responder with the newest side table of this log; null if none is newer than the local
   * one.
   */
  #newestTableSource(): number | null {
    let newest: TableVersion | null = this.#replica.table.head;
    let source: number | null = null;
    for (const [secondary, { logId, consumers }] of this.#responses) {
      if (consumers === undefined || logId !== this.#replica.logId) continue;
      if (newest === null || compareVersions(consumers, newest) > 0) {
        newest = consumers;
        source = secondary;
      }
    }
    this.#tableVersion = newest;
    return source;
  }

  /**
   * Handles the end of a fetch of the side table: the table, or the reason why there is none.
   */
  tableFetched(fetch: number, outcome: OpaqueSnapshot | string, now: number): void {
    if (fetch !== this.#fetch) return;
    this.#now = now;
    if (typeof outcome === 'string') this.#retryLater(`cannot fetch the consumers: ${outcome}`);
    // Its source has restarted, or follows another master.
    else if (
      outcome.logId !== this.#replica.logId ||
      compareVersions(outcome, this.#tableVersion as TableVersion) !== 0
    )
      this.#retryLater('the consumers have changed since the prepare');
    else if (this.#replica.table.replace(outcome)) this.#adoptLog();
    else this.#retryLater(DISK_FULL);
  }

  #adoptLog(): void {
    if (this.#yieldForHeld()) return;
    this.#sources = planFetches(this.#replica, this.#responses, this.#best);
    this.#fetchNext();
  }

  #fetchNext(): void {
    const [source] = this.#sources;
    if (source === undefined) {
      this.#takeOver();
      return;
    }
    this.#phase = 'fetching';
    this.#isCompared = false;
    this.#startFetch(Math.min(this.#replica.log.length, source.length) + 1);
  }

  #adoptedFrom(best: OfferedLog | null, rule: string, members: readonly PolledMember[]) {
    const from = best?.secondary == null ? this.#config.nodeId : this.#peerId(best.secondary);
    const responded = members.filter(({ state }) => state === 'responded');
    const logId = best?.logId ?? null;
    return {
      adoptedFrom: best === null || best.length === 0 ? null : from,
      rule,
      answered: responded.slice(1).map(({ id }) => id),
      incomplete: responded.filter((member) => !isCompleteFor(member, logId)).map(({ id }) => id),
      unanswered: nonResponders(members),
    };
  }

  #startFetch(from: number): void {
    const { secondary } = this.#sources[0] as OfferedLog & { secondary: number };
    this.#fetch += 1;
    this.#from = from;
    this.#candidate.effects.fetchLog(secondary, this.#fetch, from);
  }

  /** The state of every member: this node first, then the secondaries in order. */
  #members(responses: ReadonlyMap<number, HeartbeatResponse>): PolledMember[] {
    const responded = (id: string, logId: string | null, claim: StorageClaim): PolledMember => {
      const isComplete = this.#voters.isComplete(id, claim);
      return { id, state: 'responded', logId, isComplete, disk: claim.disk };
    };
    const { logId, hasLog } = this.#replica;
    const self = responded(this.#config.nodeId, hasLog ? logId : null, this.#voters.ownClaim);
    const others = this.#candidate.peers.map(({ id }, index): PolledMember => {
      const response = responses.get(index);
      if (response !== undefined)
        return responded(id, appliedLogId(response), extractClaim(id, response));
      // A node that had a log in the poll and then goes down counts as unresponsive, so that no new
      // log replaces its log.
      const polled = this.#polled.get(index);
      const isDown =
        this.#down.has(index) && (polled === undefined || appliedLogId(polled) === null);
      return { id, state: isDown ? 'down' : 'unresponsive', logId: null, isComplete: false };
    });
    return [self, ...others];
  }

  /**
   * A logId that was proposed earlier but never used, if any node knows one. Racing masters must
   * choose the same logId.
   */
  #proposedLogId(): string | null {
    const logIds = [
      this.#replica.logId,
      ...[...this.#responses.values()].map(({ logId }) => logId),
    ];
    return logIds.filter((id) => id !== null).sort()[0] ?? null;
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
      (!this.#isBootstrap || this.#replica.becomeComplete()) &&
      this.#voters.takeOver(prepare, this.#members(this.#responses), this.#isBootstrap);
    if (!isDone) {
      this.#retryLater(DISK_FULL);
      return;
    }
    // Adopt the largest log start of any node with this log, because the old master may have sent
    // its last trim to only one node. If a consumer needs those messages, retention decides later.
    const starts = [...this.#polled.values(), ...this.#responses.values()].map(
      ({ logId, start = 1 }) => (logId === prepare.logId ? start : 1),
    );
    this.#replica.trim(Math.min(Math.max(1, ...starts), this.#replica.table.neededFrom));
    this.#candidate.applier.refresh();
    this.#phase = 'over';
    const { peers, effects } = this.#candidate;
    this.#candidate.tookOver(prepare, this.#now);
    const fields = { ...prepare, length: this.#replica.log.length, ...this.#adopted };
    // A forced takeover may have lost acknowledged messages.
    const level = this.#voters.isFixed || this.#voters.isElection ? 'info' : 'error';
    effects.logEvent({ level, event: 'recovered', fields });
    for (const [index, peer] of peers.entries())
      peer.begin(prepare, this.#responses.get(index), this.#now);
  }

  #peerId(secondary: number): string {
    return this.#candidate.peers[secondary]?.id as string;
  }

  #retryLater(cause: string, hasDifferentLogs = false): void {
    this.#phase = 'waiting';
    this.#fetch += 1;
    this.#planRetry(cause, hasDifferentLogs);
  }

  #planRetry(cause: string, hasDifferentLogs = false): void {
    const problems = [...this.#problems].map(([index, text]) => `${this.#peerId(index)}: ${text}`);
    const reason = problems.length === 0 ? cause : `${cause} (${problems.join('; ')})`;
    this.attemptAt = this.#now + this.#retryDelayMs;
    const level = reason === this.failure ? 'debug' : 'warn';
    this.failure = reason;
    this.hasDifferentLogs = hasDifferentLogs;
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
