/**
 * Invariants of every node, whatever its role: its promised ballot, its completeness, and that it
 * ignores requests for other incarnations.
 */

import type { Ballot } from '../../src/lib/core/ballot.ts';
import type { MemberList } from '../../src/lib/core/member-list.ts';
import type { Frame, Heartbeat, HeartbeatRequest } from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import type { FrameAnswer } from '../../src/lib/core/secondary.ts';
import { must, mustEqual } from './invariant-ids.ts';
import type { Rules } from './judge.ts';
import type { Machine } from './machine.ts';
import { isNewer } from './oracle.ts';
import type { World } from './world.ts';

export class Nodes implements Rules {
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

  look(machine: Machine): void {
    this.#lookAtBallot(machine);
    this.#lookAtComplete(machine);
  }

  /** A machine's ballot never decreases while it keeps its data. */
  #lookAtBallot(machine: Machine): void {
    const { node, memory, incarnation, id, disk } = machine;
    // With a full disk or without syncs, a promise may exist only in memory.
    const isKept = this.#world.weather.disk === 'always' && !disk.wasFull;
    const since = isKept ? memory : -incarnation;
    const ballot = { ...machine.ballot, since };
    const before = this.#ballots.get(machine);
    const isFall = before?.since === since && isNewer(before, ballot);
    must(
      'epoch-never-falls',
      !isFall,
      `${id} went back from epoch ${before?.epoch} to ${node.epoch}`,
    );
    this.#ballots.set(machine, ballot);
  }

  /**
   * A node that starts a log is incomplete, and a complete node would still be complete after a
   * crash.
   */
  #lookAtComplete(machine: Machine): void {
    const { node, id } = machine;
    const { logId, isComplete, master, memberList: list } = node;
    const before = this.#complete.get(node);
    const isKnown = before?.logId === logId && before.list === list;
    if (isKnown && before.isComplete === isComplete) return;
    this.#complete.set(node, { logId, isComplete, list });
    // A new member list may have removed it.
    const isLost = before?.isComplete && !isComplete && isKnown;
    must('complete-is-earned', !isLost, `${id}: became incomplete with the same log`);
    if (before === undefined || !isComplete) return;
    // A secondary may accept its first frame, and a master may take over, in the same step that
    // starts the log.
    const isRecovering = node.members === null && master !== null && master.leadership === null;
    const hasBegun = before.logId !== logId && isRecovering;
    must('complete-is-earned', !hasBegun, `${id}: complete right after starting a log`);
    if (before.isComplete || this.#world.weather.disk === 'none') return;
    const isKept = this.#world.cluster.countsOnDisk(machine);
    must('complete-is-earned', isKept, `${id}: complete in memory, but not on disk`);
  }

  leaves({ id }: Machine, shown: number, left: number): void {
    const isKept = this.#world.weather.disk !== 'always' || left >= shown;
    must('shown-is-durable', isKept, `${id}: visible entries were lost in a crash`);
  }

  tookOver({ id, node }: Machine): void {
    must('complete-is-earned', node.isComplete, `${id}: incomplete after taking over`);
  }

  // --- requests for other incarnations
  // -------------------------------------------------------------

  comes(to: Machine): void {
    this.#list = to.node.memberList;
    this.#before = stateOf(to);
  }

  frameAnswered({ id, node }: Machine, { bootId }: Frame, { kind }: FrameAnswer): void {
    const isMeant = bootId === undefined || bootId === node.bootId;
    const what = `${id}: accepted a stream for another incarnation`;
    must('meant-for-one-run', isMeant || kind === 'rejected', what);
  }

  frameCame(to: Machine, { bootId }: Frame): void {
    if (bootId === undefined || bootId === to.node.bootId) return;
    // With a delay or reorder fault, this frame may release an earlier one, which does change the
    // state.
    const { reorder, delayMs } = to.node.secondary.faults;
    if (!reorder && delayMs === 0) this.#mustBeAsBefore(to);
  }

  requestCame(to: Machine, request: HeartbeatRequest, _answer: Heartbeat | Refusal): void {
    const isMeant = request.bootId === null || request.bootId === to.node.bootId;
    // A newer member list is adopted from any request.
    if (this.#list !== to.node.memberList) return;
    if (request.prepare === null || !isMeant) this.#mustBeAsBefore(to);
  }

  #mustBeAsBefore(to: Machine): void {
    const what = `${to.id}: a poll or a request for another incarnation changed the state`;
    mustEqual('meant-for-one-run', stateOf(to), this.#before, what);
  }
}

function stateOf({ node }: Machine): readonly unknown[] {
  const { epoch, logId, isComplete, committed, length } = node;
  return [epoch, logId, isComplete, committed, length, node.secondary.writer, node.role];
}
