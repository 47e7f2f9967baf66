/**
 * Checks leader stickiness against an independent record of each machine's last master contact. A
 * member with a live master neither promises a candidate nor campaigns, unless that master is
 * transferring leadership.
 */

import { type Ballot, isSameBallot } from '../../../src/lib/server/core/ballot.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../../src/lib/server/core/rpc.ts';
import { TIMES } from '../world/config.ts';
import { REFUSED } from '../world/connection-errors.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer } from './checker.ts';
import { must } from './invariant-ids.ts';

interface Contact extends Ballot {
  readonly id: string;
  readonly bootId: string;
  at: number;
}

/** The state of a machine just before a request arrives. */
interface Before {
  readonly ballot: Ballot;
  readonly isMaster: boolean;
  readonly contact: Contact | null;
}

export class StickinessChecks implements Observer {
  readonly #world: World;
  readonly #contacts = new Map<Machine, Contact>();
  #before: Before | null = null;

  constructor(world: World) {
    this.#world = world;
  }

  /** The master that contacted this machine within the election timeout; null if there is none. */
  findLiveMaster(machine: Machine): Contact | null {
    const contact = this.#contacts.get(machine);
    const isLate = contact === undefined || machine.clock >= contact.at + TIMES.electionTimeoutMs;
    // A member that cannot connect to its master drops it as soon as the stream ends.
    const isLost = /^this node cannot reach/.test(machine.node.noMasterReason(machine.clock) ?? '');
    return isLate || isLost ? null : contact;
  }

  started(machine: Machine): void {
    this.#contacts.delete(machine);
  }

  /** Expired contact is dropped for good, so that a late frame cannot renew it. */
  afterEvent(machine: Machine): void {
    if (this.findLiveMaster(machine) === null) this.#contacts.delete(machine);
  }

  beforeDelivery(to: Machine): void {
    this.#before = {
      ballot: to.ballot,
      isMaster: to.node.role === 'master',
      contact: this.findLiveMaster(to),
    };
  }

  afterRequest(
    to: Machine,
    request: HeartbeatRequest,
    response: HeartbeatResponse | Rejection,
  ): void {
    const { prepare, sender, bootId, isCandidate, handover } = request;
    const { ballot, isMaster, contact } = this.#before as Before;
    if (prepare === null || (bootId !== null && bootId !== to.node.bootId)) return;
    if ('kind' in response || sender === undefined || !isSameBallot(prepare, to.ballot)) return;
    if (!isCandidate) {
      const { epoch, writer } = prepare;
      this.#contacts.set(to, { id: sender.id, bootId: sender.bootId, epoch, writer, at: to.clock });
      return;
    }
    if (isSameBallot(prepare, ballot)) return;
    const mayPromise = isMaster
      ? isSameBallot(handover, ballot)
      : contact === null || isSameBallot(handover, contact);
    const status = isMaster ? 'is the master' : `follows ${contact?.id}`;
    must(
      'sticky-master',
      mayPromise,
      `${to.id} ${status}, but promised ${sender.id} epoch ${prepare.epoch}`,
    );
    this.#contacts.delete(to);
  }

  /**
   * A candidate sends a prepare only if it has no live master, or that master is transferring
   * leadership to it.
   */
  heartbeatSent({ machine }: Call, { isCandidate, prepare, handover }: HeartbeatRequest): void {
    if (!isCandidate || prepare === null || machine.pendingAcceptLoss > 0) return;
    const contact = this.findLiveMaster(machine);
    const mayCampaign = contact === null || isSameBallot(handover, contact);
    must(
      'sticky-master',
      mayCampaign,
      `${machine.id} sent a prepare while following ${contact?.id}`,
    );
  }

  afterFrame(to: Machine, frame: Frame): void {
    if (frame.bootId !== undefined && frame.bootId !== to.node.bootId) return;
    const contact = this.#contacts.get(to);
    if (contact === undefined) return;
    const ballot = to.ballot;
    // A frame from a newer master deposes the previous one.
    if (!isSameBallot(contact, ballot)) this.#contacts.delete(to);
    else if (isSameBallot(frame, ballot)) contact.at = to.clock;
  }

  logged(machine: Machine, event: string, { reason }: Readonly<Record<string, unknown>>): void {
    if (
      event === 'stepped-down' &&
      reason === 'no majority responded within the election timeout'
    ) {
      this.#world.reached('no-majority');
      if (machine.hungUntil > this.#world.now) this.#world.reached('master-disk-hangs');
      const isFollowed = this.#world.running.some((other) => {
        return other !== machine && this.findLiveMaster(other)?.id === machine.id;
      });
      if (isFollowed) this.#world.reached('step-down-while-followed');
    }
    if (
      event === 'stepped-down' &&
      `${reason}`.startsWith('too few members can reach this master')
    ) {
      this.#world.reached('unreachable-master-steps-down');
    }
    const isOver = event === 'elected' || event === 'not-elected' || event === 'stepped-down';
    if (isOver) this.#contacts.delete(machine);
  }

  probed(machine: Machine, to: Machine, outcome: object): void {
    const contact = this.findLiveMaster(machine);
    if (contact === null || contact.id !== to.id) return;
    const isGone = 'bootId' in outcome ? outcome.bootId !== contact.bootId : outcome === REFUSED;
    if (isGone) this.#contacts.delete(machine);
  }
}
