/**
 * The master: it gives every message its position, sends it to the secondaries, counts who holds it, judges
 * their health, and ends the waits of clients. A state machine of (event, now) -> effects: no I/O, no clock and no
 * randomness of its own, so that the same code runs in the process and under a virtual clock.
 *
 *   events    append, await, cancel, flush, acked, advanced, streamFailed, heartbeatAnswered/Missed,
 *             fetched, fetchOver, synced, tick, stop
 *   effects   MasterEffects: open a stream, send on it, close or abort it, ask for a heartbeat, fetch a
 *             log, log an event
 *
 * It begins as a candidate (see `recovery/recovery.ts`), and stops writing for good when it meets a newer master.
 */

import { type Accepted, type AppendRequest, Appends } from './appends.ts';
import { LongWait } from './concerns/long-wait.ts';
import { type ConfirmEnd, ReadIndex, type ReadWait } from './concerns/read-index.ts';
import {
  nodesRequired,
  type WaitEnd,
  type Waiter,
  type WriteConcern,
  WriteConcernTracker,
} from './concerns/write-concern.ts';
import { ListedVoters } from './election/listed-voters.ts';
import { type ChangeRequest, MemberChanges } from './election/member-changes.ts';
import { QuorumCheck } from './election/quorum-check.ts';
import { Applier } from './log/apply.ts';
import { Replica } from './log/replica.ts';
import type {
  CLUSTER_STATUSES,
  ElectedMember,
  MasterConfig,
  MasterEffects,
} from './master-ports.ts';
import type { Member } from './member-list.ts';
import type { Ack, Frame, Heartbeat, Prepare } from './protocol.ts';
import { majorityOf } from './quorum.ts';
import { Recovery } from './recovery/recovery.ts';
import type { Refusal } from './refusal.ts';
import { Cluster, type Holders, type Quorum, type StreamFailure } from './replication/cluster.ts';
import type { Peer } from './replication/peer.ts';
import type { SecondaryHealth } from './replication/secondary-health.ts';
import { tellsOfNewer } from './replication/statements.ts';
import { KEEP_ALL, Retention } from './retention.ts';
import { Role } from './role.ts';
import { FixedVoters } from './voters.ts';

/** A reader that was away for so long is forgotten, in ms. */
const READER_GONE_MS = 24 * 60 * 60 * 1000;
/** How long a master that stops goes on for healthy secondaries that lack something, in ms. */
export const FLUSH_ON_STOP_MS_MAX = 1000;
const FIXED_MEMBERS: Refusal = { kind: 'refused', problem: 'fixed-members' };

export class Master extends Role {
  readonly #config: MasterConfig;
  readonly #effects: MasterEffects;
  readonly #cluster: Cluster;
  readonly #tracker: WriteConcernTracker;
  readonly #appends: Appends;
  readonly #longWait = new LongWait();
  readonly #reads = new ReadIndex();
  /** Who wants to know only whether this is the master still. */
  readonly #doubts = new ReadIndex();
  readonly #retention: Retention;
  readonly #recovery: Recovery;
  /** Both null for a fixed master. */
  readonly #member: ElectedMember | null;
  readonly #changes: MemberChanges | null;
  #leadership: Prepare | null = null;
  #fencedBy: number | null = null;
  /** Whether a majority still answers; null where no master is elected, or before it took over. */
  #quorumCheck: QuorumCheck | null = null;
  /** Until when it goes on for clients, and for secondaries; null while it does not stop. */
  #stop: { readonly waitsEndAt: number; readonly flushEndsAt: number } | null = null;
  #isFlushOver = false;

