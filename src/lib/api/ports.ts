/** What the routes need of the node around them; the driver in `runtime/` provides it. */
import type { Accepted, AppendRequest } from '../core/appends.ts';
import type { ReadEnd } from '../core/concerns/read-barrier.ts';
import type { ReadConcern } from '../core/concerns/read-concern.ts';
import type { ConfirmEnd } from '../core/concerns/read-index.ts';
import type { WaitEnd, Waiter, WriteConcern } from '../core/concerns/write-concern.ts';
import type { Master } from '../core/master.ts';
import type { Member } from '../core/member-list.ts';
import type { Node } from '../core/node.ts';
import type { MasterFacts } from '../core/node-ports.ts';
import type { Heartbeat } from '../core/protocol.ts';
import type { Refusal } from '../core/refusal.ts';
import type { Role } from '../core/role.ts';
import type { WaitPreference } from '../http/headers.ts';
import { problemOf } from '../http/problems.ts';
import type { Origin } from '../http/trace.ts';
import type { ReplicationPort } from '../replication/stream-route.ts';

/** The log that a node shows. */
export type LogView = Pick<Role, 'log' | 'logId' | 'logEpoch' | 'length' | 'committed'>;

/** What is called once and later, when a wait for a write concern ends. */
export interface WaitListener {
  over(end: WaitEnd): void;
}

/** What the routes of a node need. A route may call the core itself; `after` or `tick` must follow a call that changes it. */
export interface NodePort extends ReplicationPort {
  readonly core: Node;
  /** The time on the core's clock, in ms. */
  now(): number;
  /**
   * Calls `onEnd` once, later, when `seq` is shown to readers of this concern (default `local`), when `deadline` has
   * come, or when the log was cut and the reader must look again. Null, without a call, once the node stops.
   */
  awaitShown(
    seq: number,
    deadline: number,
    onEnd: (end: ReadEnd) => void,
    concern?: ReadConcern,
  ): Waiter | null;
  cancelRead(waiter: Waiter): void;
  /** Where the master may be reached that was heard last, by the connection that it has come on; null if it does not say. */
  readonly masterFrom: string | null;
  /** How long a node may take to answer the master, in ms. */
  readonly answerMs: number;
  /** Wakes the clients whose wait is over, and sets the timer for the core's next deadline. */
  after(): void;
  /** The same, but first lets the core do all that is due. */
  tick(): void;
  /** The body of `GET /metrics`. */
  metrics(): string;
  append(request: AppendRequest, listener: WaitListener, origin: Origin): Accepted | Refusal;
  /** @param appends how many appends share this wait, for the metrics; default 0 */
  await(
    seq: number,
    w: WriteConcern,
    deadline: number,
    listener: WaitListener,
    appends?: number,
  ): Accepted | Refusal;
  /** Calls `onEnd` once, perhaps at once, when a majority has said that this node is the master still, or why none has. */
  confirmMaster(deadline: number, onEnd: (end: ConfirmEnd) => void): Refusal | null;
  /** While the master hands over: calls `onEnd` once when that is over, and returns true; else false. */
  whenHandedOver(onEnd: () => void): boolean;
  /**
   * Calls `onChange` once, later, when this is not what the node knows of the master any more, or the node stops. Returns
   * what cancels that.
   */
  whenMasterChanges(known: MasterFacts | null, onChange: () => void): () => void;
  /** The nodes that have the log and count for nothing; none if no master tells. */
  readers(): Promise<readonly Member[]>;
  /** Asks who answers at this address; changes nothing there. */
  look(url: string): Promise<Heartbeat | { readonly reason: string }>;
}

/** The master of this node; throws 421 `not-master` or 503 `no-master` if the node has another role. */
export function requireMaster(port: NodePort): Master {
  const { activeMaster } = port.core;
  if (activeMaster === null) throw problemOf(port.core.notMaster(port.now()));
  return activeMaster;
}

/** When the wait of a client with this preference ends, in ms on the core's clock; Infinity for never. */
export function deadlineOf(port: NodePort, preference: WaitPreference | null): number {
  return preference === null ? Number.POSITIVE_INFINITY : port.now() + preference.waitMs;
}
