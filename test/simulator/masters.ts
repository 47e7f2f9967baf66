/**
 * What each master was told, written down as it came, and how far each node has said to hold its log. So who a master
 * counts, whom it answers and when it may append is judged by the rules of the contract, and not by its own code.
 */
import type { Accepted } from '../../src/lib/core/appends.ts';
import type { Ballot } from '../../src/lib/core/ballot.ts';
import type { Waiter } from '../../src/lib/core/concerns/write-concern.ts';
import type { Master } from '../../src/lib/core/master.ts';
import type {
  Ack,
  Frame,
  Heartbeat,
  HeartbeatRequest,
  Prepare,
} from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import type { SecondaryHealth } from '../../src/lib/core/replication/secondary-health.ts';
import type { FrameAnswer } from '../../src/lib/core/secondary.ts';
import { TIMES, WAITING_MAX } from './config.ts';
import { must } from './invariant-ids.ts';
import type { Call, Rules } from './judge.ts';
import type { Machine } from './machine.ts';
import { isNewer, majorityOf } from './oracle.ts';
import type { World } from './world.ts';
import type { Writer } from './writer.ts';

/** Time after the last answer: a pause between requests, the time-outs that it takes, and a margin. */
const DETECTION_MS =
  TIMES.unhealthyAfterMisses * Math.max(TIMES.heartbeatIntervalMs, TIMES.heartbeatTimeoutMs) +
  TIMES.heartbeatTimeoutMs +
  1000;

/** What a master was told of one peer. */
interface Told {
  /** The machine that the master calls by this number; null before it has asked it. */
  peer: Machine | null;
  bootId: string;
  runs: number;
  /** How far that run holds the log of this master. */
  length: number;
  /** When it answered last, by the clock of the simulation. */
  answeredAt: number;
  /** How many heartbeats in a row it has missed. */
  misses: number;
  /** What was known when the last answer came. */
  wasHealthy: boolean;
  wasRecovering: boolean;
}

interface Book {
  readonly told: Told[];
  /** The lengths that the master knew last, and of which run. */
  acked: readonly { readonly bootId: string; readonly length: number }[];
  /** Whether somebody has told it of a newer master. */
  hasMetNewer: boolean;
  /** Whether an address has led it to another machine. */
  wasAstray: boolean;
  /** How often it has met a new run of a peer. */
  restarts: number;
  restartsBefore: number;
  /** Up to where it has committed, or knew it when it took over. */
  committed: number;
  /** The clients that wait. */
  readonly waiters: Set<Waiter>;
}

export class Masters implements Rules {
  readonly #world: World;
  readonly #books = new WeakMap<Master, Book>();
  /** By ballot and run: how far it has said to hold the log of that ballot. */
  readonly #held = new Map<string, Map<string, number>>();

  constructor(world: World) {
    this.#world = world;
  }

