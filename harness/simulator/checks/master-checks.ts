/**
 * Records every response that each master receives, and every length that each node acknowledges.
 * From that independent record it checks which acks a master counts, when it acknowledges clients,
 * and when it accepts appends.
 */

import type { SecondaryHealth } from '../../../src/lib/protocol/cluster/secondary-health.ts';
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import type { Waiter } from '../../../src/lib/server/core/concerns/write-concern.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Ack,
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import { TIMES, WAITING_MAX } from '../world/config.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer, SentAppends } from './checker.ts';
import { must } from './invariant-ids.ts';
import { isNewer, majorityOf } from './oracle.ts';

/**
 * The longest time from a peer's last response until it must be Unhealthy: one gap between
 * requests, the required timeouts, and a margin.
 */
const DETECTION_MS =
  TIMES.unhealthyAfterMisses * Math.max(TIMES.heartbeatIntervalMs, TIMES.heartbeatTimeoutMs) +
  TIMES.heartbeatTimeoutMs +
  1000;

/** What one peer has reported to a master. */
interface PeerRecord {
  /** The machine at this peer index; null until the master has sent it a request. */
  peer: Machine | null;
  bootId: string;
  incarnations: number;
  /** The length of this master's log that this incarnation has acknowledged. */
  length: number;
  /** The highest length in any response of the peer, for any log. */
  highestLength: number;
  /** The time of its last response, in simulation time. */
  respondedAt: number;
  /** The number of consecutive missed heartbeats. */
  misses: number;
  /** The master's view just before the last response. */
  wasHealthy: boolean;
  wasRecovering: boolean;
}

interface MasterRecord {
  readonly peers: PeerRecord[];
  /** The master's acked lengths after the previous event, each with its incarnation. */
  acked: readonly { readonly bootId: string; readonly length: number }[];
  /** Whether the master has received a newer ballot. */
  hasSeenNewer: boolean;
  /** Whether one of its requests was routed to the wrong machine. */
  wasMisrouted: boolean;
  /** How many peer restarts it has detected. */
  restarts: number;
  restartsBefore: number;
  /** Its commit index after the previous event, or at takeover. */
  committed: number;
  /** The waiting clients. */
  readonly waiters: Set<Waiter>;
}

export class MasterChecks implements Observer {
  readonly #world: World;
  readonly #records = new WeakMap<Master, MasterRecord>();
  /** By ballot and incarnation: the highest length acknowledged under that ballot. */
  readonly #ackedLengths = new Map<string, Map<string, number>>();

  constructor(world: World) {
    this.#world = world;
  }

