/**
 * Checks leader stickiness against an independent record of each machine's last master contact. A
 * member with a live master neither promises a candidate nor campaigns, unless that master is
 * transferring leadership.
 */

import { type Ballot, isSameBallot } from '../../src/lib/core/ballot.ts';
import type { Frame, Heartbeat, HeartbeatRequest } from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import { TIMES } from './config.ts';
import { REFUSED } from './failures.ts';
import { must } from './invariant-ids.ts';
import type { Call, Rules } from './judge.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

interface Heard extends Ballot {
  readonly id: string;
  readonly bootId: string;
  at: number;
}

/** The state of a machine just before a request arrives. */
interface Before {
  readonly ballot: Ballot;
  readonly isMaster: boolean;
  readonly heard: Heard | null;
}

export class Stickiness implements Rules {
  readonly #world: World;
  readonly #heard = new Map<Machine, Heard>();
  #before: Before | null = null;

  constructor(world: World) {
    this.#world = world;
  }

  /** The master that contacted this machine within the election timeout; null if there is none. */
  heardBy(machine: Machine): Heard | null {
    const heard = this.#heard.get(machine);
    const isLate = heard === undefined || machine.clock >= heard.at + TIMES.electionTimeoutMs;
    // A member that cannot connect to its master drops it as soon as the stream ends.
    const isLost = /^this node cannot reach/.test(machine.node.noMasterReason(machine.clock) ?? '');
    return isLate || isLost ? null : heard;
  }

  started(machine: Machine): void {
    this.#heard.delete(machine);
  }

  /** Expired contact is dropped for good, so that a late frame cannot renew it. */
  look(machine: Machine): void {
    if (this.heardBy(machine) === null) this.#heard.delete(machine);
  }

  comes(to: Machine): void {
    this.#before = {
      ballot: to.ballot,
      isMaster: to.node.role === 'master',
      heard: this.heardBy(to),
    };
  }

  requestCame(to: Machine, request: HeartbeatRequest, answer: Heartbeat | Refusal): void {
    const { prepare, sender, bootId, isCandidate, handover } = request;
    const { ballot, isMaster, heard } = this.#before as Before;
    if (prepare === null || (bootId !== null && bootId !== to.node.bootId)) return;
    if ('kind' in answer || sender === undefined || !isSameBallot(prepare, to.ballot)) return;
    if (!isCandidate) {
      const { epoch, writer } = prepare;
      this.#heard.set(to, { id: sender.id, bootId: sender.bootId, epoch, writer, at: to.clock });
      return;
    }
    if (isSameBallot(prepare, ballot)) return;
    const isListening = isMaster
      ? isSameBallot(handover, ballot)
      : heard === null || isSameBallot(handover, heard);
    const who = isMaster ? 'is the master' : `follows ${heard?.id}`;
    must(
      'sticky',
      isListening,
      `${to.id} ${who}, but promised ${sender.id} epoch ${prepare.epoch}`,
    );
    this.#heard.delete(to);
  }

  /**
   * A candidate sends a prepare only if it has no live master, or that master is transferring
   * leadership to it.
   */
  asks({ machine }: Call, { isCandidate, prepare, handover }: HeartbeatRequest): void {
    if (!isCandidate || prepare === null || machine.lossesAccepted > 0) return;
    const heard = this.heardBy(machine);
    const mayStand = heard === null || isSameBallot(handover, heard);
    must('sticky', mayStand, `${machine.id} sent a prepare while following ${heard?.id}`);
  }

  frameCame(to: Machine, frame: Frame): void {
    if (frame.bootId !== undefined && frame.bootId !== to.node.bootId) return;
    const heard = this.#heard.get(to);
    if (heard === undefined) return;
    const ballot = to.ballot;
    // A frame from a newer master deposes the previous one.
    if (!isSameBallot(heard, ballot)) this.#heard.delete(to);
    else if (isSameBallot(frame, ballot)) heard.at = to.clock;
  }

  logged(machine: Machine, event: string, { reason }: Readonly<Record<string, unknown>>): void {
    if (
      event === 'stepped-down' &&
      reason === 'no majority responded within the election timeout'
    ) {
      this.#world.reached('no-majority');
      if (machine.hungUntil > this.#world.now) this.#world.reached('master-disk-hangs');
      const isHeard = this.#world.running.some((other) => {
        return other !== machine && this.heardBy(other)?.id === machine.id;
      });
      if (isHeard) this.#world.reached('no-quorum-but-heard');
    }
    if (
      event === 'stepped-down' &&
      `${reason}`.startsWith('too few members can reach this master')
    ) {
      this.#world.reached('left-by-an-unreachable-master');
    }
    const isOver = event === 'elected' || event === 'not-elected' || event === 'stepped-down';
    if (isOver) this.#heard.delete(machine);
  }

  probed(machine: Machine, to: Machine, outcome: object): void {
    const heard = this.heardBy(machine);
    if (heard === null || heard.id !== to.id) return;
    const isGone = 'bootId' in outcome ? outcome.bootId !== heard.bootId : outcome === REFUSED;
    if (isGone) this.#heard.delete(machine);
  }
}
