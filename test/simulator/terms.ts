/**
 * Records the responses that each candidate and elected master receives: who promised, whose disk
 * counts, and who responded when. Elections, membership changes, reads and step-downs are checked
 * against that independent record.
 */

import { type Ballot, compareBallots, isSameBallot } from '../../src/lib/core/ballot.ts';
import type { Master } from '../../src/lib/core/master.ts';
import { compareLists, type MemberList, names } from '../../src/lib/core/member-list.ts';
import type { Ack, Frame, Heartbeat, HeartbeatRequest } from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import type { FrameAnswer } from '../../src/lib/core/secondary.ts';
import type { Commitments } from './commitments.ts';
import { TIMES } from './config.ts';
import { must } from './invariant-ids.ts';
import type { Call, Rules } from './judge.ts';
import { diskOf } from './lists.ts';
import type { Machine } from './machine.ts';
import { hasLog } from './masters.ts';
import { majorityOf } from './oracle.ts';
import type { World } from './world.ts';

/** How late an elected master may run its quorum check, in ms. */
const LOOK_MS = 300;
const NEVER = { number: 0, at: Number.NEGATIVE_INFINITY };

interface Told {
  bootId: string;
  disk: string | null;
  answered: Pick<Call, 'number' | 'at'>;
}

interface Term {
  /** By member: the incarnation that reported to the candidate that it has no log. */
  readonly empty: Map<string, string>;
  readonly told: Map<string, Told>;
  readonly promises: Map<string, Heartbeat>;
  /**
   * By disk id, while following this master: the acknowledged length, and in `lists` the newest
   * member list.
   */
  readonly held: Map<string, number>;
  readonly lists: Map<string, MemberList>;
  /** The master's machine, and the last member list that it wrote; null before it takes over. */
  machine: Machine | null;
  list: MemberList | null;
  /** Its commit index after the previous event. */
  committed: number;
  wasComplete: boolean;
  tookOverAt: number;
}

export class Terms implements Rules {
  readonly #world: World;
  readonly #commitments: Commitments;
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
  constructor(world: World, commitments: Commitments, onList: (machine: Machine) => void) {
    this.#world = world;
    this.#commitments = commitments;
    this.#onList = onList;
  }

