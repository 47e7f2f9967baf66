/**
 * A node: one replica, and over it a secondary, a candidate or a master. Without `MEMBERS` its role is for good. A member
 * of a cluster that elects its master changes it: the secondary is there for as long as the node runs, and answers other
 * nodes; a candidate or a master is an object of its own, which is thrown away when that is over. A change of role is
 * one synchronous step; see docs/design.md.
 *
 *   secondary -> candidate   it has heard no master for long enough, or the master is gone, or has handed over
 *   candidate -> master      enough complete members have promised its ballot, and it has the best of their logs
 *   either    -> secondary   a newer ballot was met, too few answered, or no majority has answered for so long
 */

import { type Ballot, compareBallots, isSameBallot } from './ballot.ts';
import { type Campaign, candidateConfig } from './election/campaign.ts';
import { ElectionTimer, type KnownMaster, type ProbeOutcome } from './election/election-timer.ts';
import { Handover, type HandoverEnd } from './election/handover.ts';
import type { MembersConfig } from './election/membership.ts';
import { Membership } from './election/membership.ts';
import { Tally } from './election/tally.ts';
import type { FaultDraws } from './faults.ts';
import { Applier } from './log/apply.ts';
import { Replica } from './log/replica.ts';
import { Master } from './master.ts';
import type { Member, MemberList } from './member-list.ts';
import type { Called, MasterFacts, NodeConfig, NodeEffects, ROLES } from './node-ports.ts';
import type { Frame, HeardMaster, Heartbeat, HeartbeatRequest, Sender } from './protocol.ts';
import { majorityOf } from './quorum.ts';
import { MAY_LACK } from './recovery/completeness.ts';
import type { LogEvent, Refusal } from './refusal.ts';
import { Role } from './role.ts';
import { type FrameAnswer, Secondary } from './secondary.ts';

/** A master that too few members can call leaves its office again after so many election time-outs. */
const LEAVES_AGAIN = 10;
/** Characters of a name that another node accepts. */
const NAME_LENGTH_MAX = 255;
/** In the last error of a peer whose machine is reachable but runs no node; the second form is Bun's. */
const CONNECTION_REFUSED = /ECONNREFUSED|ConnectionRefused/;
const STOPPING = 'this node is stopping';
const READER = 'this node is a reader; ask a member, or start a node under the name of one';

export class Node extends Role {
  readonly secondary: Secondary;
  readonly #config: NodeConfig;
  readonly #effects: NodeEffects;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #applier: Applier;
  readonly #timer: ElectionTimer | null;
  /** Null where the master is fixed. */
  readonly #membership: Membership | null;
  #master: Master | null = null;
  #handover: Handover | null = null;
  /** Why it stands; null if it does not. */
  #campaign: Campaign | null = null;
  /** The last time and random numbers that were given, for what follows from an event in the same step. */
  #now = 0;
  #random: () => number = () => 0.5;
  /** When a master sent a heartbeat or a frame last, in ms. */
  #heardAt = Number.NEGATIVE_INFINITY;
  /** When a stream of a master to this node ended last, in ms: it may be the master no more. */
  #streamEndedAt = Number.NEGATIVE_INFINITY;
  /** When this node started, or last stepped down as the master, in ms; null before it has seen the clock. */
  #awaitsMasterSince: number | null = null;
  /** The last epoch in which this node was the master and may have been replaced; null if there is none. */
  #deposedInEpoch: number | null = null;
  #isStopping = false;
  /** Whether this node can call the master that it has called last: where, or why not. */
  #called: Called | null = null;
  /** When it may leave the office of master next because too few members can call it, in ms. */
  #leavesAt = 0;
  /** What it showed when it was the master last: so many entries, of a log that had been cut so often. */
  #shown = { length: 0, cuts: 0 };
  /** How often it was elected or not, why not the last time, and how often it handed over, in this run. */
  readonly tally = new Tally();

