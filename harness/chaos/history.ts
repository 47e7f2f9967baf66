/**
 * The history of a run, which is the checker's input: client requests and responses, reads, and
 * faults. It is plain data, so that tests can build histories and a failing one can be written to a
 * file. All times are in ms, from one clock, unless they are marked as times since 1970.
 */

import { type Mode, RETAIN_MESSAGES } from './clusters/cluster-kinds.ts';
import type { JsonResponse } from './http.ts';

export type WriteConcern = number | 'majority' | 'all';
export type ReadConcern = 'local' | 'majority' | 'linearizable';

/** A response of any status that reports a message's seq and the nodes that store it. */
export interface Receipt {
  readonly status: number;
  readonly seq: number;
  readonly epoch: number;
  readonly count: number;
  readonly acked: readonly string[];
  readonly pending: readonly string[];
  /** When the client received the response. */
  readonly at: number;
  /** For a bulk request: when the client knew that every append had its seq. */
  readonly takenAt?: number | undefined;
  /** False if the node that received the request is known to be the master. */
  readonly mayBeForwarded?: boolean;
  /** The master. `incarnation` refers to the node that received the request. */
  readonly node: string;
  readonly incarnation: number;
}

/** Alternatives, each a set of tags that must all be present. */
export type Filter = readonly (readonly string[])[];

export interface TaggedEntry {
  readonly seq: number;
  readonly text: string;
  readonly tags: readonly string[];
}

/** The `unless` of an append. */
export interface Condition {
  readonly tags: Filter;
  /** A seq or a `Log-Position`. */
  readonly after?: number | string;
  /** With a position: the newest match that the writer had read. It is not sent. */
  readonly seen?: TaggedEntry | undefined;
}

/** One message or batch that a client appends, with the receipts of all attempts. */
export interface Append {
  /** The idempotency key; null for an append that is never retried. */
  readonly key: string | null;
  /** The messages. Each is unique within the run. */
  readonly texts: readonly string[];
  /** One list per message. */
  readonly tags?: readonly (readonly string[])[] | undefined;
  readonly unless?: Condition;
  /** Whether other appends may use the same key, as the results of one message do. */
  readonly isKeyShared?: boolean;
  readonly w: WriteConcern;
  readonly firstSentAt: number;
  readonly receipts: Receipt[];
  /**
   * `open`: unknown. `acknowledged`: 200 or 201. `rejected`: its only attempt got a 4xx, 503 or 507
   * without `"appended": true`. `conflict`: its last attempt got 412, or 422 for a shared key; an
   * earlier attempt may still take effect.
   */
  outcome: 'open' | 'acknowledged' | 'rejected' | 'conflict';
}

/**
 * An attempt that needs an immediate response, even if other appends in its bulk request wait: a
 * retry of an acknowledged append, or a rejected append.
 */
export interface ImmediateAttempt {
  readonly what: string;
  /** Since when the master has known the result, unless it restarted. */
  readonly since: number;
  readonly sentAt: number;
  /** When the client received the response or timed out. */
  readonly at: number;
}

/** One page of a list read, or the entries that already existed when a tail connected. */
export interface Read {
  readonly concern: ReadConcern;
  readonly node: string;
  /** The node's incarnation. */
  readonly incarnation: number;
  readonly sentAt: number;
  readonly at: number;
  /** Null if the response has no log id. */
  readonly logId: string | null;
  readonly epoch: number;
  /** The log length that the node reported for this read concern. */
  readonly length: number;
  readonly from: number;
  /** A read from seq 1 has `TRIMMED` in place of trimmed entries. */
  readonly texts: readonly string[];
}

/** A filtered page, and an unfiltered page that ends at the same `Log-Position`. */
export interface FilteredRead {
  readonly node: string;
  readonly filter: Filter;
  /** Whether `count` was sent as `last` or as `limit`. */
  readonly isLast: boolean;
  readonly count: number;
  /** The entries of the filtered page, from where `all` begins. */
  readonly found: readonly TaggedEntry[];
  readonly all: readonly TaggedEntry[];
}

