/**
 * What clients append to a master. An append that repeats an earlier one gets the position of that one; a new
 * one is checked against the limits and written. Both are answered at once if `w` nodes hold them, and
 * wait for that otherwise.
 */

import type {
  WaitEnd,
  Waiter,
  WriteConcern,
  WriteConcernTracker,
} from './concerns/write-concern.ts';
import { bytesOfKey } from './log/idempotency.ts';
import { bytesOf } from './log/log.ts';
import type { PackedMessages } from './log/messages.ts';
import type { Replica } from './log/replica.ts';
import type { Prepare } from './protocol.ts';
import type { Refusal } from './refusal.ts';

export interface AppendLimits {
  /** Bytes of memory the log and its keys may take; 0 for no limit. */
  readonly logBytesMax: number;
  /** Clients that may wait at once. */
  readonly waitingMax: number;
}

export interface AppendRequest {
  readonly messages: PackedMessages;
  /** How many nodes must hold the messages before the answer. */
  readonly w: WriteConcern;
  readonly key: string | null;
  /** Appends that travel together: each message is one, with a key of its own in place of `key`. None was used before. */
  readonly keys?: readonly string[];
  /** It is made only if the log has so many messages when it gets its position; null or none: in any case. */
  readonly expectedLength?: number | null;
  /** When to stop waiting, on the core's clock; Infinity for never. */
  readonly deadline: number;
}

/** An append that was accepted (or repeats one): its position, and the wait if it is not over yet. */
export interface Accepted {
  readonly kind: 'accepted';
  readonly seq: number;
  readonly count: number;
  readonly w: number;
  readonly isDuplicate: boolean;
  readonly wait: Waiter | WaitEnd;
}

/** Entries that have their position, and who must hold them: `concern` as it was asked for, `w` as a number of nodes. */
interface Place extends Pick<Accepted, 'seq' | 'count' | 'w' | 'isDuplicate'> {
  readonly concern: WriteConcern;
}

export class Appends {
  readonly #limits: AppendLimits;
  readonly #replica: Replica;
  readonly #tracker: WriteConcernTracker;

  constructor(limits: AppendLimits, replica: Replica, tracker: WriteConcernTracker) {
    this.#limits = limits;
    this.#replica = replica;
    this.#tracker = tracker;
  }

  /** Whether no more may wait. */
  get isCrowded(): boolean {
    return this.#tracker.waiting >= this.#limits.waitingMax;
  }

  /** Answers an append whose key was used before; null if it was not, or there is no key. */
  repeat(
    { messages, key, deadline, w: concern }: AppendRequest,
    w: number,
    now: number,
    onEnd: (end: WaitEnd) => void,
  ): Accepted | Refusal | null {
    const earlier = key === null ? undefined : this.#replica.keys.find(key);
    if (earlier === undefined) return null;
    const { log } = this.#replica;
    const count = messages.ends.length;
    // The first messages of a batch may be trimmed, when its last ones are not yet.
    const trimmed = earlier.seq === log.start ? Math.max(0, count - earlier.count) : 0;
    const seq = earlier.seq - trimmed;
    const isSame = earlier.count + trimmed === count && log.differsAt(seq, messages) === null;
    if (!isSame || seq < 1) {
      return { kind: 'refused', problem: 'idempotency-key-reused', seq: earlier.seq };
    }
    return this.accept({ seq, count, w, concern, isDuplicate: true }, deadline, now, onEnd);
  }

  /** Writes at the end of the log, or refuses and changes nothing. */
  write(
    request: AppendRequest,
    w: number,
    leadership: Prepare,
    now: number,
    time: number,
  ): Refusal | null {
    const { messages, key, keys: own = [], deadline, expectedLength = null } = request;
    const { length } = this.#replica.log;
    if (expectedLength !== null && expectedLength !== length) {
      return { kind: 'refused', problem: 'length-differs', length };
    }
    const willWait = (w > 1 || !this.#replica.isDurableAtOnce) && deadline > now;
    const refusal = this.#refusalOfSize(request) ?? (willWait ? this.#refusalToWait() : null);
    if (refusal !== null) return refusal;
    const seq = length + 1;
    const keys =
      key === null
        ? own.map((one, i) => [seq + i, one] as const)
        : messages.ends.map((_, i) => [seq + i, key] as const);
    // A clock that is set back, or that of another master, must not make times fall.
    const times = [[0, time && Math.max(time, this.#replica.log.newestTime)]] as const;
    const { bytes, ends } = messages;
    const isWritten = this.#replica.append({ bytes, ends, times }, leadership, keys);
    return isWritten ? null : { kind: 'refused', problem: 'disk-full' };
  }

  /** Answers for entries that have their position: at once, or with a waiter. */
  accept(
    { concern, ...place }: Place,
    deadline: number,
    now: number,
    onEnd: (end: WaitEnd) => void,
  ): Accepted | Refusal {
    const { seq, count, w } = place;
    const accepted = { kind: 'accepted', ...place } as const;
    const last = seq + count - 1;
    if (this.#tracker.isAckedBy(last, w)) return { ...accepted, wait: 'holds' };
    // Members may have left since the entry was appended.
    if (deadline <= now || w > this.#tracker.nodes) return { ...accepted, wait: 'time-is-up' };
    const refusal = this.#refusalToWait();
    // A repeat is in the log all the same.
    if (refusal !== null) return place.isDuplicate ? { ...refusal, appended: true } : refusal;
    const wait: Waiter = { seq: last, w, concern, deadline, since: now, onEnd };
    this.#tracker.add(wait);
    return { ...accepted, wait };
  }

  #refusalOfSize({ messages, key, keys = [] }: AppendRequest): Refusal | null {
    const { logBytesMax } = this.#limits;
    if (logBytesMax === 0) return null;
    const used = this.#replica.bytes;
    const own = key === null ? keys : [key];
    const more = own.reduce((sum, one) => sum + bytesOfKey(one), bytesOf(messages));
    if (used + more <= logBytesMax) return null;
    return { kind: 'refused', problem: 'log-full', limit: logBytesMax, used };
  }

  #refusalToWait(): (Refusal & { readonly problem: 'overloaded' }) | null {
    if (!this.isCrowded) return null;
    return { kind: 'refused', problem: 'overloaded', limit: this.#limits.waitingMax };
  }
}
