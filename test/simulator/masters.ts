/**
 * Records every response that each master receives, and every length that each node acknowledges.
 * From that independent record it checks which acks a master counts, when it acknowledges clients,
 * and when it accepts appends.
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

/**
 * The longest time from a peer's last response until it must be Unhealthy: one gap between
 * requests, the required timeouts, and a margin.
 */
const DETECTION_MS =
  TIMES.unhealthyAfterMisses * Math.max(TIMES.heartbeatIntervalMs, TIMES.heartbeatTimeoutMs) +
  TIMES.heartbeatTimeoutMs +
  1000;

/** What one peer has reported to a master. */
interface Told {
  /** The machine at this peer index; null until the master has sent it a request. */
  peer: Machine | null;
  bootId: string;
  runs: number;
  /** The length of this master's log that this incarnation has acknowledged. */
  length: number;
  /** The time of its last response, in simulation time. */
  answeredAt: number;
  /** The number of consecutive missed heartbeats. */
  misses: number;
  /** The master's view just before the last response. */
  wasHealthy: boolean;
  wasRecovering: boolean;
}

interface Book {
  readonly told: Told[];
  /** The master's acked lengths after the previous event, each with its incarnation. */
  acked: readonly { readonly bootId: string; readonly length: number }[];
  /** Whether the master has received a newer ballot. */
  hasMetNewer: boolean;
  /** Whether one of its requests was routed to the wrong machine. */
  wasAstray: boolean;
  /** How many peer restarts it has detected. */
  restarts: number;
  restartsBefore: number;
  /** Its commit index after the previous event, or at takeover. */
  committed: number;
  /** The waiting clients. */
  readonly waiters: Set<Waiter>;
}