  #getRecord(master: Master): MasterRecord {
    let record = this.#records.get(master);
    if (record === undefined) {
      record = {
        peers: Array.from({ length: master.nodes - 1 }, emptyPeerRecord),
        acked: [],
        hasSeenNewer: false,
        wasMisrouted: false,
        restarts: 0,
        restartsBefore: 0,
        committed: 0,
        waiters: new Set(),
      };
      this.#records.set(master, record);
    }
    return record;
  }

  #getPeerRecord({ master, index }: Pick<Call, 'master' | 'index'>): PeerRecord {
    const { peers } = this.#getRecord(master);
    // Read replicas may have joined since.
    while (peers.length <= index) peers.push(emptyPeerRecord());
    return peers[index] as PeerRecord;
  }

  countIncarnations(master: Master, index: number): number {
    return this.#getPeerRecord({ master, index }).incarnations;
  }

  // --- responses to a master ---------------------------------------------------------------------

  misrouted({ node }: Machine): void {
    if (node.master !== null) this.#getRecord(node.master).wasMisrouted = true;
  }

  sawNewerBallot(master: Master): void {
    this.#getRecord(master).hasSeenNewer = true;
  }

  logged(machine: Machine, event: string): void {
    const { node } = machine;
    if (event === 'became-complete') this.#becameComplete(machine);
    const isRestart = event === 'secondary-restarted' && node.master !== null;
    if (isRestart) this.#getRecord(node.master).restarts += 1;
  }

  tookOver({ node }: Machine, master: Master): void {
    this.#getRecord(master).committed = node.committed;
  }

  /** Records the peer at this index; read replicas get the next indices when they join. */
  heartbeatSent(call: Call): void {
    this.#getPeerRecord(call).peer = call.peer;
  }

  missed({ master, index }: Call): void {
    this.#getPeerRecord({ master, index }).misses += 1;
  }

  beforeResponse(call: Call, { prepare }: HeartbeatRequest, response: HeartbeatResponse): void {
    const { machine, master, peer } = call;
    const reported = this.#getPeerRecord(call);
    const { leadership } = master;
    const isCounted = leadership !== null && isLogMatched(prepare, response);
    recordReport(reported, response.bootId, isCounted ? response.length : 0, call.incarnations);
    reported.highestLength = Math.max(reported.highestLength, response.length);
    const isOurs = !hasLog(response) || response.logId === (leadership ?? prepare)?.logId;
    if (isOurs || leadership === null) reported.respondedAt = this.#world.now;
    reported.misses = isOurs && response.nodeId === peer.id ? 0 : Number.POSITIVE_INFINITY;
    reported.wasHealthy = findPeerHealth(machine, master, peer)?.status === 'Healthy';
    reported.wasRecovering = leadership === null;
  }

  afterResponse(call: Call, { prepare }: HeartbeatRequest, response: HeartbeatResponse): void {
    const { machine, master, peer } = call;
    const { leadership } = master;
    const record = this.#getRecord(master);
    const reported = this.#getPeerRecord(call);
    if (reported.wasRecovering || response.logId !== leadership?.logId) return;
    const { epoch, prepareReply } = response;
    if (isNewer({ epoch, writer: prepareReply?.writer ?? '' }, leadership))
      record.hasSeenNewer = true;
    if (master.fencedBy !== null || record.wasMisrouted) return;
    const known = findPeerHealth(machine, master, peer);
    if (known === undefined) return;
    const isRetried = known.lag === 0 || (known.nextAttemptInMs ?? 0) === 0;
    const isBack = !reported.wasHealthy && known.status === 'Healthy';
    must(
      'replication-resumes',
      !isBack || isRetried,
      `${machine.id}: a secondary is back, but replication did not resume at once`,
    );
    const isKnown = isLogMatched(prepare, response) && reported.bootId === response.bootId;
    const isRepaired = !isKnown || known.length >= response.length;
    must('replication-resumes', isRepaired, `${machine.id}: a heartbeat did not repair a lost ack`);
  }

  beforeAck(
    { master, index, incarnations }: Call,
    { part }: Frame,
    ack: Ack,
    isOpen: boolean,
  ): void {
    const record = this.#getRecord(master);
    record.restartsBefore = record.restarts;
    // The logs are not compared until the whole epoch list has arrived, so the length does not
    // count yet.
    const length = part?.hasMore ? 0 : ack.length;
    if (!isOpen) return;
    const reported = this.#getPeerRecord({ master, index });
    recordReport(reported, ack.bootId, length, incarnations);
    reported.highestLength = Math.max(reported.highestLength, length);
  }

  afterAck({ machine, master, peer }: Call, frame: Frame, ack: Ack, isOpen: boolean): void {
    const { part, from, messages } = frame;
    const { restarts, restartsBefore } = this.#getRecord(master);
    const hasLanded = !part?.hasMore && ack.length >= from + messages.ends.length - 1;
    // A new incarnation gets an immediate attempt instead of a backoff.
    if (!hasLanded || restarts !== restartsBefore || !isOpen) return;
    const { failures = 0, lag = 0 } = findPeerHealth(machine, master, peer) ?? {};
    // A secondary with a full disk can still acknowledge a frame without entries.
    if (messages.ends.length === 0 && lag > 0) return;
    must(
      'replication-resumes',
      failures === 0,
      `${machine.id}: an ack did not reset the failure count`,
    );
  }

  // --- acknowledged lengths ----------------------------------------------------------------------

  frameResponded(_to: Machine, frame: Frame, response: FrameResponse): void {
    if (response.kind === 'rejected' || response.ack.isLogMatched === false) return;
    this.#recordAck(response.ack.bootId, frame, response.ack.length);
  }

  afterRequest(
    _to: Machine,
    { prepare }: HeartbeatRequest,
    response: HeartbeatResponse | Rejection,
  ): void {
    if (prepare === null || 'kind' in response || !isLogMatched(prepare, response)) return;
    this.#recordAck(response.bootId, prepare, response.length);
  }

  /**
   * A node that becomes complete must have everything that its earlier incarnations acknowledged,
   * because the master still counts those acks.
   */
  #becameComplete({ id, node: { epoch, secondary } }: Machine): void {
    for (const [bootId, length] of this.#ackedLengths.get(`${epoch}/${secondary.writer}`) ?? []) {
      const isKept = parseNodeId(bootId) !== id || secondary.length >= length;
      const message = `${id} is complete with ${secondary.length} entries, but ${bootId} acknowledged ${length}`;
      must('completeness-flag', isKept, message);
    }
  }

  /** Records that an incarnation acknowledged this length under this ballot. */
  #recordAck(bootId: string, ballot: Ballot, length: number): void {
    const name = `${ballot.epoch}/${ballot.writer}`;
    const lengths = this.#ackedLengths.get(name) ?? new Map<string, number>();
    this.#ackedLengths.set(name, lengths.set(bootId, Math.max(lengths.get(bootId) ?? 0, length)));
  }

  /**
   * The incarnations that have acknowledged the entry at `seq` and everything that this master took
   * over. As in Raft, copies of entries from older epochs do not count on their own.
   */
  findHolders({ node }: Machine, seq: number): readonly string[] {
    const master = node.master as Master;
    const { epoch, writer } = master.leadership as Ballot;
    const upTo = Math.max(seq, (node.log.epochs.at(-1)?.firstSeq ?? 1) - 1);
    const holders = node.secondary.length >= upTo ? [node.bootId] : [];
    for (const [bootId, length] of this.#ackedLengths.get(`${epoch}/${writer}`) ?? []) {
      if (length >= upTo && this.#world.cluster.isVoter(master, bootId)) holders.push(bootId);
    }
    return holders;
  }

  /**
   * The number of distinct nodes among these incarnations. After misrouting, an ended incarnation
   * may count in addition.
   */
  #countNodes({ node }: Machine, holders: readonly string[]): number {
    const { wasMisrouted } = this.#getRecord(node.master as Master);
    return wasMisrouted ? holders.length : new Set(holders.map(parseNodeId)).size;
  }

  clientAcked(machine: Machine, { texts }: SentAppends, { seq: first, w }: Accepted): void {
    const seq = first + texts.length - 1;
    const holders = this.findHolders(machine, seq);
    const message = `${machine.id}: seq ${seq} is on ${holders}, but was acknowledged with w=${w}`;
    // The master itself must always be one of the holders.
    const isHere = holders.includes(machine.node.bootId);
    must('write-concern-met', isHere && this.#countNodes(machine, holders) >= w, message);
  }

  waits(master: Master, waiter: Waiter): void {
    this.#getRecord(master).waiters.add(waiter);
  }

  ended(master: Master, waiter: Waiter): void {
    this.#getRecord(master).waiters.delete(waiter);
  }

  // --- after each event --------------------------------------------------------------------------

  afterEvent(machine: Machine): void {
    const { id, node, clock } = machine;
    const { master } = node;
    if (master === null) return;
    const record = this.#getRecord(master);
    const isFenced = master.fencedBy !== null;
    must(
      'fencing-is-permanent',
      isFenced || !record.hasSeenNewer,
      `${id}: saw a newer ballot, but is not fenced`,
    );
    must(
      'waits-complete',
      !isFenced || master.waiting === 0,
      `${id}: fenced, but clients are still waiting`,
    );
    must('bounded', master.waiting <= WAITING_MAX, `${id}: the waiting clients exceed the limit`);
    for (const waiter of record.waiters) this.#checkWaiter(machine, master, waiter);
    this.#checkAcked(machine, record, [...master.secondaries(clock), ...master.readers(clock)]);
    if (master.leadership === null) return;
    if (node.committed > record.committed) {
      record.committed = node.committed;
      const count = this.#countNodes(machine, this.findHolders(machine, node.committed));
      const message = `${id} committed seq ${node.committed}, but only ${count} nodes have acknowledged it in this epoch`;
      must('committed-is-final', count >= majorityOf(master.nodes), message);
    }
    // Only for a fixed master: an elected master without a majority steps down instead.
    if (node.members === null && !isFenced) this.#checkQuorum(machine, master, record);
  }

  /** A client waits only while its write concern is unmet and its deadline has not passed. */
  #checkWaiter({ id, clock, graceUntil }: Machine, master: Master, waiter: Waiter): void {
    const { seq, w, deadline } = waiter;
    const { acked } = master.holders(seq);
    const isSatisfied = acked.length >= w && acked.includes(id);
    must(
      'waits-complete',
      !isSatisfied,
      `${id}: w=${w} is met at seq ${seq}, but the client still waits`,
    );
    const isLate = clock > deadline + 1 && this.#world.now >= graceUntil;
    must('waits-complete', !isLate, `${id}: a client is waiting past its deadline`);
  }

  /**
   * An acked length never exceeds what was reported, and never decreases within an incarnation. A
   * recovering or fenced master counts no acks, and shows a length that the peer has reported.
   */
  #checkAcked(machine: Machine, record: MasterRecord, known: readonly SecondaryHealth[]): void {
    const { id, node } = machine;
    const { hasSeenNewer, wasMisrouted, acked: before } = record;
    const isReplicating = node.master?.leadership !== null && node.master?.fencedBy === null;
    record.acked = record.peers.map((reported) => {
      const { peer: other, bootId } = reported;
      const { length = 0, nextAttemptInMs } = known.find((health) => health.id === other?.id) ?? {};
      must(
        'acked-length-matches-acks',
        length <= (isReplicating ? reported.length : reported.highestLength),
        `${id}: an acked length exceeds the reported length`,
      );
      const isBounded = (nextAttemptInMs ?? 0) <= TIMES.backoffMaxMs;
      must('bounded', isBounded, `${id}: the backoff exceeds its limit`);
      const peer = other?.node;
      const isCurrent = !hasSeenNewer && peer?.bootId === bootId && peer.logId === node.logId;
      return { bootId: isCurrent && isReplicating ? bootId : '', length };
    });
    for (const [index, { bootId, length }] of record.acked.entries()) {
      const last = before[index];
      if (bootId === '' || wasMisrouted || last?.bootId !== bootId) continue;
      const isKept = length >= last.length;
      must('acked-length-matches-acks', isKept, `${id}: the acked length of ${bootId} decreased`);
    }
  }

  /**
   * A master rejects appends after a long time without a quorum, and accepts them while it has one.
   */
  #checkQuorum(
    { id, graceUntil }: Machine,
    master: Master,
    { peers, wasMisrouted }: MasterRecord,
  ): void {
    const { now, profile } = this.#world;
    if (!profile.quorumAppend || now < graceUntil) return;
    const majority = majorityOf(master.nodes);
    const responding = peers.filter(({ misses }) => misses < TIMES.unhealthyAfterMisses).length;
    const status = master.status();
    if (!wasMisrouted && 1 + responding >= majority) {
      must('appends-need-quorum', status !== 'read-only', `${id}: read-only despite a quorum`);
    }
    const recent = peers.filter(({ respondedAt }) => respondedAt >= now - DETECTION_MS).length;
    if (1 + recent >= majority) return;
    this.#world.reached('read-only');
    must('appends-need-quorum', status === 'read-only', `${id}: not read-only without a quorum`);
    const isRejecting = master.writeRejection() !== null;
    must('appends-need-quorum', isRejecting, `${id}: accepts appends without a quorum`);
  }
}

