/** What a reset does to a consumer's state, and how many messages it would affect. */

import type { Replica } from '../core/log/replica.ts';
import type { Rejection } from '../core/rejection.ts';
import type { TagFilter } from '../core/tags/tags.ts';
import { hashToPrefix } from './idempotency-keys.ts';
import { BACKLOG_MAX } from './limits.ts';
import type { MeteredLog } from './metered-log.ts';
import { type ConsumerState, findFloor } from './state.ts';

/** How many resets of one consumer are recognized when they are retried. */
export const RESETS_KEPT = 16;

/** A seq, the end of the log, or the first entry since a time in ms since 1970. */
export type ResetTarget = { readonly from: number | 'end' } | { readonly since: number };

export interface ResetRequest {
  readonly target: ResetTarget;
  readonly hasNewKeys: boolean;
  /** The same in every attempt of a request. */
  readonly idempotencyKey: string;
  /** The request as it was sent. `target` may differ between attempts, if the time was relative. */
  readonly fingerprint: string;
}

/** The seq at which a consumer would continue. May read one block, and throw a `DamagedError`. */
export function resolveTarget(
  target: ResetTarget,
  { log, trimmedStart: start }: Pick<Replica, 'log' | 'trimmedStart'>,
): number | Rejection {
  if ('since' in target) return Math.max(start, log.firstSince(target.since));
  if (target.from === 'end') return log.length + 1;
  // Such a seq is usually a mistake, and the consumer would look healthy while it delivers nothing.
  if (target.from > log.length + 1)
    return { kind: 'rejected', problem: 'reset-beyond-end', length: log.length };
  return target.from < start ? { kind: 'rejected', problem: 'trimmed', start } : target.from;
}

/** Whether this request has been applied, or its key was used for another request. */
export function findEarlierReset(
  { reset }: ConsumerState,
  { idempotencyKey, fingerprint }: ResetRequest,
): 'applied' | 'reused' | null {
  const hash = hashToPrefix(idempotencyKey);
  const earlier = reset?.requests.find((request) => request.startsWith(hash));
  if (earlier === undefined) return null;
  return earlier === hash + hashToPrefix(fingerprint) ? 'applied' : 'reused';
}

/** The fields that a reset to `next` replaces. The new generation expires all earlier delivery ids. */
export function buildReset(
  state: ConsumerState,
  { target, hasNewKeys, idempotencyKey, fingerprint }: ResetRequest,
  next: number,
): Partial<ConsumerState> {
  const generation = state.generation + 1;
  const request = hashToPrefix(idempotencyKey) + hashToPrefix(fingerprint);
  const reset = {
    from: 'from' in target && target.from !== 'end' ? target.from : 1,
    keySalt: hasNewKeys
      ? hashToPrefix(`${generation}/${idempotencyKey}`)
      : (state.reset?.keySalt ?? ''),
    requests: [...(state.reset?.requests ?? []), request].slice(-RESETS_KEPT),
  };
  const waiting = state.settings.orderBy === null ? null : 0;
  return { generation, reset, next, open: new Map(), countedTo: 0, ahead: 0, waiting };
}

export interface ResetPreview {
  readonly from: number;
  /** The messages that would be delivered again. */
  readonly replayed: number;
  /** The unfinished messages that would be passed over. */
  readonly dropped: number;
}

/**
 * Begins to count what a reset to `from` would do now. Call the result until it no longer throws `Paused`.
 * The seqs of the messages that wait for a key are unknown, so they count only if all are on one side of `from`.
 */
export function beginPreview(
  state: ConsumerState,
  filter: TagFilter | null,
  from: number,
  committed: number,
): (log: MeteredLog) => ResetPreview {
  const { next } = state;
  const waiting = state.waiting ?? 0;
  let undelivered = from <= findFloor(state) ? waiting : 0;
  let dropped = from >= next ? waiting : 0;
  for (const { seq, serial } of state.open.values()) {
    if (seq < from) dropped += 1;
    else if (serial === 0) undelivered += 1;
  }
  let position = Math.min(from, next);
  const last = Math.min(Math.max(from, next) - 1, committed);
  let matches = filter === null ? Math.max(0, last + 1 - position) : 0;
  return (log) => {
    while (filter !== null && position <= last && matches < BACKLOG_MAX + undelivered) {
      const [seqs, searchedTo] = log.search(filter, position, last, BACKLOG_MAX);
      matches += seqs.length;
      position = searchedTo + 1;
    }
    const replayed = from < next ? Math.max(0, matches - undelivered) : 0;
    return {
      from,
      replayed: Math.min(replayed, BACKLOG_MAX),
      dropped: Math.min(dropped + (from < next ? 0 : matches), BACKLOG_MAX),
    };
  };
}