export class Masters implements Rules {
  readonly #world: World;
  readonly #books = new WeakMap<Master, Book>();
  /** By ballot and incarnation: the highest length acknowledged under that ballot. */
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
    const { told: peers } = this.#bookOf(master);
    // Read replicas may have joined since.
    while (peers.length <= index) peers.push(nothingTold());
    return peers[index] as Told;
  }

  runsOf(master: Master, index: number): number {
    return this.#toldBy({ master, index }).runs;
  }

  // --- responses to a master ---------------------------------------------------------------------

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

  /** Records the peer at this index; read replicas get the next indices when they join. */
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
    must(
      'retried-in-time',
      !isBack || isRetried,
      `${machine.id}: a secondary is back, but replication did not resume at once`,
    );
    const isKnown = isLogMatched(prepare, answer) && told.bootId === answer.bootId;
    const isRepaired = !isKnown || known.length >= answer.length;
    must('retried-in-time', isRepaired, `${machine.id}: a heartbeat did not repair a lost ack`);
  }

  ackComes({ master, index, runs }: Call, { part }: Frame, ack: Ack, isOpen: boolean): void {
    const book = this.#bookOf(master);
    book.restartsBefore = book.restarts;
    // The logs are not compared until the whole epoch list has arrived, so the length does not
    // count yet.
    const length = part?.hasMore ? 0 : ack.length;
    if (isOpen) tell(this.#toldBy({ master, index }), ack.bootId, length, runs);
  }

  ackCame({ machine, master, peer }: Call, frame: Frame, ack: Ack, isOpen: boolean): void {
    const { part, from, messages } = frame;
    const { restarts, restartsBefore } = this.#bookOf(master);
    const hasLanded = !part?.hasMore && ack.length >= from + messages.ends.length - 1;
    // A new incarnation gets an immediate attempt instead of a backoff.
    if (!hasLanded || restarts !== restartsBefore || !isOpen) return;
    const { failures = 0 } = healthOf(machine, master, peer) ?? {};
    must(
      'retried-in-time',
      failures === 0,
      `${machine.id}: an ack did not reset the failure count`,
    );
  }

  // --- acknowledged lengths ----------------------------------------------------------------------

  frameAnswered(_to: Machine, frame: Frame, answer: FrameAnswer): void {
    if (answer.kind === 'rejected' || answer.ack.isLogMatched === false) return;
    this.#said(answer.ack.bootId, frame, answer.ack.length);
  }

  requestCame(_to: Machine, { prepare }: HeartbeatRequest, answer: Heartbeat | Refusal): void {
    if (prepare === null || 'kind' in answer || !isLogMatched(prepare, answer)) return;
    this.#said(answer.bootId, prepare, answer.length);
  }

  /**
   * A node that becomes complete must have everything that its earlier incarnations acknowledged,
   * because the master still counts those acks.
   */
  #becameComplete({ id, node: { epoch, secondary } }: Machine): void {
    for (const [bootId, length] of this.#held.get(`${epoch}/${secondary.writer}`) ?? []) {
      const isThere = nodeOf(bootId) !== id || secondary.length >= length;
      const what = `${id} is complete with ${secondary.length} entries, but ${bootId} acknowledged ${length}`;
      must('complete-is-earned', isThere, what);
    }
  }

  /** Records that an incarnation acknowledged this length under this ballot. */
  #said(bootId: string, ballot: Ballot, length: number): void {
    const name = `${ballot.epoch}/${ballot.writer}`;
    const lengths = this.#held.get(name) ?? new Map<string, number>();
    this.#held.set(name, lengths.set(bootId, Math.max(lengths.get(bootId) ?? 0, length)));
  }

  /**
   * The incarnations that have acknowledged the entry at `seq` and everything that this master took
   * over. As in Raft, copies of entries from older epochs do not count on their own.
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

  /**
   * The number of distinct nodes among these incarnations. After misrouting, an ended incarnation
   * may count in addition.
   */
  #countNodes({ node }: Machine, holders: readonly string[]): number {
    const { wasAstray } = this.#bookOf(node.master as Master);
    return wasAstray ? holders.length : new Set(holders.map(nodeOf)).size;
  }

  answered(machine: Machine, { texts }: Writer, { seq: first, w }: Accepted): void {
    const seq = first + texts.length - 1;
    const holders = this.holdersOf(machine, seq);
    const what = `${machine.id}: seq ${seq} is on ${holders}, but was acknowledged with w=${w}`;
    // The master itself must always be one of the holders.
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
    must(
      'fenced-for-good',
      isFenced || !book.hasMetNewer,
      `${id}: saw a newer ballot, but is not fenced`,
    );
    must(
      'waiters-are-answered',
      !isFenced || master.waiting === 0,
      `${id}: fenced, but clients are still waiting`,
    );
    must('bounded', master.waiting <= WAITING_MAX, `${id}: the waiting clients exceed the limit`);
    for (const waiter of book.waiters) this.#checkWaiter(machine, master, waiter);
    this.#checkAcked(machine, book, [...master.secondaries(clock), ...master.readers(clock)]);
    if (master.leadership === null) return;
    if (node.committed > book.committed) {
      book.committed = node.committed;
      const count = this.#countNodes(machine, this.holdersOf(machine, node.committed));
      const what = `${id} committed seq ${node.committed}, but only ${count} nodes have acknowledged it in this epoch`;
      must('committed-is-final', count >= majorityOf(master.nodes), what);
    }
    // Only for a fixed master: an elected master without a majority steps down instead.
    if (node.members === null && !isFenced) this.#checkQuorum(machine, master, book);
  }

  /** A client waits only while its write concern is unmet and its deadline has not passed. */
  #checkWaiter({ id, clock, excusedUntil }: Machine, master: Master, waiter: Waiter): void {
    const { seq, w, deadline } = waiter;
    const { acked } = master.holders(seq);
    const isHeld = acked.length >= w && acked.includes(id);
    must(
      'waiters-are-answered',
      !isHeld,
      `${id}: w=${w} is met at seq ${seq}, but the client still waits`,
    );
    const isLate = clock > deadline + 1 && this.#world.now >= excusedUntil;
    must('waiters-are-answered', !isLate, `${id}: a client is waiting past its deadline`);
  }

  /** An acked length never exceeds what was reported, and never decreases within an incarnation. */
  #checkAcked(machine: Machine, book: Book, known: readonly SecondaryHealth[]): void {
    const { id, node } = machine;
    const { hasMetNewer, wasAstray, acked: before } = book;
    book.acked = book.told.map(({ peer: other, bootId, length: reportedLength }) => {
      const { length = 0, nextAttemptInMs } = known.find((one) => one.id === other?.id) ?? {};
      must(
        'acked-length-is-told',
        length <= reportedLength,
        `${id}: an acked length exceeds the reported length`,
      );
      const isBounded = (nextAttemptInMs ?? 0) <= TIMES.backoffMaxMs;
      must('bounded', isBounded, `${id}: the backoff exceeds its limit`);
      const peer = other?.node;
      const isIt = !hasMetNewer && peer?.bootId === bootId && peer.logId === node.logId;
      return { bootId: isIt ? bootId : '', length };
    });
    for (const [index, { bootId, length }] of book.acked.entries()) {
      const last = before[index];
      if (bootId === '' || wasAstray || last?.bootId !== bootId) continue;
      const isThere = length >= last.length;
      must('acked-length-is-told', isThere, `${id}: the acked length of ${bootId} decreased`);
    }
  }

  /**
   * A master rejects appends after a long time without a quorum, and accepts them while it has one.
   */
  #checkQuorum(
    { id, excusedUntil }: Machine,
    master: Master,
    { told: peers, wasAstray }: Book,
  ): void {
    const { now, weather } = this.#world;
    if (!weather.quorumAppend || now < excusedUntil) return;
    const majority = majorityOf(master.nodes);
    const answering = peers.filter(({ misses }) => misses < TIMES.unhealthyAfterMisses).length;
    const status = master.status();
    if (!wasAstray && 1 + answering >= majority) {
      must('quorum-decides', status !== 'read-only', `${id}: read-only despite a quorum`);
    }
    const heard = peers.filter(({ answeredAt }) => answeredAt >= now - DETECTION_MS).length;
    if (1 + heard >= majority) return;
    this.#world.reached('read-only');
    must('quorum-decides', status === 'read-only', `${id}: not read-only without a quorum`);
    const isRefusing = master.writeRefusal() !== null;
    must('quorum-decides', isRefusing, `${id}: accepts appends without a quorum`);
  }
}

function nothingTold(): Told {
  const never = { respondedAt: Number.NEGATIVE_INFINITY, misses: Number.POSITIVE_INFINITY };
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

/** Whether a node reports that it has accepted a frame of some log. */
export function hasLog(said: Heartbeat | undefined): said is Heartbeat {
  return said !== undefined && (said.length > 0 || (said.prepareReply?.lastEpoch ?? 0) > 0);
}

function isLogMatched(prepare: Prepare | null, { prepareReply }: Heartbeat): boolean {
  return prepare !== null && prepareReply?.isLogMatched === true;
}

/**
 * Records a report that is about to reach the master. A different incarnation counts only if no
 * other was seen since the request was sent.
 */
function tell(told: Told, bootId: string, length: number, runsWhenAsked: number): void {
  if (bootId === told.bootId) told.length = Math.max(told.length, length);
  else if (runsWhenAsked === told.runs) {
    told.bootId = bootId;
    told.runs += 1;
    told.length = length;
  }
}