  #bookOf(master: Master): Book {
    let book = this.#books.get(master);
    if (book === undefined) {
      book = {
        told: Array.from({ length: master.nodes - 1 }, nothingTold),
        acked: [],
        hasMetNewer: false,
        wasAstray: false,
        restarts: 0,
        restartsBefore: 0,
        committed: 0,
        waiters: new Set(),
      };
      this.#books.set(master, book);
    }
    return book;
  }

  #toldBy({ master, index }: Pick<Call, 'master' | 'index'>): Told {
    const { told } = this.#bookOf(master);
    // Readers have joined since.
    while (told.length <= index) told.push(nothingTold());
    return told[index] as Told;
  }

  runsOf(master: Master, index: number): number {
    return this.#toldBy({ master, index }).runs;
  }

  // --- what it is told ---------------------------------------------------------------------------

  goesAstray({ node }: Machine): void {
    if (node.master !== null) this.#bookOf(node.master).wasAstray = true;
  }

  meetsNewer(master: Master): void {
    this.#bookOf(master).hasMetNewer = true;
  }

  logged(machine: Machine, event: string): void {
    const { node } = machine;
    if (event === 'became-complete') this.#becameComplete(machine);
    const isRestart = event === 'secondary-restarted' && node.master !== null;
    if (isRestart) this.#bookOf(node.master).restarts += 1;
  }

  tookOver({ node }: Machine, master: Master): void {
    this.#bookOf(master).committed = node.committed;
  }

  /** Readers get the next numbers when they join. */
  asks(call: Call): void {
    this.#toldBy(call).peer = call.peer;
  }

  missed({ master, index }: Call): void {
    this.#toldBy({ master, index }).misses += 1;
  }

  answerComes(call: Call, { prepare }: HeartbeatRequest, answer: Heartbeat): void {
    const { machine, master, peer } = call;
    const told = this.#toldBy(call);
    const { leadership } = master;
    const isCounted = leadership !== null && isLogMatched(prepare, answer);
    tell(told, answer.bootId, isCounted ? answer.length : 0, call.runs);
    const isOurs = !hasLog(answer) || answer.logId === (leadership ?? prepare)?.logId;
    if (isOurs || leadership === null) told.answeredAt = this.#world.now;
    told.misses = isOurs && answer.nodeId === peer.id ? 0 : Number.POSITIVE_INFINITY;
    told.wasHealthy = healthOf(machine, master, peer)?.status === 'Healthy';
    told.wasRecovering = leadership === null;
  }

  answerCame(call: Call, { prepare }: HeartbeatRequest, answer: Heartbeat): void {
    const { machine, master, peer } = call;
    const { leadership } = master;
    const book = this.#bookOf(master);
    const told = this.#toldBy(call);
    if (told.wasRecovering || answer.logId !== leadership?.logId) return;
    const { epoch, prepareReply } = answer;
    if (isNewer({ epoch, writer: prepareReply?.writer ?? '' }, leadership)) book.hasMetNewer = true;
    if (master.fencedBy !== null || book.wasAstray) return;
    const known = healthOf(machine, master, peer);
    if (known === undefined) return;
    const isRetried = known.lag === 0 || (known.nextAttemptInMs ?? 0) === 0;
    const isBack = !told.wasHealthy && known.status === 'Healthy';
    must('retried-in-time', !isBack || isRetried, `${machine.id}: who is back is sent to at once`);
    const isKnown = isLogMatched(prepare, answer) && told.bootId === answer.bootId;
    const isRepaired = !isKnown || known.length >= answer.length;
    must('retried-in-time', isRepaired, `${machine.id}: a heartbeat repairs a lost ack`);
  }

  ackComes({ master, index, runs }: Call, { part }: Frame, ack: Ack, isOpen: boolean): void {
    const book = this.#bookOf(master);
    book.restartsBefore = book.restarts;
    // Before the whole list has come, nothing was compared, and no length counts.
    const length = part?.hasMore ? 0 : ack.length;
    if (isOpen) tell(this.#toldBy({ master, index }), ack.bootId, length, runs);
  }

  ackCame({ machine, master, peer }: Call, frame: Frame, ack: Ack, isOpen: boolean): void {
    const { part, from, messages } = frame;
    const { restarts, restartsBefore } = this.#bookOf(master);
    const hasLanded = !part?.hasMore && ack.length >= from + messages.ends.length - 1;
    // A new incarnation gets an attempt at once instead of a backoff.
    if (!hasLanded || restarts !== restartsBefore || !isOpen) return;
    const { failures = 0 } = healthOf(machine, master, peer) ?? {};
    must('retried-in-time', failures === 0, `${machine.id}: an ack ends the count of failures`);
  }

  // --- who holds what ----------------------------------------------------------------------------

  frameAnswered(_to: Machine, frame: Frame, answer: FrameAnswer): void {
    if (answer.kind === 'refused' || answer.ack.isLogMatched === false) return;
    this.#said(answer.ack.bootId, frame, answer.ack.length);
  }

  requestCame(_to: Machine, { prepare }: HeartbeatRequest, answer: Heartbeat | Refusal): void {
    if (prepare === null || 'kind' in answer || !isLogMatched(prepare, answer)) return;
    this.#said(answer.bootId, prepare, answer.length);
  }

  /** It has again what earlier runs of it have told the present master, who counts on them. */
  #becameComplete({ id, node: { epoch, secondary } }: Machine): void {
    for (const [bootId, length] of this.#held.get(`${epoch}/${secondary.writer}`) ?? []) {
      const isThere = nodeOf(bootId) !== id || secondary.length >= length;
      const what = `${id} is complete with ${secondary.length}, and ${bootId} had ${length}`;
      must('complete-is-earned', isThere, what);
    }
  }

  /** A run says how far it holds the log of this ballot. */
  #said(bootId: string, ballot: Ballot, length: number): void {
    const name = `${ballot.epoch}/${ballot.writer}`;
    const held = this.#held.get(name) ?? new Map<string, number>();
    this.#held.set(name, held.set(bootId, Math.max(held.get(bootId) ?? 0, length)));
  }

  /**
   * The runs that have said to hold the entry at `seq` of this master's log, and all that it took over: copies of older
   * entries alone do not count.
   */
  holdersOf({ node }: Machine, seq: number): readonly string[] {
    const master = node.master as Master;
    const { epoch, writer } = master.leadership as Ballot;
    const upTo = Math.max(seq, (node.log.epochs.at(-1)?.firstSeq ?? 1) - 1);
    const held = node.secondary.length >= upTo ? [node.bootId] : [];
    for (const [bootId, length] of this.#held.get(`${epoch}/${writer}`) ?? []) {
      if (length >= upTo && this.#world.cluster.isVoter(master, bootId)) held.push(bootId);
    }
    return held;
  }

  /** How many nodes these are. Where an address led to another node, a run of that which is over may count besides. */
  #countNodes({ node }: Machine, holders: readonly string[]): number {
    const { wasAstray } = this.#bookOf(node.master as Master);
    return wasAstray ? holders.length : new Set(holders.map(nodeOf)).size;
  }

  answered(machine: Machine, { texts }: Writer, { seq: first, w }: Accepted): void {
    const seq = first + texts.length - 1;
    const holders = this.holdersOf(machine, seq);
    const what = `${machine.id}: ${seq} is on ${holders}, and ${w} are said to hold it`;
    // The master is always one of them.
    const isHere = holders.includes(machine.node.bootId);
    must('w-is-held', isHere && this.#countNodes(machine, holders) >= w, what);
  }

  waits(master: Master, waiter: Waiter): void {
    this.#bookOf(master).waiters.add(waiter);
  }

  ended(master: Master, waiter: Waiter): void {
    this.#bookOf(master).waiters.delete(waiter);
  }

  // --- after each event --------------------------------------------------------------------------

  look(machine: Machine): void {
    const { id, node, clock } = machine;
    const { master } = node;
    if (master === null) return;
    const book = this.#bookOf(master);
    const isFenced = master.fencedBy !== null;
    must('fenced-for-good', isFenced || !book.hasMetNewer, `${id}: who met a newer one is fenced`);
    must(
      'waiters-are-answered',
      !isFenced || master.waiting === 0,
      `${id}: nobody waits if fenced`,
    );
    must('bounded', master.waiting <= WAITING_MAX, `${id}: who waits is bounded`);
    for (const waiter of book.waiters) this.#checkWaiter(machine, master, waiter);
    this.#checkAcked(machine, book, [...master.secondaries(clock), ...master.readers(clock)]);
    if (master.leadership === null) return;
    if (node.committed > book.committed) {
      book.committed = node.committed;
      const count = this.#countNodes(machine, this.holdersOf(machine, node.committed));
      const what = `${id} commits ${node.committed}, and ${count} nodes hold what it took over`;
      must('committed-is-final', count >= majorityOf(master.nodes), what);
    }
    // An elected master without a majority steps down.
    if (node.members === null && !isFenced) this.#checkQuorum(machine, master, book);
  }

  /** Every client that waits has a reason to. */
  #checkWaiter({ id, clock, excusedUntil }: Machine, master: Master, waiter: Waiter): void {
    const { seq, w, deadline } = waiter;
    const { acked } = master.holders(seq);
    const isHeld = acked.length >= w && acked.includes(id);
    must('waiters-are-answered', !isHeld, `${id}: nobody waits for w=${w} at ${seq} any more`);
    const isLate = clock > deadline + 1 && this.#world.now >= excusedUntil;
    must('waiters-are-answered', !isLate, `${id}: nobody waits longer than he wanted to`);
  }

  /** It knows what it was told; and what a run has said stays true while it lasts. */
  #checkAcked(machine: Machine, book: Book, known: readonly SecondaryHealth[]): void {
    const { id, node } = machine;
    const { hasMetNewer, wasAstray, acked: before } = book;
    book.acked = book.told.map(({ peer: other, bootId, length: told }) => {
      const { length = 0, nextAttemptInMs } = known.find((one) => one.id === other?.id) ?? {};
      must('acked-length-is-told', length <= told, `${id}: no acked length is more than was told`);
      const isBounded = (nextAttemptInMs ?? 0) <= TIMES.backoffMaxMs;
      must('bounded', isBounded, `${id}: the backoff is bounded`);
      const peer = other?.node;
      const isIt = !hasMetNewer && peer?.bootId === bootId && peer.logId === node.logId;
      return { bootId: isIt ? bootId : '', length };
    });
    for (const [index, { bootId, length }] of book.acked.entries()) {
      const last = before[index];
      if (bootId === '' || wasAstray || last?.bootId !== bootId) continue;
      const isThere = length >= last.length;
      must('acked-length-is-told', isThere, `${id}: what ${bootId} has acked is not forgotten`);
    }
  }

  /** A master that cannot have heard of a quorum for long refuses appends, and others do not. */
  #checkQuorum({ id, excusedUntil }: Machine, master: Master, { told, wasAstray }: Book): void {
    const { now, weather } = this.#world;
    if (!weather.quorumAppend || now < excusedUntil) return;
    const majority = majorityOf(master.nodes);
    const answering = told.filter(({ misses }) => misses < TIMES.unhealthyAfterMisses).length;
    const status = master.status();
    if (!wasAstray && 1 + answering >= majority) {
      must('quorum-decides', status !== 'read-only', `${id}: with a quorum it is not read-only`);
    }
    const heard = told.filter(({ answeredAt }) => answeredAt >= now - DETECTION_MS).length;
    if (1 + heard >= majority) return;
    this.#world.reached('read-only');
    must('quorum-decides', status === 'read-only', `${id}: without a quorum it is read-only`);
    const isRefusing = master.writeRefusal() !== null;
    must('quorum-decides', isRefusing, `${id}: without a quorum it appends nothing`);
  }
}

