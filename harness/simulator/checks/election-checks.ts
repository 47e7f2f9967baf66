/**
 * Records the responses that each candidate and elected master receives: who promised, whose disk
 * counts, and who responded when. Elections, membership changes, reads and step-downs are checked
 * against that independent record.
 */

import { type Ballot, compareBallots, isSameBallot } from '../../../src/lib/server/core/ballot.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import {
  compareLists,
  isVoter,
  type MemberList,
} from '../../../src/lib/server/core/member-list.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Ack,
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import { TIMES } from '../world/config.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer } from './checker.ts';
import type { DurabilityChecks } from './durability-checks.ts';
import { must } from './invariant-ids.ts';
import { hasLog } from './master-checks.ts';
import { diskId } from './member-lists.ts';
import { majorityOf } from './oracle.ts';

/** How late an elected master may run its quorum check, in ms. */
const CHECK_SLACK_MS = 300;
const NEVER = { number: 0, at: Number.NEGATIVE_INFINITY };

interface PeerRecord {
  bootId: string;
  disk: string | null;
  /** The last heartbeat that it responded to without a newer ballot. */
  lastConfirmed: Pick<Call, 'number' | 'at'>;
}

interface Term {
  /** By member: the incarnation that reported to the candidate that it has no log. */
  readonly empty: Map<string, string>;
  readonly peers: Map<string, PeerRecord>;
  readonly promises: Map<string, HeartbeatResponse>;
  /**
   * By disk id, while following this master: the acknowledged length, and in `lists` the newest
   * member list.
   */
  readonly ackedLengths: Map<string, number>;
  readonly lists: Map<string, MemberList>;
  /** By bootId: the call number of the newest frame that the incarnation has acknowledged. */
  readonly ackedCalls: Map<string, number>;
  /** The master's machine, and the last member list that it wrote; null before it takes over. */
  machine: Machine | null;
  list: MemberList | null;
  /** Its commit index after the previous event. */
  committed: number;
  wasComplete: boolean;
  tookOverAt: number;
}

export class ElectionChecks implements Observer {
  readonly #world: World;
  readonly #durability: DurabilityChecks;
  readonly #terms = new Map<Master, Term>();
  /** By bootId: the disk id that the incarnation reported. */
  readonly #disks = new Map<string, string>();
  readonly #syncedAt = new Map<Machine, number>();
  readonly #durable = new Map<Machine, number>();
  /** By member: the newest ballot that it had promised before it lost its data. */
  readonly #forgotten = new Map<Machine, Ballot>();

  /** The log length at the most recent takeover. */
  #lengthBefore = -1;

  /** The member list of each machine after the previous event. */
  readonly #known = new Map<Machine, MemberList | null>();
  readonly #onList: (machine: Machine) => void;

  /** @param onList is called when a machine's member list changes */
  constructor(world: World, durability: DurabilityChecks, onList: (machine: Machine) => void) {
    this.#world = world;
    this.#durability = durability;
    this.#onList = onList;
  }

