/**
 * Dispatches the events of a simulation to all observers. An observer throws when an invariant is
 * violated.
 */
import type { Accepted } from '../../src/lib/core/appends.ts';
import type { Master } from '../../src/lib/core/master.ts';
import type { Ack, Frame, Heartbeat, HeartbeatRequest } from '../../src/lib/core/protocol.ts';
import type { Refusal } from '../../src/lib/core/refusal.ts';
import type { FrameAnswer } from '../../src/lib/core/secondary.ts';
import { Commitments } from './commitments.ts';
import { Logs } from './logs.ts';
import type { Machine } from './machine.ts';
import { Masters } from './masters.ts';
import { Nodes } from './nodes.ts';
import { Recoveries } from './recoveries.ts';
import type { World } from './world.ts';
import type { Writer } from './writer.ts';

/** A request or a frame that a master sends to a peer. */
export interface Call {
  readonly machine: Machine;
  /** The intended recipient; another machine may respond at its address. */
  readonly peer: Machine;
  readonly index: number;
  readonly master: Master;
  /** The sequence number among all calls. `at` is the send time on the sender's clock. */
  readonly number: number;
  readonly at: number;
  /** How many incarnations of the peer the master had seen at send time. */
  readonly runs: number;
}

/** The events that observers can handle. */
export interface Events {
  started(machine: Machine): void;
  /** An incarnation crashed with `shown` visible entries, and `left` entries remain on its disk. */
  leaves(machine: Machine, shown: number, left: number): void;
  crashed(machine: Machine): void;
  /** A machine has finished handling an event. */
  look(machine: Machine): void;
  ticked(machine: Machine): void;
  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void;

  /** A frame or a heartbeat is about to be delivered to a node. */
  comes(to: Machine): void;
  frameAnswered(to: Machine, frame: Frame, answer: FrameAnswer): void;
  frameCame(to: Machine, frame: Frame): void;
  requestCame(to: Machine, request: HeartbeatRequest, answer: Heartbeat | Refusal): void;

  asks(call: Call, request: HeartbeatRequest): void;
  /**
   * Called before a heartbeat response is delivered to a master; `afterResponse` follows the
   * delivery.
   */
  answerComes(call: Call, request: HeartbeatRequest, answer: Heartbeat): void;
  answerCame(call: Call, request: HeartbeatRequest, answer: Heartbeat): void;
  missed(call: Call, reason: string): void;
  /**
   * Called before an ack is delivered to a master, on an open or closed stream; `afterAck` follows
   * the delivery.
   */
  ackComes(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  ackCame(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  probed(machine: Machine, to: Machine, outcome: object): void;
  /** A recovering master has accepted a fetched frame. */
  fetched(machine: Machine, master: Master, frame: Frame): void;
  /**
   * A master has taken over with the log of node `from`, based on the responses of `responders`.
   */
  tookOver(machine: Machine, master: Master, answered: readonly string[], from: unknown): void;

  /** A master has accepted an append. */
  appended(machine: Machine, writer: Writer, accepted: Accepted): void;
  /** An append was acknowledged to its client. */
  answered(machine: Machine, writer: Writer, accepted: Accepted): void;
  /** A master has confirmed a linearizable read, which arrived when `calls` calls had been made. */
  readConfirmed(machine: Machine, master: Master, calls: number): void;
  /** After the faults have ended, all nodes have converged on this master. */
  converged(master: Machine): void;
}

export type Rules = Partial<Events>;

export class Judge {
  readonly commitments: Commitments;
  readonly logs: Logs;
  readonly masters: Masters;
  readonly recoveries: Recoveries;
  readonly rules: readonly Rules[];

  constructor(world: World) {
    this.commitments = new Commitments(world);
    this.logs = new Logs();
    this.masters = new Masters(world);
    this.recoveries = new Recoveries(world);
    this.rules = [
      ...world.cluster.rulesWith(this),
      new Nodes(world),
      this.logs,
      this.masters,
      this.recoveries,
      this.commitments,
      ...world.tails,
    ];
  }

  tell<Name extends keyof Events>(name: Name, ...about: Parameters<Events[Name]>): void {
    for (const rules of this.rules) {
      (rules[name] as ((...about: Parameters<Events[Name]>) => void) | undefined)?.(...about);
    }
  }
}