  #termOf(master: Master): Term {
    let term = this.#terms.get(master);
    if (term === undefined) {
      term = {
        empty: new Map(),
        told: new Map(),
        promises: new Map(),
        held: new Map(),
        lists: new Map(),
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
    return names(this.#listOf(master), bootId.split('/')[0] as string, disk);
  }

  #listOf(master: Master): MemberList {
    return this.#termOf(master).machine?.node.memberList as MemberList;
  }

  look(machine: Machine): void {
    const { node, clock } = machine;
    if (node.memberList !== this.#known.get(machine)) {
      this.#known.set(machine, node.memberList);
      this.#onList(machine);
    }
    const term = node.master && this.#termOf(node.master);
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
    const seats = ({ members }: MemberList) => members.map((one) => `${one.id}=${one.disk}`);
    const gone = seats(before).filter((seat) => !seats(after).includes(seat));
    const come = seats(after).filter((seat) => !seats(before).includes(seat));
    const isVacancy = [...gone, ...come].some((seat) => seat.endsWith('=null'));
    const mayReplace = isVacancy || before.members.length % 2 === 0;
    const isOne =
      gone.length <= 1 && come.length <= 1 && (gone.length + come.length < 2 || mayReplace);
    must(
      'one-seat-at-a-time',
      isOne,
      `${id}: ${seats(before)} changed to ${seats(after)} in one step`,
    );
    const own = node.secondary.length;
    const needed = Math.max(term.committed, (node.log.epochs.at(-1)?.firstSeq ?? 1) - 1);
    const majority = majorityOf(before.members.length);
    const count = (isSo: (disk: string) => boolean) =>
      before.members.filter((one) => one.disk !== null && (one.id === id || isSo(one.disk))).length;
    const holders =
      count((disk) => (term.held.get(disk) ?? -1) >= needed) - (own >= needed ? 0 : 1);
    const informed = count((disk) => {
      const list = term.lists.get(disk);
      return list !== undefined && compareLists(list, before) >= 0;
    });
    const what = `${id} changed ${seats(before)}, but only ${informed} have that list and ${holders} have the committed log`;
    must('admitted-by-rule', Math.min(informed, holders) >= majority, what);
    const there = after.members.filter(({ id: one, disk }) => {
      return one === id || (disk !== null && term.told.get(one)?.disk === disk);
    });
    const electable = there.length >= majorityOf(after.members.length);
    must(
      'electable-list',
      electable,
      `${id} wrote ${seats(after)}, but only ${there.length} of those disks have responded`,
    );
    const more = after.members.length - before.members.length;
    if (more !== 0) this.#world.reached(more > 0 ? 'members-more' : 'members-less');
  }

  asks({ machine, peer, master }: Call, request: HeartbeatRequest): void {
    const term = this.#termOf(master);
    const { node } = machine;
    term.wasComplete = node.isComplete;
    term.machine = machine;
    const isFirst = machine === this.#world.machines[0];
    const mayStand = node.log.epochs.length > 0 || isFirst || machine.lossesAccepted > 0;
    must(
      'no-second-log',
      mayStand,
      `${machine.id} campaigns without a log, but is not the first member`,
    );
    if (request.isBirth) {
      const others = this.#world.cluster.members.filter((one) => one !== machine);
      const isTold = others.every(({ id }) => term.empty.has(id));
      const isSameRun = [null, term.empty.get(peer.id)].includes(request.bootId);
      const isBirth = isTold && isSameRun && node.log.epochs.length === 0;
      must(
        'no-second-log',
        isBirth,
        `${machine.id} bootstraps a log, but another member may have one`,
      );
    }
    if (request.isCandidate || request.handover === undefined) return;
    const isOpen = node.isHandingOver;
    must(
      'handover-to-the-whole',
      isOpen,
      `${machine.id} offers a leadership transfer that has ended`,
    );
    if (!peer.isUp || request.bootId !== peer.node.bootId) return;
    // Use the master's list: the peer may learn from this very request that it is a member.
    const isMember = names(this.#listOf(master), peer.id, diskOf(peer));
    const isWhole = isMember && peer.node.secondary.length >= node.length;
    must(
      'handover-to-the-whole',
      isWhole,
      `${machine.id} offers leadership to ${peer.id}, which is not an in-sync member`,
    );
  }

  answerComes(call: Call, request: HeartbeatRequest, answer: Heartbeat): void {
    const { peer, master } = call;
    const { prepare, isCandidate, bootId: asked } = request;
    const term = this.#termOf(master);
    const { prepareReply, bootId } = answer;
    const { disk = null, list } = answer;
    if (answer.nodeId !== peer.id) return;
    const ballot = { epoch: answer.epoch, writer: prepareReply?.writer ?? '' };
    const { leadership } = master;
    if (leadership !== null && disk !== null && isSameBallot(ballot, leadership)) {
      const known = term.lists.get(disk);
      const isNewer = !known || (list !== undefined && compareLists(list, known) > 0);
      if (list !== undefined && isNewer) term.lists.set(disk, list);
      if (prepareReply?.isLogMatched) this.#holds(term, disk, answer.length);
    }
    if (isCandidate) {
      if (prepare === null && !hasLog(answer)) term.empty.set(peer.id, bootId);
      if (answer.master !== undefined) this.#world.reached('there-is-a-master');
      const isMeant = answer.master === undefined && bootId === asked;
      const isPromise = prepare !== null && prepareReply?.writer === prepare.writer;
      if (isMeant && isPromise) term.promises.set(peer.id, answer);
    } else if (prepare !== null && compareBallots(ballot, prepare) > 0) return;
    const known = term.told.get(peer.id);
    const isNew = known?.bootId !== bootId;
    if (isNew && known !== undefined) this.#world.reached('one-member-across-restart');
    // A prepare reply that arrives after the takeover counts like a heartbeat response: it shows no
    // newer ballot.
    const isLate = prepare !== null && master.leadership !== null;
    const answered = isCandidate && !isLate ? NEVER : call;
    term.told.set(peer.id, { bootId, disk, answered });
  }

  ackComes({ master }: Call, { part }: Frame, { bootId, length }: Ack): void {
    const disk = this.#disks.get(bootId);
    if (disk !== undefined && !part?.hasMore) this.#holds(this.#termOf(master), disk, length);
  }

  #holds({ held }: Term, disk: string, length: number): void {
    held.set(disk, Math.max(held.get(disk) ?? -1, length));
  }

  /**
   * A master may serve a read only if a majority of the listed disks responded to requests sent
   * after the read arrived.
   */
  readConfirmed(machine: Machine, master: Master, asked: number): void {
    const list = this.#listOf(master);
    const since = [...this.#termOf(master).told].filter(([id, { disk, answered }]) => {
      return answered.number > asked && names(list, id, disk);
    });
    const isMajority = 1 + since.length >= majorityOf(list.members.length);
    const what = `${machine.id} served a read that only ${since.length} other members confirmed`;
    must('linearizable', isMajority, what);
  }