  constructor(config: NodeConfig, effects: NodeEffects, replica = new Replica()) {
    super(replica);
    this.#config = config;
    this.#effects = effects;
    this.#logEvent = effects.logEvent.bind(effects);
    this.#applier = new Applier(replica, config.bootId, this.#logEvent);
    this.secondary = new Secondary(config, this.#logEvent, replica, this.#applier);
    this.#timer = config.election && new ElectionTimer(config.election);
    const own = { id: config.nodeId, bootId: config.bootId };
    this.#membership =
      config.election && new Membership(config.election, own, replica, this.#logEvent);
    if (this.#timer === null && config.master !== null) {
      const master = { ...config.master, writer: config.drawWriter() };
      this.#master = new Master(master, effects, replica, this.#applier);
    }
    // A log is begun as soon as all members answer.
    if (this.#beginsLog) this.#timer?.gone(0, 0);
  }

  // --- what it is --------------------------------------------------------------------------------

  /** Its candidate or master; null while it is a secondary. */
  get master(): Master | null {
    return this.#master;
  }

  /** Its master while its role is that; null while it is a candidate or a secondary. */
  get activeMaster(): Master | null {
    return this.role === 'master' ? this.#master : null;
  }

  get role(): (typeof ROLES)[number] {
    if (this.#master === null) return this.#membership?.isListed === false ? 'reader' : 'secondary';
    return this.#timer === null || this.#master.leadership !== null ? 'master' : 'candidate';
  }

  /**
   * How many messages it shows. A master shows what it has written. A secondary shows what is durable, and goes on showing
   * what it showed as the master, unless that is cut off.
   */
  get length(): number {
    if (this.role === 'master') return this.log.length;
    const { length, cuts } = this.#shown;
    return Math.max(this.secondary.length, Math.min(length, this.log.lowestCutSince(cuts)));
  }

  /** How many messages it has received and does not show. */
  get held(): number {
    return this.secondary.held - (this.length - this.secondary.length);
  }

  get bootId(): string {
    return this.#config.bootId;
  }

  /** The list of members, in a cluster that elects its master; null in others. */
  get memberList(): MemberList | null {
    return this.#membership?.list ?? null;
  }

  /** All members, in a cluster that elects its master; null in others. */
  get members(): readonly Member[] | null {
    if (this.#membership === null || this.#membership.isUnbound) return null;
    return this.#membership.list.members.map(({ id, url }) => ({ id, url }));
  }

  /** The nodes of a cluster whose master is fixed. It does not know where it is reached itself; others know nobody. */
  get fixedMembers(): readonly (Pick<Member, 'id'> & Partial<Member>)[] {
    const { master, nodeId, election } = this.#config;
    return master === null || election !== null ? [] : [{ id: nodeId }, ...master.secondaries];
  }

  /** Whether it has lost nothing that it could have acknowledged: a member, because the list names its disk. */
  override get isComplete(): boolean {
    return this.#membership?.isMember ?? super.isComplete;
  }

  /** Whether a master was heard in this run, or this node was it. */
  get hasHeardMaster(): boolean {
    // A master that looks for a new reader does not say yet whether it was elected.
    const isUnbound = this.#membership?.isUnbound ?? true;
    return this.#timer === null || isUnbound
      ? this.#heardAt !== Number.NEGATIVE_INFINITY
      : this.#timer.hasHeardMaster;
  }

  /**
   * Why it is not ready: whoever stops another node now may take the last copy of a message, or the majority that elects a
   * master. Null if it is ready. A master is once it takes appends; see `writeRefusal`.
   */
  get lack(): string | null {
    const { hasCaughtUp, needed } = this.#applier;
    const { length } = this.secondary;
    if (!hasCaughtUp) {
      if (!this.hasHeardMaster) return 'no master has been heard since this node started';
      return length < needed
        ? `this node has ${grouped(length)} of ${grouped(needed)} messages`
        : "this node has not compared its log with the master's yet";
    }
    const isReplaced = this.#membership?.isListed === true && !this.isComplete;
    return isReplaced ? 'the list of members does not name the new disk of this node yet' : null;
  }

  /**
   * At least how long the log of the cluster is, however much of it is here; null while this node cannot know, because it has
   * not heard the present master, or is it and has not recovered.
   */
  get toldLength(): number | null {
    if (this.role !== 'master') return this.#applier.toldLength;
    return this.#master?.leadership === null ? null : this.committed;
  }

  /** The length that the present master has announced, by heartbeats too; 0 if there is none. */
  get announcedLength(): number {
    return this.toldLength ?? this.#applier.needed;
  }

  /**
   * Whether the end of this node's log may stand in for the end of the cluster's while no master is available. False for an
   * incomplete log, for a master in office, and for a deposed master until it has the log of a successor.
   */
  get mayReadWithoutMaster(): boolean {
    if (this.activeMaster?.leadership || this.#deposedInEpoch === this.logEpoch) return false;
    return this.isComplete || this.replica.isComplete || this.lack === null;
  }

  /** How long this node has waited for a heartbeat or a frame of a master, in ms. */
  masterSilenceMs(now: number): number {
    this.#awaitsMasterSince ??= now;
    return now - Math.max(this.#heardAt, this.#awaitsMasterSince);
  }

  /** Whether a master has sent it something in the last `ms`, and since a stream ended; or this node is the master. */
  hasHeardWithin(ms: number, now: number): boolean {
    const isHeard = now - this.#heardAt < ms && this.#heardAt > this.#streamEndedAt;
    return this.#master !== null || isHeard;
  }

  /** Whether it is the master of a cluster that elects its master, and another member could take over. */
  get mayHandOver(): boolean {
    return this.#timer !== null && this.activeMaster?.hasSuccessor === true;
  }

  /** How long it has known of no master in this run, in ms. */
  withoutMasterMs(now: number): number {
    const hasMaster = this.#timer === null || this.masterAt(now) !== null;
    return this.tally.withoutMasterMs(now, hasMaster);
  }

  /** The master as far as this node knows; null if it knows of none. */
  masterAt(now: number): MasterFacts | null {
    if (this.role === 'master') return this.#factsOf(this.#config.nodeId, this.epoch);
    const known = this.#timer?.masterAt(now) ?? null;
    return known && this.#factsOf(known.id, known.epoch);
  }

  /** The run of a master that it hears, to which it can pass on what is for the master; null if there is none. */
  heardMaster(now: number): KnownMaster | null {
    return this.#master === null ? (this.#timer?.masterAt(now) ?? null) : null;
  }

  /** This node has called the master that it hears. */
  called(called: Called): void {
    const { id, bootId, url, problem } = called;
    const isNews = this.#called?.bootId !== bootId || this.#called.problem !== problem;
    this.#called = called;
    if (problem === null && this.#membership?.urlOf(id) !== url) this.#membership?.moved(id, url);
    if (problem === null || !isNews) return;
    const fields = { master: id, url, reason: problem };
    this.#logEvent({ level: 'warn', event: 'master-not-reachable', fields });
  }

  /** Why it cannot call the master that it hears; null if it can, or hears none. */
  #problemOfCalls(now: number): string | null {
    const called = this.#called;
    if (!called?.problem || this.heardMaster(now)?.bootId !== called.bootId) return null;
    return `this node cannot call ${called.id} at ${called.url}: ${called.problem}`;
  }

  #factsOf(id: string, epoch: number): MasterFacts {
    return { id, url: this.#membership?.urlOf(id) ?? '', epoch };
  }

  /** Whether appends wait for the end of a handover. */
  get isHandingOver(): boolean {
    return this.#handover !== null;
  }

  /** Why it takes no append now; null if it does. */
  writeRefusal(now: number): Refusal | null {
    const { activeMaster } = this;
    if (activeMaster !== null) return activeMaster.writeRefusal();
    if (this.#isStopping) return { kind: 'refused', problem: 'shutting-down' };
    return this.notMaster(now);
  }

  /** Why it is not the master, where nobody is; null if it knows of no reason. */
  noMasterReason(now: number): string | null {
    const problem = this.#problemOfCalls(now);
    if (problem !== null) return problem;
    const isFixed = this.#timer === null || this.role === 'reader';
    const mayStand = isFixed || this.isComplete || !this.replica.hasLog;
    return this.tally.lastFailure ?? (mayStand || this.masterAt(now) ? null : MAY_LACK);
  }

  /** What a client is told that came with an append. */
  notMaster(now: number): Refusal {
    const master = this.masterAt(now);
    if (master !== null) return { kind: 'refused', problem: 'not-master', master };
    return { kind: 'refused', problem: 'no-master', reason: this.noMasterReason(now) };
  }

  // --- other nodes ---------------------------------------------------------------------------------

  /** Answers a heartbeat, a poll or a prepare; null if somebody asks who is no node. */
  heartbeat(
    request: HeartbeatRequest | null,
    now: number,
    random: () => number,
  ): Heartbeat | Refusal {
    this.#at(now, random);
    const membership = this.#membership;
    if (membership === null) {
      if (request !== null) this.#noteMaster(request);
      return this.secondary.heartbeat(request);
    }
    if (request === null) return { ...this.secondary.heartbeat(null), members: membership.digest };
    this.#learn(request.list);
    const refusal = membership.refusalOf(request);
    if (refusal !== null) return refusal;
    const answer = this.#answer(request, membership);
    const { list, digest: members, disk } = membership;
    return { ...answer, members, list, disk, ...this.#callingOf(request) };
  }

  /** What a master is told of how this node can call it, if that is not as in its list. */
  #callingOf({ sender, list }: HeartbeatRequest): Pick<Heartbeat, 'calledAt' | 'cannotCall'> {
    const called = this.#called;
    if (called === null || called.bootId !== sender?.bootId) return {};
    const { url, problem } = called;
    if (problem !== null) return { cannotCall: `${url}: ${problem}`.slice(0, NAME_LENGTH_MAX) };
    const isListed = list?.members.some((one) => one.id === sender.id && one.url === url);
    return isListed ? {} : { calledAt: url };
  }

  /** A newer list of members has come: whoever stands or writes by the older one does not go on. */
  #learn(list: MemberList | undefined): void {
    if (this.#membership?.learn(list)) this.#master?.stepDown('it has met a newer list of members');
  }

  #answer(request: HeartbeatRequest, membership: Membership): Heartbeat {
    const isLook = request.prepare === null && request.sender === undefined;
    const heard = isLook || request.isCandidate ? this.#heardInsteadOf(request) : null;
    const isBehind = request.isCandidate === true && membership.isBehind(request);
    // At an address that has passed to it this node may ask itself: it is told its name, and is no other master.
    if (heard !== null || isBehind || request.sender?.id === this.#config.nodeId) {
      const master = heard === null ? {} : { master: { id: heard.id, epoch: heard.epoch } };
      return { ...this.secondary.heartbeat({ ...request, prepare: null }), ...master };
    }
    const { prepare } = request;
    if (prepare !== null && this.#isFor(request)) this.#yieldTo(prepare, prepare.logId);
    const answer = this.secondary.heartbeat(request);
    this.#noteMaster(request);
    const isPromised = prepare !== null && compareBallots(prepare, this.replica.ballot) === 0;
    if (isPromised && this.#isFor(request)) {
      // An older master is not listened to any more, so it is not the master for this node.
      if (request.isCandidate) this.#timer?.giveWay(this.#now, this.#random());
      // The master of a cluster that does not elect it names no sender, and is followed all the same.
      else if (request.sender !== undefined) this.#hear(request, request.sender, prepare);
    }
    return answer;
  }

  /** A master has sent a heartbeat. One to an earlier run says nothing to this one. */
  #noteMaster(request: HeartbeatRequest): void {
    const isMaster = request.prepare !== null && !request.isCandidate;
    if (isMaster && this.#isFor(request)) this.#heardAt = this.#now;
  }

  /** What is meant for another incarnation of this node changes nothing. */
  #isFor({ bootId }: HeartbeatRequest | Frame): boolean {
    return (bootId ?? this.bootId) === this.bootId;
  }

  /** The master for whose sake a candidate is not listened to; null if it is. */
  #heardInsteadOf(request: HeartbeatRequest): HeardMaster | null {
    const { activeMaster } = this;
    if (activeMaster === null) return this.#timer?.heardInsteadOf(request, this.#now) ?? null;
    if (this.#handover?.isOfferedTo(request)) return null;
    return this.#factsOf(this.#config.nodeId, this.epoch);
  }

  /** A master of a newer ballot has come, or a candidate that is listened to: this node is a secondary then. */
  #yieldTo(ballot: Ballot, logId: string): void {
    if (this.#master === null || compareBallots(ballot, this.replica.ballot) <= 0) return;
    // A master of another log is refused.
    if (this.replica.hasLog && logId !== this.logId) return;
    this.#master.stepDown('it has met a newer ballot');
  }

  /** A heartbeat of a master: if this node listens to it, it is the master that is known. */
  #hear({ handover }: HeartbeatRequest, { id, bootId }: Sender, prepare: Ballot): void {
    const { epoch, writer } = prepare;
    const before = this.#timer?.masterAt(this.#now);
    this.#hearInTime({ id, bootId, epoch, writer });
    this.tally.lastFailure = null;
    this.#handover?.heard(this.#factsOf(id, epoch));
    if (before?.id !== id || before.epoch !== epoch) {
      const fields = { master: id, epoch };
      this.#logEvent({ level: 'info', event: 'master-heard', fields });
    }
    const isSuccessor =
      isSameBallot(handover, prepare) && this.#hasWholeLog && this.#master === null;
    if (isSuccessor) this.#stand({ why: 'handover', of: prepare, from: id });
  }

  /** Who stands and hears a master before it has prepared stands no more, unless that master hands over to it. */
  #hearInTime(master: KnownMaster): void {
    const campaign = this.#campaign;
    const isSuccessor = campaign?.why === 'handover' && isSameBallot(campaign.of, master);
    if (!isSuccessor) this.#master?.stepDown('it hears a master');
    this.#timer?.heard(master, this.#now);
  }

  /** A frame arrived; see `Secondary.receive`. */
  receive(
    frame: Frame,
    draws: FaultDraws,
    now: number,
    onAnswer: (answer: FrameAnswer) => void,
  ): void {
    this.#now = now;
    const isForThis = this.#isFor(frame);
    if (isForThis) {
      this.#heardAt = now;
      this.#yieldTo(frame, frame.logId);
    }
    this.secondary.receive(frame, draws, now, onAnswer);
    const isHeard = isForThis && isSameBallot(this.replica.ballot, frame);
    const known = isHeard ? this.#timer?.masterOf(frame) : null;
    if (known) this.#hearInTime(known);
  }

  /** A stream of frames to this node has ended. */
  streamEnded(now: number): void {
    this.#streamEndedAt = now;
    // It could not ask a master that it cannot call.
    if (this.#problemOfCalls(now) === null) this.#timer?.probeSoon(now);
    else this.#timer?.gone(now, this.#random());
  }

  /** The outcome of a probe. */
  probed(member: string, outcome: ProbeOutcome, now: number, random: number): void {
    if (!this.#timer?.probed(member, outcome, now, random)) return;
    this.#logEvent({ level: 'warn', event: 'master-gone', fields: { master: member } });
  }

  // --- roles ---------------------------------------------------------------------------------------

  #stand(campaign: Campaign): void {
    if (this.#isStopping) return;
    const membership = this.#membership as Membership;
    const { timeoutMs } = this.#config.election as MembersConfig;
    const config = candidateConfig(this.#config, campaign, membership.others);
    const master: Master = new Master(config, this.#effects, this.replica, this.#applier, {
      membership,
      timeoutMs,
      acceptsLoss: campaign.why === 'accept-loss',
      tookOver: () => this.#tookOver(),
      over: (reason) => this.#over(master, reason),
      met: (list) => this.#learn(list),
    });
    this.#master = master;
    this.#campaign = campaign;
    master.tick(this.#now, this.#random);
  }

  #tookOver(): void {
    this.#timer?.won();
    this.tally.elections.won += 1;
    this.tally.lastFailure = null;
    this.#logEvent({ level: 'info', event: 'elected', fields: { epoch: this.epoch } });
    this.#endCampaign(this.#factsOf(this.#config.nodeId, this.epoch));
  }

  #over(master: Master, reason: string): void {
    const wasMaster = master.leadership !== null;
    if (wasMaster) this.#shown = { length: this.log.length, cuts: this.log.cuts };
    if (wasMaster) this.#noteStepDown(master);
    this.#master = null;
    if (wasMaster) this.#handover?.steppedDown();
    const isNews = reason !== this.tally.lastFailure;
    this.tally.lastFailure = reason;
    if (!wasMaster) this.tally.elections.lost += 1;
    if (wasMaster) this.#timer?.giveWay(this.#now, this.#random());
    // Who was offered a handover that is over has promised nothing, and hears that master still.
    else if (!isSameBallot(this.#timer?.masterAt(this.#now) ?? undefined, this.replica.ballot))
      this.#timer?.lost(this.#now, this.#random(), !this.replica.hasLog);
    // Whoever stands next stands under a newer one, or a reader that was a member once would depose one after the other.
    const met = { epoch: master.fencedBy as number, writer: '' };
    if (compareBallots(met, this.replica.ballot) > 0) this.replica.promise(met);
    this.#logEvent({
      level: wasMaster || isNews ? 'warn' : 'debug',
      event: wasMaster ? 'stepped-down' : 'not-elected',
      fields: { reason, epoch: this.epoch },
    });
    this.#endCampaign(reason);
  }

  /**
   * A master that steps down may have been replaced, unless it lost its majority to members that refuse connections.
   * Members that are merely unreachable may be on the other side of a partition.
   */
  #noteStepDown(master: Master): void {
    const peers = master.secondaries(this.#now);
    const down = peers.filter(({ lastError }) => CONNECTION_REFUSED.test(String(lastError)));
    if (master.nodes - down.length >= majorityOf(master.nodes))
      this.#deposedInEpoch = this.logEpoch;
    this.#awaitsMasterSince = this.#now;
  }

  /** It stands no more; an operator who let it is told how that ended. */
  #endCampaign(end: MasterFacts | string): void {
    const campaign = this.#campaign;
    this.#campaign = null;
    if (campaign?.why === 'accept-loss') campaign.onEnd(end);
  }

  /** Whether it has lost nothing of its log. One that has only promised the birth of a log waits for the log. */
  get #hasWholeLog(): boolean {
    return this.isComplete && this.replica.hasLog;
  }

  /** One member alone begins a log where nobody has one, so that no two compete for it. */
  get #beginsLog(): boolean {
    return !this.replica.hasLog && this.#membership?.isFirst === true;
  }

  /**
   * Takes over with those who answer, though acknowledged messages may be lost ("POST /recovery"). `onEnd` is called
   * once: with the master that this node is then, or a few words why it is not.
   */
  acceptLoss(now: number, random: () => number, onEnd: (end: MasterFacts | string) => void): void {
    this.#at(now, random);
    const master = this.activeMaster?.isStuck ? null : this.masterAt(now);
    const whyNot = master === null ? READER : `there is a master: ${master.id}`;
    if (master !== null || this.#isStopping || this.role === 'reader') {
      onEnd(this.#isStopping ? STOPPING : whyNot);
      return;
    }
    const of = this.activeMaster?.leadership ?? null;
    this.#master?.stepDown('it was told to accept the loss of messages');
    this.#logEvent({ level: 'error', event: 'loss-accepted', fields: {} });
    this.#stand({ why: 'accept-loss', of, onEnd });
  }

  /**
   * The master hands over to another member; null for the best one. `onEnd` is called once: with the new master, or a
   * few words why there is none.
   */
  handOver(to: string | null, now: number, onEnd: (end: HandoverEnd) => void): void {
    this.#now = now;
    const master = this.activeMaster;
    const { election } = this.#config;
    if (master === null || election === null) {
      onEnd('this node is not the master');
      return;
    }
    if (this.#handover !== null || this.#isStopping) {
      onEnd(this.#isStopping ? STOPPING : 'it is handing over already');
      return;
    }
    const deadline = now + election.timeoutMs;
    this.#handover = new Handover(master, to, deadline, this.#logEvent, (end) => {
      this.#handover = null;
      this.tally.handovers[typeof end === 'string' ? 'failed' : 'done'] += 1;
      onEnd(end);
    });
  }

  /**
   * Too few members can call this master to pass on appends, so it leaves its office to another one. None could take over by a
   * handover, for which it has to call this master.
   */
  #leave(master: Master, now: number): void {
    const { timeoutMs } = this.#config.election as MembersConfig;
    // It may be that no member can be called: then they do not take turns all the time.
    this.#leavesAt = now + LEAVES_AGAIN * timeoutMs;
    master.stepDown(`too few members can call it: ${master.uncalledReason}`);
  }

  // --- time ------------------------------------------------------------------------------------------

  synced(): void {
    this.secondary.synced();
    this.#master?.synced();
  }

  tick(now: number, random: () => number): void {
    this.#at(now, random);
    this.secondary.tick(now);
    this.#master?.tick(now, random);
    this.#handover?.tick(now);
    if (this.activeMaster?.isOutOfReach && this.mayHandOver && now >= this.#leavesAt) {
      this.#leave(this.activeMaster, now);
    }
    this.withoutMasterMs(now);
    if (this.#master === null && this.#timer !== null) this.#elect(this.#timer);
  }

  /** Stands if it is time, or probes the master. */
  #elect(timer: ElectionTimer): void {
    const now = this.#now;
    if (now >= timer.standAt(now, this.#random)) {
      if (this.#hasWholeLog || this.#beginsLog) this.#stand({ why: 'no-master' });
      else timer.lost(now, this.#random(), false);
      return;
    }
    const probed = timer.takeProbe(now);
    const url = probed && this.#membership?.urlOf(probed.id);
    if (probed && url) this.#effects.probe(probed.id, url);
  }

  nextWakeAt(): number {
    const never = Number.POSITIVE_INFINITY;
    // A node that stops does not stand.
    const standsAt = this.#isStopping ? never : (this.#timer?.nextWakeAt ?? never);
    const own = this.#master?.nextWakeAt() ?? standsAt;
    return Math.min(own, this.secondary.nextWakeAt(), this.#handover?.nextWakeAt ?? never);
  }

  /** It stands no more, also if it does now, and stops being the master after `graceMs`. */
  stop(now: number, graceMs: number): void {
    this.#isStopping = true;
    if (this.role === 'candidate') this.#master?.stepDown(STOPPING);
    this.#master?.stop(now, graceMs);
  }

  /** Whether nothing is left to do before it stops. */
  get isDrained(): boolean {
    return this.activeMaster?.isDrained ?? true;
  }

  #at(now: number, random: () => number): void {
    this.#now = now;
    this.#random = random;
    this.#awaitsMasterSince ??= now;
    if (this.#config.master?.retention?.ms) this.replica.noteAge(now);
  }
}

/** A number for people: `1,200`. */
function grouped(count: number): string {
  return count.toLocaleString('en');
}