/** A message that a pull returned, and what its worker did with it. */
export interface Delivery {
  readonly seq: number;
  readonly text: string;
  /** When the pull was sent, and when it returned. */
  readonly sentAt: number;
  readonly at: number;
  /** The entry's `time`, and the true time at which the pull returned, both in ms since 1970. */
  readonly time: number;
  readonly wallTime: number;
  snooze?: Snooze;
  /** The append of the result, which is also in `appends`. */
  result?: Append;
  /** When the ack was first sent, and when a pull with the ack returned 200. */
  ackSentAt?: number;
  ackedAt?: number;
}

export interface Snooze {
  readonly retryMs: number;
  /** When the worker decided on it, just before it was first sent. */
  readonly sentAt: number;
  /** When a pull with the snooze returned 200, and did not report it as expired. */
  confirmedAt?: number;
}

/** From the confirmation of a pause until the resume was first sent. */
export interface Pause {
  readonly from: number;
  to: number;
}

/** A confirmed reset. */
export interface Reset {
  /** When it was first sent, and when it was confirmed. */
  readonly sentAt: number;
  readonly at: number;
  /** The bounds of the new position. They differ for `since` and for `"end"`. */
  readonly low: number;
  readonly high: number;
  readonly hasNewKeys: boolean;
}

/** At this time the consumer reported that no message before this seq was unfinished. */
export interface Checkpoint {
  readonly at: number;
  readonly before: number;
}

/** An operator's request that failed, but may still be on its way to the master. */
export interface Stray {
  readonly path: string;
  readonly sentAt: number;
  readonly at: number;
}

export interface Consumer {
  readonly name: string;
  readonly settings: {
    readonly tags: Filter;
    readonly orderBy: string | null;
    readonly holdRetention: boolean;
    readonly delayMs?: number;
  };
  /** In the order of their arrival. */
  readonly deliveries: Delivery[];
  readonly pauses: Pause[];
  readonly resets: Reset[];
  readonly checkpoints: Checkpoint[];
  readonly strays: Stray[];
  /** How many dead letters were retried. */
  retried: number;
  /** The count that the consumer reported at the end. */
  skipped: number;
}

export function emptyConsumer(name: string, settings: Consumer['settings']): Consumer {
  const lists = { deliveries: [], pauses: [], resets: [], checkpoints: [], strays: [] };
  return { name, settings, ...lists, retried: 0, skipped: 0 };
}

/** All events of one tail, across reconnects. */
export interface Tail {
  readonly reader: string;
  /** Whether the tail receives committed entries only. */
  readonly isCommitted: boolean;
  /** The received events, in order. */
  readonly received: TailEvent[];
  /** The log reconstructed from the events, with resets applied. */
  readonly log: readonly string[];
}

/** One event of a tail: an entry, or a reset that invalidates the entries from `reset` on. */
export type TailEvent = { readonly at: number } & (
  | { readonly seq: number; readonly text: string; readonly reset?: undefined }
  | { readonly reset: number; readonly reason: 'cut' | 'other-log' | 'trimmed' }
);

/** A period during which a node was affected by a fault. */
export interface Interval {
  readonly node: string;
  readonly what: string;
  readonly from: number;
  /** Infinity while it lasts. */
  to: number;
}

/** A period during which a node's wall clock was ahead by `offsetMs`, or behind if that is negative. */
export interface Skew extends Interval {
  readonly offsetMs: number;
}

/** A member list, and the earliest time at which it may have taken effect. */
export interface MemberList {
  readonly from: number;
  readonly members: readonly string[];
}

/** A restart of a fixed master, up to the time it started serving. */
export interface Recovery {
  readonly incarnation: number;
  readonly from: number;
  /** When the master was seen serving, or was killed before that; Infinity while it recovers. */
  to: number;
}

/** A violation, found during the run or by the checker. */
export interface Finding {
  readonly name: string;
  readonly detail: string;
}

/** A client's trim request. */
export interface Trim {
  readonly sentAt: number;
  /** The first seq to keep. */
  readonly before: number;
  /** Whether the request returned 200: all reachable nodes have trimmed. */
  isDone: boolean;
}

