/**
 * Invariants of every node, whatever its role: its promised ballot, its completeness, and that it
 * ignores requests for other incarnations.
 */

import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import type { MemberList } from '../../../src/lib/server/core/member-list.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer } from './checker.ts';
import { must, mustEqual } from './invariant-ids.ts';
import { isNewer } from './oracle.ts';

export class NodeChecks implements Observer {
  readonly #world: World;
  /** The state of a machine just before a delivery. */
  #before: readonly unknown[] = [];
  #list: MemberList | null = null;
  /** By incarnation: its log id, completeness and member list after the previous event. */
  readonly #complete = new Map<
    Machine['node'],
    { logId: string | null; isComplete: boolean; list: MemberList | null }
  >();
  /**
   * The newest ballot of each machine, and the data generation or incarnation for which it is
   * binding.
   */
  readonly #ballots = new Map<Machine, Ballot & { readonly since: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  afterEvent(machine: Machine): void {
    this.#checkBallot(machine);
    this.#checkCompleteness(machine);
  }

  /** A machine's ballot never decreases while it keeps its data. */
  #checkBallot(machine: Machine): void {
    const { node, generation, incarnation, id, disk } = machine;
    // With a full disk or without syncs, a promise may exist only in memory.
    const isKept = this.#world.profile.disk === 'always' && !disk.wasFull;
    const since = isKept ? generation : -incarnation;
    const ballot = { ...machine.ballot, since };
    const before = this.#ballots.get(machine);
    const hasDecreased = before?.since === since && isNewer(before, ballot);
    must(
      'ballot-monotonic',
      !hasDecreased,
      `${id} went back from epoch ${before?.epoch} to ${node.epoch}`,
    );
    this.#ballots.set(machine, ballot);
  }

  /**
   * A node that starts a log is incomplete, and a complete node would still be complete after a
   * crash.
   */
  #checkCompleteness(machine: Machine): void {
    const { node, id } = machine;
    const { logId, isComplete, master, memberList: list } = node;
    const before = this.#complete.get(node);
    const isKnown = before?.logId === logId && before.list === list;
    if (isKnown && before.isComplete === isComplete) return;
    this.#complete.set(node, { logId, isComplete, list });
    // A new member list may have removed it.
    const isLost = before?.isComplete && !isComplete && isKnown;
    must('completeness-flag', !isLost, `${id}: became incomplete with the same log`);
    if (before === undefined || !isComplete) return;
    // A secondary may accept its first frame, and a master may take over, in the same step that
    // starts the log.
    const isRecovering = node.members === null && master !== null && master.leadership === null;
    const hasBegun = before.logId !== logId && isRecovering;
    must('completeness-flag', !hasBegun, `${id}: complete right after starting a log`);
    if (before.isComplete || this.#world.profile.disk === 'none') return;
    const isKept = this.#world.cluster.countsOnDisk(machine);
    must('completeness-flag', isKept, `${id}: complete in memory, but not on disk`);
  }

  crashedWithDisk({ id }: Machine, visible: number, left: number): void {
    const isKept = this.#world.profile.disk !== 'always' || left >= visible;
    must('visible-entries-durable', isKept, `${id}: visible entries were lost in a crash`);
  }

  tookOver({ id, node }: Machine): void {
    must('completeness-flag', node.isComplete, `${id}: incomplete after taking over`);
  }

  // --- requests for other incarnations -----------------------------------------------------------

  beforeDelivery(to: Machine): void {
    this.#list = to.node.memberList;
    this.#before = captureState(to);
  }

  frameResponded({ id, node }: Machine, { bootId }: Frame, { kind }: FrameResponse): void {
    const isAddressed = bootId === undefined || bootId === node.bootId;
    const message = `${id}: accepted a stream for another incarnation`;
    must('stale-incarnation-ignored', isAddressed || kind === 'rejected', message);
  }

  afterFrame(to: Machine, { bootId }: Frame): void {
    if (bootId === undefined || bootId === to.node.bootId) return;
    // With a delay or reorder fault, this frame may release an earlier one, which does change the
    // state.
    const { reorder, delayMs } = to.node.secondary.faults;
    if (!reorder && delayMs === 0) this.#mustBeUnchanged(to);
  }

  afterRequest(
    to: Machine,
    request: HeartbeatRequest,
    _response: HeartbeatResponse | Rejection,
  ): void {
    const isAddressed = request.bootId === null || request.bootId === to.node.bootId;
    // A newer member list is adopted from any request.
    if (this.#list !== to.node.memberList) return;
    if (request.prepare === null || !isAddressed) this.#mustBeUnchanged(to);
  }

  #mustBeUnchanged(to: Machine): void {
    const message = `${to.id}: a poll or a request for another incarnation changed the state`;
    mustEqual('stale-incarnation-ignored', captureState(to), this.#before, message);
  }
}

function captureState({ node }: Machine): readonly unknown[] {
  const { epoch, logId, isComplete, committed, length } = node;
  return [epoch, logId, isComplete, committed, length, node.secondary.writer, node.role];
}
