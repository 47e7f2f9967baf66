/** The options of each call, and the request or range that is made of them. */

import type { ReadConcern as ShownConcern } from '../core/concerns/read-concern.ts';
import { isIdempotencyKey } from '../core/log/idempotency.ts';
import { READ_WAIT_MS } from '../http/limits.ts';
import type { LogReset, WriteConcern } from './receipt.ts';
import type { Retry } from './retries.ts';

export interface ClientOptions {
  /**
   * `http://host:port` or `https://host:port` of nodes, in the order in which they are read from; `host:port` and
   * `8080`, a port of this machine, are http. Appends need the master among them, so name all members where the master
   * is elected. No other URL is called.
   */
  readonly nodes: readonly string[];
  /** The `API_TOKEN` of the nodes. */
  readonly token?: string | undefined;
  /** Ends all calls of this client, with its reason. */
  readonly signal?: AbortSignal | undefined;
  /** How long a node may be silent when it should answer, in ms; default 5000. */
  readonly timeoutMs?: number;
  /** The upper bound of the first and of the longest pause between attempts, in ms; default 50 and 2000. */
  readonly backoffBaseMs?: number;
  readonly backoffMaxMs?: number;
  /**
   * Called before each pause of a call that tries again: an append, a tail, a linearizable read. So a program can say
   * for whom it waits. What it throws ends the call; pending appends share their pauses, and end together. Without it a warning of the process (`ReplicatedLogWarning`) says
   * why a call has waited for 3 s, also if the master waits for nodes that are away.
   */
  readonly onRetry?: ((retry: Retry) => void) | undefined;
  /** After how long without an entry a tail asks another node for its position, in ms; default 15000. */
  readonly tailCheckMs?: number;
}

export interface CallOptions {
  /** Ends this call, with its reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Which entries a read is shown; see `ConcernOptions`. */
export type ReadConcern = ShownConcern | 'linearizable';

export interface TailOptions extends CallOptions {
  /** As for reads; a tail cannot be linearizable. */
  readonly readConcern?: ShownConcern | undefined;
  /** The first seq; default the one with which the log begins. */
  readonly from?: number | undefined;
  /** In place of `from`: begins with so many of the newest entries; 0: with what comes next. */
  readonly last?: number | undefined;
  /** In place of `from`: begins with the first entry of this time or a later one. */
  readonly since?: Date | undefined;
  /** In place of `from`: goes on after the entry with this `id`, which this or an earlier tail gave. */
  readonly after?: string | undefined;
  /**
   * Called when entries that the tail gave are no longer in the log, or what it would give next is trimmed; then the
   * tail goes on at `reset.from`. Without it the tail ends with a LogResetError.
   */
  readonly onReset?: ((reset: LogReset) => void) | undefined;
}

export interface ConcernOptions {
  /**
   * `local` (default): all that a node shows. `majority`: what it knows to be committed, so that it cannot be lost.
   * `linearizable`: all that was acknowledged at `majority` before the read began, and nothing that is not committed.
   * A node confirms that with the master, within `waitMs`; members can, and a master.
   */
  readonly readConcern?: ReadConcern | undefined;
}

export interface WaitOptions extends CallOptions {
  /** How many nodes must hold it; default the master's `DEFAULT_W`. */
  readonly w?: WriteConcern | undefined;
  /**
   * How long to wait for them, in ms (rounded up to seconds); default without limit. For an append it counts from the call.
   * The call still lasts until a master has responded.
   */
  readonly waitMs?: number | undefined;
}

export interface AppendOptions extends WaitOptions {
  /** The idempotency key, 1 to 255 printable ASCII characters; default one that the client makes up. */
  readonly key?: string | undefined;
  /** Append only if the log has so many messages by then; else a ProblemError `length-differs` tells its length. */
  readonly expectedLength?: number | undefined;
  /**
   * Called whenever a node may have got the messages. If the call ends before that, as when every connection was
   * refused, nothing was appended. It runs in the async context of the call, and what it throws rejects only that call.
   */
  readonly onSent?: (() => void) | undefined;
}

export interface ReadOptions extends CallOptions, ConcernOptions {
  /** The first seq; default the one with which the log begins. */
  readonly from?: number | undefined;
  /** In place of `from`: so many of the newest messages, or fewer if there are fewer. */
  readonly last?: number | undefined;
  /** In place of `from`: the messages of this time, and later ones. */
  readonly since?: Date | undefined;
  /** The largest number of messages; default all. */
  readonly limit?: number | undefined;
  /** Read only from a node that shows this seq. */
  readonly minSeq?: number | undefined;
  /** Read only from a node that shows everything that this client has appended. */
  readonly afterMyWrites?: boolean | undefined;
  /**
   * How long nodes may wait until they show it, or have confirmed a linearizable read, in ms (rounded up to seconds);
   * default 5000.
   */
  readonly waitMs?: number | undefined;
}

export interface EntryOptions extends CallOptions, ConcernOptions {
  /** How long nodes may wait until they have confirmed a linearizable read, in ms (rounded up); default 5000. */
  readonly waitMs?: number | undefined;
}

/** Which entries to read, with all defaults filled in. */
export interface Range {
  /** Null: from where the log begins. */
  readonly from: number | null;
  readonly last?: number | undefined;
  readonly since?: Date | undefined;
  readonly limit?: number | undefined;
  /** Only from a node that shows this seq; 0 for any. */
  readonly minSeq: number;
  /** How long all nodes together may wait for `minSeq`, or to confirm a linearizable read, in ms. */
  readonly waitMs: number;
  readonly readConcern: ReadConcern;
  /** Only of this log; null for any. */
  readonly logId: string | null;
}

/** What a client has appended last. */
export interface Written {
  /** The highest seq of its appends to this log; 0 before the first. */
  readonly seq: number;
  /** Null if the master has not said it. */
  readonly logId: string | null;
}

/** @throws RangeError if it is not a number of ms from 0 */
export function requireWaitMs(waitMs: number): void {
  if (waitMs >= 0) return;
  throw new RangeError(`waitMs must be a number of milliseconds from 0; got ${waitMs}`);
}

/** Throws a TypeError if it is neither a text nor a list, and says how to make a text of it. */
export function requireMessages(value: unknown): void {
  if (typeof value === 'string' || Array.isArray(value)) return;
  let text = 'JSON.stringify(value)';
  if (value instanceof Promise) text = 'await value';
  else if (ArrayBuffer.isView(value)) text = 'new TextDecoder().decode(value)';
  const advice = value === undefined || value === null ? `; got ${value}` : `: append(${text})`;
  throw new TypeError(`a message must be a string${advice}`);
}

/** Throws a TypeError if no node would take this key. */
export function requireKey(key: string): void {
  if (!isIdempotencyKey(key)) {
    throw new TypeError('key must be 1 to 255 printable ASCII characters');
  }
}

/**
 * The range that the options describe.
 * @throws RangeError if `waitMs` is not a number from 0
 */
export function rangeOf(options: ReadOptions, written: Written): Range {
  const {
    from = null,
    last,
    since,
    limit,
    minSeq = 0,
    afterMyWrites = false,
    waitMs = READ_WAIT_MS,
  } = options;
  const { readConcern = 'local' } = options;
  requireWaitMs(waitMs);
  const range = { from, last, since, limit, waitMs, readConcern };
  if (!afterMyWrites) return { ...range, minSeq, logId: null };
  return { ...range, minSeq: Math.max(minSeq, written.seq), logId: written.logId };
}