  #getTerm(master: Master): Term {
    let term = this.#terms.get(master);
    if (term === undefined) {
      term = {
        empty: new Map(),
        peers: new Map(),
        promises: new Map(),
        ackedLengths: new Map(),
        lists: new Map(),
        ackedCalls: new Map(),
        machine: null,
        list: null,
        committed: 0,
        wasComplete: false,
        tookOverAt: Number.NEGATIVE_INFINITY,
      };
      this.#terms.set(master, term);
    }
    return term;
  }

  /** Whether this master's member list names the disk of this incarnation. */
  isVoter(master: Master, bootId: string): boolean {
    const disk = this.#disks.get(bootId) ?? null;
    return isVoter(this.#getMemberList(master), bootId.split('/')[0] as string, disk);
  }

  #getMemberList(master: Master): MemberList {
    return this.#getTerm(master).machine?.node.memberList as MemberList;
  }

  afterEvent(machine: Machine): void {
    const { node, clock } = machine;
    if (node.memberList !== this.#known.get(machine)) {
      this.#known.set(machine, node.memberList);
      this.#onList(machine);
    }
    const term = node.master && this.#getTerm(node.master);
    if (term) term.machine = machine;
    if (term?.list && term.list !== node.memberList) this.#changed(machine, term, term.list);
    if (term?.list) term.committed = node.committed;
    const durable = node.secondary.length;
    const isSynced = durable > (this.#durable.get(machine) ?? 0) || durable >= node.log.length;
    if (isSynced) this.#syncedAt.set(machine, clock);
    this.#durable.set(machine, durable);
  }

  /**
   * Checks a new member list: it changes at most one voter slot, and a majority of the previous
   * list has that list and all committed entries.
   */
  #changed({ id, node }: Machine, term: Term, before: MemberList): void {
    const after = node.memberList as MemberList;
    term.list = after;
    const slots = ({ members }: MemberList) =>
      members.map((member) => `${member.id}=${member.disk}`);
    const removed = slots(before).filter((slot) => !slots(after).includes(slot));
    const added = slots(after).filter((slot) => !slots(before).includes(slot));
    const isVacancy = [...removed, ...added].some((slot) => slot.endsWith('=null'));
    const mayReplace = isVacancy || before.members.length % 2 === 0;
    const isSingleChange =
      removed.length <= 1 && added.length <= 1 && (removed.length + added.length < 2 || mayReplace);
    must(
      'majorities-overlap',
      isSingleChange,
      `${id}: ${slots(before)} changed to ${slots(after)} in one step`,
    );
    const localLength = node.secondary.length;
    const needed = Math.max(term.committed, (node.log.epochs.at(-1)?.firstSeq ?? 1) - 1);
    const majority = majorityOf(before.members.length);
    const count = (predicate: (disk: string) => boolean) =>
      before.members.filter(
        (member) => member.disk !== null && (member.id === id || predicate(member.disk)),
      ).length;
    const holders =
      count((disk) => (term.ackedLengths.get(disk) ?? -1) >= needed) -
      (localLength >= needed ? 0 : 1);
    const informed = count((disk) => {
      const list = term.lists.get(disk);
      return list !== undefined && compareLists(list, before) >= 0;
    });
    const message = `${id} changed ${slots(before)}, but only ${informed} have that list and ${holders} have the committed log`;
    must('member-change-safety', Math.min(informed, holders) >= majority, message);
    const responding = after.members.filter(({ id: member, disk }) => {
      return member === id || (disk !== null && term.peers.get(member)?.disk === disk);
    });
    const electable = responding.length >= majorityOf(after.members.length);
    must(
      'member-list-has-quorum',
      electable,
      `${id} wrote ${slots(after)}, but only ${responding.length} of those disks have responded`,
    );
    const more = after.members.length - before.members.length;
    if (more !== 0)
      this.#world.reached(more > 0 ? 'member-added-to-list' : 'member-removed-from-list');
  }

  heartbeatSent({ machine, peer, master }: Call, request: HeartbeatRequest): void {
    const term = this.#getTerm(master);
    const { node } = machine;
    term.wasComplete = node.isComplete;
    term.machine = machine;
    const isFirst = machine === this.#world.machines[0];
    const mayCampaign = node.log.epochs.length > 0 || isFirst || machine.pendingAcceptLoss > 0;
    must(
      'no-second-log',
      mayCampaign,
      `${machine.id} campaigns without a log, but is not the first member`,
    );
    if (request.isBootstrap) {
      const others = this.#world.cluster.members.filter((member) => member !== machine);
      const areAllEmpty = others.every(({ id }) => term.empty.has(id));
      const isSameIncarnation = [null, term.empty.get(peer.id)].includes(request.bootId);
      const isBootstrap = areAllEmpty && isSameIncarnation && node.log.epochs.length === 0;
      must(
        'no-second-log',
        isBootstrap,
        `${machine.id} bootstraps a log, but another member may have one`,
      );
    }
    if (request.isCandidate || request.handover === undefined) return;
    const isOpen = node.isHandingOver;
    must(
      'handover-target-in-sync',
      isOpen,
      `${machine.id} offers a leadership transfer that has ended`,
    );
    if (!peer.isUp || request.bootId !== peer.node.bootId) return;
    // Use the master's list: the peer may learn from this very request that it is a member.
    const isMember = isVoter(this.#getMemberList(master), peer.id, diskId(peer));
    const isInSync = isMember && peer.node.secondary.length >= node.length;
    must(
      'handover-target-in-sync',
      isInSync,
      `${machine.id} offers leadership to ${peer.id}, which is not an in-sync member`,
    );
  }

  beforeResponse(call: Call, request: HeartbeatRequest, response: HeartbeatResponse): void {
    const { peer, master } = call;
    const { prepare, isCandidate, bootId: addressedTo } = request;
    const term = this.#getTerm(master);
    const { prepareReply, bootId } = response;
    const { disk = null, list } = response;
    if (response.nodeId !== peer.id) return;
    const ballot = { epoch: response.epoch, writer: prepareReply?.writer ?? '' };
    const { leadership } = master;
    if (leadership !== null && disk !== null && isSameBallot(ballot, leadership)) {
      const known = term.lists.get(disk);
      const isNewer = !known || (list !== undefined && compareLists(list, known) > 0);
      if (list !== undefined && isNewer) term.lists.set(disk, list);
      if (prepareReply?.isLogMatched) this.#recordAck(term, disk, response.length);
    }
    if (isCandidate) {
      if (prepare === null && !hasLog(response)) term.empty.set(peer.id, bootId);
      if (response.master !== undefined) this.#world.reached('candidate-finds-master');
      const isAddressed = response.master === undefined && bootId === addressedTo;
      const isPromise = prepare !== null && prepareReply?.writer === prepare.writer;
      if (isAddressed && isPromise) term.promises.set(peer.id, response);
    } else if (prepare !== null && compareBallots(ballot, prepare) > 0) return;
    const known = term.peers.get(peer.id);
    const isNew = known?.bootId !== bootId;
    if (isNew && known !== undefined) this.#world.reached('one-member-across-restart');
    // A prepare reply that arrives after the takeover counts like a heartbeat response: it shows no
    // newer ballot.
    const isLate = prepare !== null && master.leadership !== null;
    const lastConfirmed = isCandidate && !isLate ? NEVER : call;
    term.peers.set(peer.id, { bootId, disk, lastConfirmed });
  }

  beforeAck({ master, number }: Call, { part }: Frame, { bootId, length }: Ack): void {
    const { ackedCalls } = this.#getTerm(master);
    ackedCalls.set(bootId, Math.max(ackedCalls.get(bootId) ?? 0, number));
    const disk = this.#disks.get(bootId);
    if (disk !== undefined && !part?.hasMore) this.#recordAck(this.#getTerm(master), disk, length);
  }

  #recordAck({ ackedLengths }: Term, disk: string, length: number): void {
    ackedLengths.set(disk, Math.max(ackedLengths.get(disk) ?? -1, length));
  }

  /**
   * A master may serve a read only if a majority of the listed disks responded to heartbeats or
   * frames sent after the read arrived.
   */
  readConfirmed(machine: Machine, master: Master, calls: number): void {
    const list = this.#getMemberList(master);
    const { peers, ackedCalls } = this.#getTerm(master);
    const since = [...peers].filter(([id, { bootId, disk, lastConfirmed }]) => {
      const newestCall = Math.max(lastConfirmed.number, ackedCalls.get(bootId) ?? 0);
      return newestCall > calls && isVoter(list, id, disk);
    });
    const isByFrame = since.some(([, { lastConfirmed }]) => lastConfirmed.number <= calls);
    if (isByFrame) this.#world.reached('read-confirmed-by-ack');
    const isMajority = 1 + since.length >= majorityOf(list.members.length);
    const message = `${machine.id} served a read that only ${since.length} other members confirmed`;
    must('linearizable', isMajority, message);
  }

  /** Records the disk id that the node reports. */
  afterRequest(
    { node }: Machine,
    _request: HeartbeatRequest,
    response: HeartbeatResponse | Rejection,
  ): void {
    if (!('kind' in response) && response.disk !== undefined)
      this.#disks.set(node.bootId, response.disk);
  }

  /**
   * Detects a node that accepts a frame from a ballot older than the one it had promised before
   * losing its disk.
   */
  frameResponded(machine: Machine, frame: Frame, { kind }: FrameResponse): void {
    const promised = this.#forgotten.get(machine);
    if (kind === 'rejected' || promised === undefined) return;
    if (compareBallots(frame, promised) < 0) this.#world.reached('promise-forgotten');
  }

  crashed(machine: Machine): void {
    const { node, generationOf } = machine;
    if (generationOf.get(node.bootId) === machine.generation) return;
    this.#forgotten.set(machine, machine.ballot);
  }

  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void {
    if (event === 'elected') this.#elected(machine, machine.node.master as Master);
    if (event === 'handover-over' && 'reason' in fields) this.#world.reached('handover-disrupted');
    if (event === 'handover-over' && 'to' in fields) this.#world.reached('handover-done');
    const isCandidate = machine.node.role !== 'secondary';
    if (event === 'log-cut' && isCandidate) this.#world.reached('candidate-truncates');
  }

  tookOver({ node: { log, logId } }: Machine): void {
    if (this.#lengthBefore === log.length) this.#world.reached('masters-write-nothing');
    this.#lengthBefore = log.length;
    const isCommitted = log.length <= this.#durability.maxCommittedLength(logId);
    if (!isCommitted && log.epochs.length > 1) this.#world.reached('older-epoch-uncommitted');
  }

  /**
   * An election needs promises from a majority of complete members. A bootstrap needs promises from
   * all members, none of which has a log.
   */
  #elected(machine: Machine, master: Master): void {
    const { node } = machine;
    const term = this.#getTerm(master);
    term.tookOverAt = machine.clock;
    term.machine = machine;
    const list = node.memberList as MemberList;
    term.list = list;
    const { leadership } = master;
    const isOwn = leadership !== null && isSameBallot(leadership, list);
    must(
      'member-change-safety',
      isOwn,
      `${machine.id} took over without rewriting the member list under its ballot`,
    );
    if (machine.pendingAcceptLoss > 0) return;
    const nodes = list.members.length;
    const promises = [...term.promises.values()];
    const votes = [...term.promises].filter(
      ([id, member]) => isVoter(list, id, member.disk ?? null) && member.logId === node.logId,
    );
    const isNewest = votes.every(([, member]) => {
      return !hasLog(member) || member.list === undefined || compareLists(member.list, list) <= 0;
    });
    must('takeover-safety', isNewest, `${machine.id} was elected with an outdated member list`);
    const isElected = term.wasComplete && 1 + votes.length >= majorityOf(nodes);
    const isBootstrap =
      promises.length === nodes - 1 && !promises.some(hasLog) && !term.wasComplete;
    const message = `${machine.id} took over with only ${promises.length} promises and ${votes.length} votes`;
    must('takeover-safety', isElected || isBootstrap, message);
    if (isElected && votes.length < promises.length) this.#world.reached('incomplete-no-vote');
  }

  /**
   * A master steps down if a majority, or its own disk, has not responded within the election
   * timeout.
   */
  ticked(machine: Machine): void {
    this.afterEvent(machine);
    const { node, clock } = machine;
    if (node.role !== 'master') return;
    const term = this.#getTerm(node.master as Master);
    const since = clock - TIMES.electionTimeoutMs - CHECK_SLACK_MS;
    const { members } = this.#getMemberList(node.master as Master);
    const mustHave = majorityOf(members.length) - 1;
    const peers = members.flatMap(({ id }) => term.peers.get(id) ?? []);
    // Members that lost their disks count too: while they catch up, no other master could be
    // elected.
    const recent = peers.filter(({ lastConfirmed }) => lastConfirmed.at >= since);
    const hasMajority = recent.length >= mustHave || term.tookOverAt >= since;
    must(
      'check-quorum',
      hasMajority,
      `${machine.id} is still the master without a responding majority`,
    );
    const isSynced = (this.#syncedAt.get(machine) ?? clock) >= since;
    must('check-quorum', isSynced, `${machine.id} is still the master although its disk hangs`);
  }
}