  /**
   * @param applier how frames enter this replica
   * @param member null for a fixed master: a candidate until it is the master, and then the master for good
   */
  constructor(
    config: MasterConfig,
    effects: MasterEffects,
    replica = new Replica(),
    applier = new Applier(replica, config.writer, (event) => effects.logEvent(event)),
    member: ElectedMember | null = null,
  ) {
    super(replica);
    const voters =
      member === null
        ? new FixedVoters(replica, config.quorumAppend)
        : new ListedVoters(member.membership, member.acceptsLoss);
    this.#member = member;
    this.#config = config;
    this.#effects = effects;
    this.#tracker = new WriteConcernTracker(config.secondaries.length + 1);
    // A master that stops lets no entry linger: it waits for all that some secondary lacks.
    const lastAwaited = () =>
      this.#stop === null ? this.#tracker.lastAwaited : Number.POSITIVE_INFINITY;
    this.#cluster = new Cluster(config, replica, voters, lastAwaited, effects);
    this.#changes = member && new MemberChanges(member.membership, this.#cluster);
    this.#retention = new Retention(config.retention ?? KEEP_ALL, replica);
    this.#appends = new Appends(config, this.replica, this.#tracker);
    this.#recovery = new Recovery(config, {
      replica,
      applier,
      voters,
      effects,
      peers: this.#cluster.members,
      tookOver: (leadership, now) => this.#takeOver(leadership, now),
      failed: (reason) => {
        if (member !== null) this.stepDown(reason);
      },
    });
    this.#recount();
  }

  get length(): number {
    return this.log.length;
  }

  /** How many nodes the cluster has, the master included. */
  get nodes(): number {
    return this.#cluster.nodes;
  }

  /** What it writes, and as who; null until it has recovered. */
  get leadership(): Prepare | null {
    return this.#leadership;
  }

  /** The higher epoch it has met, or its own if it has stepped down: it must not write any more. Null until then. */
  get fencedBy(): number | null {
    return this.#fencedBy;
  }

  /** Why it has not recovered yet, for people; null once it has. */
  get recoveryReason(): string | null {
    if (this.leadership !== null) return null;
    return this.#recovery.failure ?? 'the secondaries are being asked what they hold';
  }

  /** How many clients wait for acks. */
  get waiting(): number {
    return this.#tracker.waiting;
  }

  /** Whether no more may wait. */
  get isCrowded(): boolean {
    return this.#appends.isCrowded;
  }

  /** How long the client that has waited longest has done so, in ms; 0 if nobody waits. */
  oldestWaitMs(now: number): number {
    return Math.max(0, now - this.#tracker.oldestSince);
  }

  quorum(): Quorum {
    return this.#cluster.quorum();
  }

  status(): (typeof CLUSTER_STATUSES)[number] {
    if (this.fencedBy !== null) return 'read-only';
    if (this.leadership === null) return 'recovering';
    if (this.#lacksQuorum()) return 'read-only';
    return this.#cluster.members.every((peer) => peer.status === 'Healthy') ? 'ok' : 'degraded';
  }

  secondaries(now: number): SecondaryHealth[] {
    return this.#cluster.members.map((peer) => peer.health(now));
  }

  /** The nodes that have the log and count for nothing. */
  readers(now: number): SecondaryHealth[] {
    return this.#cluster.readers.map((peer) => peer.health(now));
  }

  /** Where the secondary of this number is reached; undefined for a reader that has left. */
  addressOf(secondary: number): Member | undefined {
    return this.#cluster.peerAt(secondary);
  }

  /** A node at this address wants the log, and has answered there. `tick` must follow. */
  join(address: Member, now: number, isTold = true): Refusal | null {
    return this.#unready() ?? this.#cluster.join(address, this.leadership as Prepare, now, isTold);
  }

  /** An operator wants a node to be a member, or to be none; see `MemberChanges`. `tick` must follow. */
  changeMembers(request: ChangeRequest, now: number): Refusal | null {
    const refusal = this.#unready() ?? (this.#changes ? this.#changes.ask(request) : FIXED_MEMBERS);
    if (refusal !== null) return refusal;
    this.#cluster.wantAnswers(now);
    this.#learned(now);
    return null;
  }

  /**
   * Whether too many disks of members are lost: new ones answer in their places, so that this node stays the master, but
   * nothing is committed, and no seat can be given to them.
   */
  get isStuck(): boolean {
    return this.leadership !== null && this.#changes?.canElect === false;
  }

  /** Whether so many members cannot call this master that those who can are no majority. */
  get isOutOfReach(): boolean {
    return (
      this.leadership !== null && this.nodes - this.#uncalledBy.length < majorityOf(this.nodes)
    );
  }

  /** Which members cannot call this master, and why, for people; null if all can, as far as they say. */
  get uncalledReason(): string | null {
    const reasons = this.#uncalledBy.map(
      ({ id, progress }) =>
        `${id} cannot call ${this.#config.nodeId} at ${progress.calling.cannotCall}`,
    );
    return reasons.join('; ') || null;
  }

  get #uncalledBy(): readonly Peer[] {
    const { members } = this.#cluster;
    return members.filter(
      ({ isAvailable, progress }) => isAvailable && progress.calling.cannotCall,
    );
  }

  /** The operator waits no more; see `MemberChanges.giveUp`. */
  giveUpChange(request: ChangeRequest): Refusal | null {
    return this.#changes ? this.#changes.giveUp(request) : FIXED_MEMBERS;
  }

  /** Which nodes hold the entry at `seq` now. */
  holders(seq: number): Holders {
    return this.#cluster.holders(seq);
  }

  // --- clients ---------------------------------------------------------------------------------

  /**
   * Appends, or refuses and changes nothing. Checks, positions and the wait are one synchronous
   * step, so no two appends can interleave. `onEnd` is called later only if `wait` is a waiter.
   *
   * @param time on the clock of this machine, in ms since 1970; without it the entries have none
   */
  append(
    wished: AppendRequest,
    now: number,
    onEnd: (end: WaitEnd) => void,
    time = 0,
  ): Accepted | Refusal {
    const isRepeat = this.#isRepeat(wished);
    const request = isRepeat || wished.expectedLength != null ? this.#proven(wished) : wished;
    const w = nodesRequired(request.w, this.nodes);
    const answer =
      this.#unready(isRepeat ? 1 : w) ??
      this.#appends.repeat(request, w, now, onEnd) ??
      this.writeRefusal() ??
      this.#appends.write(request, w, this.leadership as Prepare, now, time);
    if (answer !== null) return answer;
    this.#recount();
    const count = request.messages.ends.length;
    const seq = this.length - count + 1;
    const place = { seq, count, w, concern: request.w, isDuplicate: false };
    return this.#appends.accept(place, request.deadline, now, onEnd);
  }

  /** Whether it may ask for more nodes than there are, since members may have left after it was appended. */
  #isRepeat({ key }: AppendRequest): boolean {
    return this.#member !== null && key !== null && this.keys.find(key) !== undefined;
  }

  /**
   * What rests on the log as it is, its length or an earlier append, may be wrong where a newer master is at work. It is right
   * if a majority takes the entry, so an elected master waits for that at least.
   */
  #proven(request: AppendRequest): AppendRequest {
    const isEnough = nodesRequired(request.w, this.nodes) >= majorityOf(this.nodes);
    return this.#member === null || isEnough ? request : { ...request, w: 'majority' };
  }

  /** Waits until the entry at `seq` (1..length) is on as many nodes as `w` asks for. */
  await(
    seq: number,
    w: WriteConcern,
    deadline: number,
    now: number,
    onEnd: (end: WaitEnd) => void,
  ): Accepted | Refusal {
    const required = nodesRequired(w, this.nodes);
    const place = { seq, count: 1, w: required, concern: w, isDuplicate: false };
    return this.#unready(required) ?? this.#appends.accept(place, deadline, now, onEnd);
  }

  /** A client went away: it stops waiting, its message stays. */
  cancel(waiter: Waiter): void {
    this.#tracker.remove(waiter);
  }

  /**
   * A linearizable read has arrived. Calls `onEnd` once, perhaps at once, when all that was acknowledged before is
   * committed and no newer master was at work, or when that cannot be waited for any longer. Asks the secondaries, so
   * `tick` must follow.
   */
  confirmRead(deadline: number, now: number, onEnd: (end: ConfirmEnd) => void): ReadWait | Refusal {
    return this.#confirm(this.#reads, { length: this.length, deadline, onEnd }, now);
  }

  /** The same for who wants to know only that no newer master was at work. */
  confirmMaster(
    deadline: number,
    now: number,
    onEnd: (end: ConfirmEnd) => void,
  ): ReadWait | Refusal {
    return this.#confirm(this.#doubts, { length: 0, deadline, onEnd }, now);
  }

  #confirm(waits: ReadIndex, wish: Omit<ReadWait, 'question'>, now: number): ReadWait | Refusal {
    const refusal = this.#unready();
    if (refusal !== null) return refusal;
    const { waitingMax: limit } = this.#config;
    if (waits.waiting >= limit) return { kind: 'refused', problem: 'overloaded', limit };
    const wait = { ...wish, question: this.#cluster.questions.last };
    waits.add(wait);
    this.#cluster.wantAnswers(now);
    this.#recount();
    return wait;
  }

  /** The reader went away. */
  cancelRead(wait: ReadWait): void {
    this.#reads.cancel(wait);
  }

  /** A client wants the messages before `seq` to go; see `Retention.ask`. `tick` must follow. */
  askTrim(seq: number, deadline: number, now: number, onEnd: () => void): number | Refusal {
    return this.#unready() ?? this.#retention.ask(seq, deadline, now, onEnd);
  }

  /** Why no append is accepted now, whatever it contains; null if appends are accepted. */
  writeRefusal(): Refusal | null {
    if (this.#stop !== null) return { kind: 'refused', problem: 'shutting-down' };
    return this.#unready() ?? (this.#lacksQuorum() ? this.#cluster.refusalWithoutQuorum() : null);
  }

  // --- replication -----------------------------------------------------------------------------

  /** Sends what is new to every secondary that can take it. Call it soon after appends and acks. */
  flush(now: number): void {
    for (const peer of this.#cluster.peers) peer.pump(now);
  }

  /** An ack arrived on a stream. `random` in [0, 1) is for the backoff if the ack is not valid. */
  acked(secondary: number, stream: number, ack: Ack, now: number, random: number): void {
    const peer = this.#cluster.peerOn(secondary, stream);
    const leadership = this.leadership as Prepare;
    if (peer !== null && ack.logId === leadership.logId && ack.epoch > leadership.epoch) {
      this.#fence(ack.epoch);
      return;
    }
    if (peer !== null) this.#cluster.acked(peer, ack, now, random);
    this.#learned(now);
  }

  /** A stream has taken bytes that waited for it: what is in flight gets further. */
  advanced(secondary: number, stream: number, now: number): void {
    this.#cluster.peerOn(secondary, stream)?.advanced(now);
  }

  /** A stream ended. Whatever the reason, it counts as no answer. */
  streamFailed(
    secondary: number,
    stream: number,
    { reason, staleBy, isRestarted, isServerError }: StreamFailure,
    now: number,
    random: number,
  ): void {
    const peer = this.#cluster.peerOn(secondary, stream);
    if (peer === null) return;
    // A secondary refuses us as stale only for an epoch that is not below ours; else the answer is nonsense.
    if (staleBy === 0 || (staleBy !== null && staleBy >= this.epoch)) this.#fence(staleBy);
    else if (isServerError) peer.failWithServerError(reason, now, random);
    else peer.fail(reason, now, random, isRestarted);
  }

  /** A heartbeat was answered with something well-formed. Returns false if another node seems to have done so. */
  heartbeatAnswered(secondary: number, answer: Heartbeat, now: number): boolean {
    if (answer.list !== undefined) this.#member?.met(answer.list);
    const isOutbid = this.leadership !== null && tellsOfNewer(answer, this.leadership);
    if (isOutbid && this.fencedBy === null) this.#fence(answer.epoch);
    const peer = this.#cluster.peerAt(secondary);
    if (this.fencedBy !== null || peer === undefined) return true;
    const problem = this.#cluster.problemOfAnswer(peer, answer);
    if (answer.logId === this.logId) this.#retention.learn(answer.start ?? 1);
    this.#heard(peer, problem ?? answer, false, now);
    this.#learned(now);
    return problem === null && !this.#cluster.isNameOfAnother(peer, answer.nodeId);
  }

  /**
   * A heartbeat was not answered, or with nonsense. `isDown`: no process is there that could answer, since the
   * address refuses the connection or cannot be reached, or the name has no address.
   */
  heartbeatMissed(secondary: number, reason: string, isDown: boolean, now: number): void {
    const peer = this.#cluster.peerAt(secondary);
    if (this.fencedBy === null && peer !== undefined) this.#heard(peer, reason, isDown, now);
  }

  /** A part of a secondary's log has come. Returns whether to go on with this fetch. */
  fetched(fetch: number, frame: Frame): boolean {
    return this.fencedBy === null && this.#recovery.fetched(fetch, frame);
  }

  /** A fetch is over; `reason` says why it broke, null if it was complete. */
  fetchOver(fetch: number, reason: string | null, now: number): void {
    if (this.fencedBy === null) this.#recovery.fetchOver(fetch, reason, now);
  }

  /** More of what was written has become durable: clients that waited for that are answered. */
  synced(): void {
    this.replica.settleTrim();
    // A secondary that begins behind the trimmed messages would count as one that holds them.
    this.#tracker.endAll('trimmed', this.log.start - 1);
    this.#recount();
  }

  // --- time ------------------------------------------------------------------------------------

  /** Does whatever is due. `random()` gives numbers in [0, 1) for backoffs. */
  tick(now: number, random: () => number): void {
    this.#tracker.expire(now);
    this.#reads.expire(now);
    this.#doubts.expire(now);
    if (this.#stop !== null) {
      this.#isFlushOver = now >= this.#stop.flushEndsAt;
      if (now >= this.#stop.waitsEndAt) this.#endWaits('stopping');
    }
    if (this.fencedBy !== null) return;
    if (this.leadership === null) this.#recovery.tick(now, random);
    else if (this.#hasLostQuorum(now)) this.stepDown('no majority has answered in time');
    else {
      this.#retention.look(now, this.#cluster.members);
      this.#tracker.endAll('trimmed', this.log.start - 1);
      this.#cluster.forgetGone(now, this.#config.readerGoneMs ?? READER_GONE_MS);
      for (const peer of this.#cluster.peers) peer.tick(now, random);
      this.#tellLongWait(now);
    }
  }

  #tellLongWait(now: number): void {
    const { firstAwaited: seq } = this.#tracker;
    const pending = this.#longWait.look(now, seq, (of) => this.holders(of).pending);
    if (pending.length === 0) return;
    const fields = { seq, pending, waiting: this.waiting };
    this.#effects.logEvent({ level: 'info', event: 'waiting-for-nodes', fields });
  }

  nextWakeAt(): number {
    let at = this.#tracker.nextDeadline;
    if (this.#stop !== null && !this.isDrained) {
      at = Math.min(at, this.waiting > 0 ? this.#stop.waitsEndAt : this.#stop.flushEndsAt);
    }
    if (this.fencedBy !== null) return at;
    if (this.leadership === null) return Math.min(at, this.#recovery.attemptAt);
    const checkAt = this.#quorumCheck?.nextAt ?? Number.POSITIVE_INFINITY;
    const readsAt = Math.min(this.#reads.nextDeadline, this.#doubts.nextDeadline);
    const own = Math.min(readsAt, checkAt, this.#retention.nextAt);
    return Math.min(at, own, this.#cluster.nextWakeAt());
  }

  /**
   * Refuses appends from now on, and sends healthy secondaries at once what they lack. The waits that are
   * left after `graceMs` end as `stopping`.
   */
  stop(now: number, graceMs: number): void {
    if (this.#stop !== null) return;
    this.#stop = {
      waitsEndAt: now + graceMs,
      flushEndsAt: now + Math.min(graceMs, FLUSH_ON_STOP_MS_MAX),
    };
    this.flush(now);
  }

  /**
   * Lets a member stand at once, if it is complete and has all that is in the log: the one of this name, or the first.
   * Returns whom; null if nobody may.
   */
  offerHandover(to: string | null, now: number): string | null {
    if (this.replica.committed < this.length) return null;
    const successor = this.#cluster.members.find(
      (peer) => (to === null || peer.id === to) && peer.mayTakeOver(this.length),
    );
    if (successor === undefined) return null;
    const { epoch, writer } = this.leadership as Prepare;
    successor.offered = { epoch, writer };
    successor.heartbeats.hasten(now);
    return successor.id;
  }

  /** Whether some other member could take over: it is Healthy and complete. */
  get hasSuccessor(): boolean {
    return this.#cluster.members.some((peer) => peer.mayTakeOver(0));
  }

  /** The handover is over, and this is still the master: no member may stand by it any more. */
  withdrawHandover(): void {
    for (const peer of this.#cluster.peers) peer.offered = undefined;
  }

  /** Whether a master that stops has nothing left to do: no client waits, and nothing is on its way. */
  get isDrained(): boolean {
    if (this.waiting > 0) return false;
    return this.#isFlushOver || !this.#cluster.members.some((peer) => peer.isCatchingUp);
  }

  // --- inside ----------------------------------------------------------------------------------

  #takeOver(leadership: Prepare, now: number): void {
    this.#leadership = leadership;
    this.#recount();
    if (this.#member === null) return;
    this.#quorumCheck = new QuorumCheck(this.#member.timeoutMs, now);
    // All are told at once who the master is.
    this.#cluster.wantAnswers(now);
    this.#member.tookOver();
  }

  /** There is a newer master: this one must not write any more, for good. */
  #fence(epoch: number): void {
    if (this.#member === null) {
      const fields = { epoch: this.epoch, by: epoch };
      this.#effects.logEvent({ level: 'error', event: 'fenced', fields });
    }
    this.#end(epoch, 'it has met a newer ballot');
  }

  /** Stops being a candidate or the master, for good: whatever comes for it later changes nothing. */
  stepDown(reason: string): void {
    if (this.fencedBy === null) this.#end(this.epoch, reason);
  }

  #end(epoch: number, reason: string): void {
    this.#fencedBy = epoch;
    this.#retention.end();
    this.#changes?.over();
    for (const peer of this.#cluster.peers) peer.end();
    this.#endWaits('fenced');
    this.#recount();
    this.#member?.over(reason);
  }

  #endWaits(end: 'stopping' | 'fenced'): void {
    for (const waits of [this.#tracker, this.#reads, this.#doubts]) waits.endAll(end);
  }

  /** A heartbeat of a secondary is over: with its answer, or with a reason why none counts. */
  #heard(peer: Peer, outcome: Heartbeat | string, isDown: boolean, now: number): void {
    const from = peer.status;
    if (this.leadership === null) this.#recovery.pollAnswered(peer.number, outcome, isDown, now);
    else if (typeof outcome === 'string') peer.heartbeatMissed(outcome, now);
    else peer.heartbeatAnswered(outcome, now);
    // A candidate is new with each attempt, several times a second: that somebody answers it is no change.
    const isAttempt = this.#member !== null && this.leadership === null;
    if (peer.status === from || isAttempt) return;
    this.#effects.logEvent({
      level: peer.status === 'Healthy' ? 'info' : 'warn',
      event: 'secondary-status',
      fields: { secondary: peer.id, from, to: peer.status, cluster: this.status() },
    });
  }

  /** Why no client that asks for `w` nodes can be served, whatever else it asks for; null if it can. */
  #unready(w = 1): Refusal | null {
    if (w > this.nodes) return { kind: 'refused', problem: 'w-exceeds-cluster', n: this.nodes };
    const { fencedBy: epoch } = this;
    if (epoch !== null) return { kind: 'refused', problem: 'fenced', epoch };
    const reason = this.#recovery.failure;
    return this.leadership === null ? { kind: 'refused', problem: 'recovering', reason } : null;
  }

  /** Whether no majority, or not its own disk, has answered for the election time-out. */
  #hasLostQuorum(now: number): boolean {
    if (this.#quorumCheck === null) return false;
    const { askedAt } = this.#cluster.answered();
    return this.#quorumCheck.isLost(now, askedAt, this.replica.durableLength, this.length);
  }

  /** Whether appends need a quorum that is not there. */
  #lacksQuorum(): boolean {
    const { required, available } = this.quorum();
    return this.#config.quorumAppend && available < required;
  }

  /** More is known of a secondary: its messages may count now. */
  #learned(now: number): void {
    if (this.leadership !== null && this.#changes?.review(now)) {
      // The new list counts from now on, and all are told at once.
      this.#cluster.setMembers((this.#member as ElectedMember).membership.others);
      this.#tracker.resize(this.nodes);
      this.#cluster.wantAnswers(now);
    }
    this.#recount();
  }

  /** Counts again who holds what, and ends the waits that this completes. */
  #recount(): void {
    this.#tracker.update(this.#cluster.countedLengths());
    if (this.leadership === null) return;
    const committed = this.#tracker.lengthOn(majorityOf(this.nodes));
    this.replica.commit(committed);
    if (this.#reads.waiting + this.#doubts.waiting === 0) return;
    const { question } = this.#cluster.confirmed();
    this.#reads.settle(question, committed);
    this.#doubts.settle(question, committed);
  }
}