function emptyPeerRecord(): PeerRecord {
  const never = { respondedAt: Number.NEGATIVE_INFINITY, misses: Number.POSITIVE_INFINITY };
  const flags = { wasHealthy: false, wasRecovering: true };
  return {
    peer: null,
    bootId: '',
    incarnations: 0,
    length: 0,
    highestLength: 0,
    ...never,
    ...flags,
  };
}

function findPeerHealth(
  { clock }: Machine,
  master: Master,
  { id }: Machine,
): SecondaryHealth | undefined {
  return [...master.secondaries(clock), ...master.readers(clock)].find(
    (health) => health.id === id,
  );
}

function parseNodeId(bootId: string): string {
  return bootId.split('/')[0] as string;
}

/** Whether a node reports that it has accepted a frame of some log. */
export function hasLog(response: HeartbeatResponse | undefined): response is HeartbeatResponse {
  return (
    response !== undefined && (response.length > 0 || (response.prepareReply?.lastEpoch ?? 0) > 0)
  );
}

function isLogMatched(prepare: Prepare | null, { prepareReply }: HeartbeatResponse): boolean {
  return prepare !== null && prepareReply?.isLogMatched === true;
}

/**
 * Records a report that is about to reach the master. A different incarnation counts only if no
 * other was seen since the request was sent.
 */
function recordReport(
  reported: PeerRecord,
  bootId: string,
  length: number,
  incarnationsAtSend: number,
): void {
  if (bootId === reported.bootId) reported.length = Math.max(reported.length, length);
  else if (incarnationsAtSend === reported.incarnations) {
    reported.bootId = bootId;
    reported.incarnations += 1;
    reported.length = length;
  }
}
