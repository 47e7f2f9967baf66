/** The judge of a simulation: tells all rules of what happens. A rule throws when an invariant does not hold. */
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

/** Something that a master asks of a peer, or sends to it. */
export interface Call {
  readonly machine: Machine;
  /** The machine that is meant; another one may answer at its address. */
  readonly peer: Machine;
  readonly index: number;
  readonly master: Master;
  /** Its number among all calls, and when it was made, by the clock of the machine. */
  readonly number: number;
  readonly at: number;
  /** How many runs of the peer the master had met by then. */
  readonly runs: number;
}

/** What happens, and what rules may be told of it. */
export interface Events {
  started(machine: Machine): void;
  /** A run ends that has shown so much; so much is left on the disk. */
  leaves(machine: Machine, shown: number, left: number): void;
  crashed(machine: Machine): void;
  /** An event on a machine is over. */
  look(machine: Machine): void;
  ticked(machine: Machine): void;
  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void;

  /** A frame or a heartbeat is about to come to a node. */
  comes(to: Machine): void;
  frameAnswered(to: Machine, frame: Frame, answer: FrameAnswer): void;
  frameCame(to: Machine, frame: Frame): void;
  requestCame(to: Machine, request: HeartbeatRequest, answer: Heartbeat | Refusal): void;

  asks(call: Call, request: HeartbeatRequest): void;
  /** An answer is about to come to a master, and has come. */
  answerComes(call: Call, request: HeartbeatRequest, answer: Heartbeat): void;
  answerCame(call: Call, request: HeartbeatRequest, answer: Heartbeat): void;
  missed(call: Call, reason: string): void;
  /** An ack is about to come to a master, on a stream that is open or not any more; and has come. */
  ackComes(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  ackCame(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  probed(machine: Machine, to: Machine, outcome: object): void;
  /** A part of a log was fetched, and taken. */
  fetched(machine: Machine, master: Master, frame: Frame): void;
  /** A master goes on with a log: that of the node `from`, by the answers of others. */
  tookOver(machine: Machine, master: Master, answered: readonly string[], from: unknown): void;

  /** A master has made an append. */
  appended(machine: Machine, writer: Writer, accepted: Accepted): void;
  /** A client is told that its write concern holds. */
  answered(machine: Machine, writer: Writer, accepted: Accepted): void;
  /** A master confirms a linearizable read, which came when so many calls had been made. */
  readConfirmed(machine: Machine, master: Master, calls: number): void;
  /** Some time after the faults all nodes agree with this master. */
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