function nothingTold(): Told {
  const never = { answeredAt: Number.NEGATIVE_INFINITY, misses: Number.POSITIVE_INFINITY };
  const flags = { wasHealthy: false, wasRecovering: true };
  return { peer: null, bootId: '', runs: 0, length: 0, ...never, ...flags };
}

function healthOf(
  { clock }: Machine,
  master: Master,
  { id }: Machine,
): SecondaryHealth | undefined {
  return [...master.secondaries(clock), ...master.readers(clock)].find((one) => one.id === id);
}

function nodeOf(bootId: string): string {
  return bootId.split('/')[0] as string;
}

/** Whether a node says that it has taken a frame of some log. */
export function hasLog(said: Heartbeat | undefined): said is Heartbeat {
  return said !== undefined && (said.length > 0 || (said.prepareReply?.lastEpoch ?? 0) > 0);
}

function isLogMatched(prepare: Prepare | null, { prepareReply }: Heartbeat): boolean {
  return prepare !== null && prepareReply?.isLogMatched === true;
}

/** Records what a master is about to be told. */
function tell(told: Told, bootId: string, length: number, runsWhenAsked: number): void {
  if (bootId === told.bootId) told.length = Math.max(told.length, length);
  else if (runsWhenAsked === told.runs) {
    told.bootId = bootId;
    told.runs += 1;
    told.length = length;
  }
}