  /** Records the disk id that the node reports. */
  requestCame({ node }: Machine, _request: HeartbeatRequest, answer: Heartbeat | Refusal): void {
    if (!('kind' in answer) && answer.disk !== undefined) this.#disks.set(node.bootId, answer.disk);
  }

  /**
   * Detects a node that accepts a frame from a ballot older than the one it had promised before
   * losing its disk.
   */
  frameAnswered(machine: Machine, frame: Frame, { kind }: FrameAnswer): void {
    const promised = this.#forgotten.get(machine);
    if (kind === 'rejected' || promised === undefined) return;
    if (compareBallots(frame, promised) < 0) this.#world.reached('promise-forgotten');
  }

  crashed(machine: Machine): void {
    const { node, memoryOf } = machine;
    if (memoryOf.get(node.bootId) === machine.memory) return;
    this.#forgotten.set(machine, machine.ballot);
  }

  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void {
    if (event === 'elected') this.#elected(machine, machine.node.master as Master);
    if (event === 'handover-over' && 'reason' in fields) this.#world.reached('handover-broke');
    if (event === 'handover-over' && 'to' in fields) this.#world.reached('handover-done');
    const isCandidate = machine.node.role !== 'secondary';
    if (event === 'log-cut' && isCandidate) this.#world.reached('candidate-cut');
  }

  tookOver({ node: { log, logId } }: Machine): void {
    if (this.#lengthBefore === log.length) this.#world.reached('masters-write-nothing');
    this.#lengthBefore = log.length;
    const isShown = log.length <= this.#commitments.lengthOf(logId);
    if (!isShown && log.epochs.length > 1) this.#world.reached('older-epoch-uncommitted');
  }

  /**
   * An election needs promises from a majority of complete members. A bootstrap needs promises from
   * all members, none of which has a log.
   */
  #elected(machine: Machine, master: Master): void {
    const { node } = machine;
    const term = this.#termOf(master);
    term.tookOverAt = machine.clock;
    term.machine = machine;
    const list = node.memberList as MemberList;
    term.list = list;
    const { leadership } = master;
    const isOwn = leadership !== null && isSameBallot(leadership, list);
    must(
      'admitted-by-rule',
      isOwn,
      `${machine.id} took over without rewriting the member list under its ballot`,
    );
    if (machine.lossesAccepted > 0) return;
    const nodes = list.members.length;
    const promises = [...term.promises.values()];
    const votes = [...term.promises].filter(
      ([id, one]) => names(list, id, one.disk ?? null) && one.logId === node.logId,
    );
    const isNewest = votes.every(([, one]) => {
      return !hasLog(one) || one.list === undefined || compareLists(one.list, list) <= 0;
    });
    must('takeover-by-rule', isNewest, `${machine.id} was elected with an outdated member list`);
    const isElected = term.wasComplete && 1 + votes.length >= majorityOf(nodes);
    const isBirth = promises.length === nodes - 1 && !promises.some(hasLog) && !term.wasComplete;
    const what = `${machine.id} took over with only ${promises.length} promises and ${votes.length} votes`;
    must('takeover-by-rule', isElected || isBirth, what);
    if (isElected && votes.length < promises.length) this.#world.reached('incomplete-no-vote');
  }

  /**
   * A master steps down if a majority, or its own disk, has not responded within the election
   * timeout.
   */
  ticked(machine: Machine): void {
    this.look(machine);
    const { node, clock } = machine;
    if (node.role !== 'master') return;
    const term = this.#termOf(node.master as Master);
    const since = clock - TIMES.electionTimeoutMs - LOOK_MS;
    const { members } = this.#listOf(node.master as Master);
    const mustHave = majorityOf(members.length) - 1;
    const told = members.flatMap(({ id }) => term.told.get(id) ?? []);
    // Members that lost their disks count too: while they catch up, no other master could be
    // elected.
    const heard = told.filter(({ answered }) => answered.at >= since);
    const hasMajority = heard.length >= mustHave || term.tookOverAt >= since;
    must(
      'steps-down',
      hasMajority,
      `${machine.id} is still the master without a responding majority`,
    );
    const isSynced = (this.#syncedAt.get(machine) ?? clock) >= since;
    must('steps-down', isSynced, `${machine.id} is still the master although its disk hangs`);
  }
}