export interface History {
  readonly mode: Mode;
  readonly nodes: readonly string[];
  /** The fixed master; null with elections. */
  readonly master: string | null;
  /** All member lists, in order. */
  readonly lists: MemberList[];
  /** Whether retention is on. Nodes may then trim entries whose appends are still being retried. */
  readonly isRetained: boolean;
  readonly appends: Append[];
  readonly knowns: ImmediateAttempt[];
  readonly reads: Read[];
  readonly filteredReads: FilteredRead[];
  readonly tails: Tail[];
  readonly consumers: Consumer[];
  readonly trims: Trim[];
  /** Kills and stops. The node loses its memory at some point between the signal and its exit. */
  readonly kills: Interval[];
  /** Periods during which a node was down, frozen or behind a broken link. */
  readonly outages: Interval[];
  /** Faults of disks: `what` is `wiped`, `full`, or `failed sync`, which lasts until the restart. */
  readonly diskFaults: Interval[];
  readonly skews: Skew[];
  /** Recoveries of a fixed master. */
  readonly recoveries: Recovery[];
  /** Times of convergence: all nodes had the same log and were complete, and the master knew it. */
  readonly agreements: number[];
  /**
   * Times at which faults exceeded the fault model and voided the durability guarantee: more than
   * majority - 1 members had lost their memory at once, or a second master ran.
   */
  readonly voids: number[];
  readonly findings: Finding[];
  /** Each node's log after the last fault, with `TRIMMED` in place of trimmed entries. */
  readonly final: Map<string, readonly string[]>;
}

export function emptyHistory(
  mode: Mode,
  nodes: readonly string[],
  master: string | null,
  members = nodes,
): History {
  return {
    mode,
    nodes,
    master,
    lists: [{ from: 0, members }],
    isRetained: RETAIN_MESSAGES !== '',
    appends: [],
    knowns: [],
    reads: [],
    filteredReads: [],
    tails: [],
    consumers: [],
    trims: [],
    kills: [],
    outages: [],
    diskFaults: [],
    skews: [],
    recoveries: [],
    agreements: [],
    voids: [],
    findings: [],
    final: new Map(),
  };
}

/** Placeholder for a trimmed message in a final log or a tail's log. */
export const TRIMMED = '(trimmed)';

/** The log in a response, padded with `TRIMMED` from seq 1 up to its `Log-Start`. */
export function parseWholeLog({ headers, body }: JsonResponse): string[] {
  const trimmed = new Array<string>(Number(headers['log-start']) - 1).fill(TRIMMED);
  return [...trimmed, ...(body as string[])];
}

/**
 * The first index at which `texts`, starting at seq `from`, differ from `log`, or -1. Trimmed
 * entries match anything.
 */
export function findDifference(texts: readonly string[], log: readonly string[], from = 1): number {
  return texts.findIndex((text, index) => {
    const inLog = log[from - 1 + index];
    return text !== inLog && text !== TRIMMED && inLog !== TRIMMED;
  });
}

/** The number of acks that a write concern requires in a cluster of `nodes`. */
export function requiredNodes(w: WriteConcern, nodes: number): number {
  if (w === 'all') return nodes;
  return w === 'majority' ? Math.floor(nodes / 2) + 1 : w;
}

/** Whether a majority of the members at that time had acknowledged the entry. */
export function isAckedByMajority({ acked, pending }: Receipt): boolean {
  return acked.length > pending.length;
}

/**
 * The highest seq up to which no append is still being retried. Every pending append was first sent
 * after a majority had stored this entry, so it comes later in the log.
 */
export function acknowledgedUpTo(history: History): number {
  const open = history.appends.filter(({ key, outcome }) => key !== null && outcome === 'open');
  const since = Math.min(...open.map(({ firstSentAt }) => firstSentAt));
  return history.appends
    .flatMap(({ receipts }) => receipts)
    .filter((receipt) => receipt.at < since && isAckedByMajority(receipt))
    .reduce((max, { seq, count }) => Math.max(max, seq + count - 1), 0);
}

/** Quotes and abbreviates a message for a report. */
export function brief(text: string | undefined): string {
  if (text === undefined) return 'nothing';
  return `'${text.length > 40 ? `${text.slice(0, 40)}...` : text}'`;
}

export function describeEntry({ text, seq }: Pick<TaggedEntry, 'text' | 'seq'>): string {
  return `${brief(text)} at seq ${seq}`;
}
