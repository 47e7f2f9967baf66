/**
 * Dispatches the events of a simulation to all observers. An observer throws when an invariant is
 * violated.
 */
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Rejection } from '../../../src/lib/server/core/rejection.ts';
import type {
  Ack,
  Frame,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../../../src/lib/server/core/rpc.ts';
import type { FrameResponse } from '../../../src/lib/server/core/secondary.ts';
import type { Received } from '../clients/pull-server.ts';
import type { Unless } from '../clients/tag-workload.ts';
import { uncounted } from '../world/block-meter.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { DurabilityChecks } from './durability-checks.ts';
import type { Operation } from './linearizer.ts';
import { LogChecks } from './log-checks.ts';
import { MasterChecks } from './master-checks.ts';
import { NodeChecks } from './node-checks.ts';
import { RecoveryChecks } from './recovery-checks.ts';
import { RetentionChecks } from './retention-checks.ts';
import { TrimChecks } from './trim-checks.ts';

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
  readonly incarnations: number;
}

/** One append, or consecutive appends of a bulk request, as the client has sent them. */
export interface SentAppends {
  readonly texts: readonly string[];
  /** Whether each text is a separate append. */
  readonly isBulk: boolean;
  readonly unless: Unless | null;
  /** The input, if the append is a worker's result. */
  readonly delivery?: Received | undefined;
  readonly operation: Operation;
  keyAt(index: number): string | null;
}

/** The events that observers can handle. */
export interface Events {
  started(machine: Machine): void;
  /** An incarnation crashed with `visible` visible entries, and `left` entries remain on its disk. */
  crashedWithDisk(machine: Machine, visible: number, left: number): void;
  crashed(machine: Machine): void;
  /** A machine has finished handling an event. */
  afterEvent(machine: Machine): void;
  ticked(machine: Machine): void;
  logged(machine: Machine, event: string, fields: Readonly<Record<string, unknown>>): void;

  /** A frame or a heartbeat is about to be delivered to a node. */
  beforeDelivery(to: Machine): void;
  frameResponded(to: Machine, frame: Frame, response: FrameResponse): void;
  afterFrame(to: Machine, frame: Frame): void;
  afterRequest(
    to: Machine,
    request: HeartbeatRequest,
    response: HeartbeatResponse | Rejection,
  ): void;

  heartbeatSent(call: Call, request: HeartbeatRequest): void;
  /**
   * Called before a heartbeat response is delivered to a master; `afterResponse` follows the
   * delivery.
   */
  beforeResponse(call: Call, request: HeartbeatRequest, response: HeartbeatResponse): void;
  afterResponse(call: Call, request: HeartbeatRequest, response: HeartbeatResponse): void;
  missed(call: Call, reason: string): void;
  /**
   * Called before an ack is delivered to a master, on an open or closed stream; `afterAck` follows
   * the delivery.
   */
  beforeAck(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  afterAck(call: Call, frame: Frame, ack: Ack, isOpen: boolean): void;
  probed(machine: Machine, to: Machine, outcome: object): void;
  /** A recovering master has accepted a fetched frame. */
  fetched(machine: Machine, master: Master, frame: Frame): void;
  /**
   * A master has taken over with the log of node `from`, based on the responses of `responders`.
   */
  tookOver(machine: Machine, master: Master, responders: readonly string[], from: unknown): void;

  /** A master has accepted an append. */
  appended(machine: Machine, sent: SentAppends, accepted: Accepted): void;
  /** An append was acknowledged to its client. */
  clientAcked(machine: Machine, sent: SentAppends, accepted: Accepted): void;
  /** A master has confirmed a linearizable read, which arrived when `calls` calls had been made. */
  readConfirmed(machine: Machine, master: Master, calls: number): void;
  /** A master has accepted a client's trim to `start`. */
  trimRequested(start: number): void;
  /** After the faults have ended, all nodes have converged on this master. */
  converged(master: Machine): void;
}

export type Observer = Partial<Events>;

export class Checker {
  readonly durability: DurabilityChecks;
  readonly logs: LogChecks;
  readonly masters: MasterChecks;
  readonly recoveries: RecoveryChecks;
  readonly observers: readonly Observer[];

  constructor(world: World) {
    this.durability = new DurabilityChecks(world);
    this.logs = new LogChecks();
    this.masters = new MasterChecks(world);
    this.recoveries = new RecoveryChecks(world);
    this.observers = [
      ...world.cluster.createObservers(this),
      new NodeChecks(world),
      ...(world.consumers?.observers ?? []),
      this.logs,
      this.masters,
      this.recoveries,
      this.durability,
      new TrimChecks(world),
      new RetentionChecks(world),
      ...world.tails,
      ...(world.tags === null ? [] : [world.tags]),
    ];
  }

  emit<Name extends keyof Events>(name: Name, ...args: Parameters<Events[Name]>): void {
    uncounted(() => {
      for (const observer of this.observers) {
        (observer[name] as ((...args: Parameters<Events[Name]>) => void) | undefined)?.(...args);
      }
    });
  }
}
