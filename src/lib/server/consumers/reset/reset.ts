/** What a reset does to a consumer's state. A replay shares its target and its idempotency key. */

import type { Replica } from '../../core/log/replica.ts';
import type { Rejection } from '../../core/rejection.ts';
import { hashToPrefix } from '../delivery/idempotency-keys.ts';
import type { ConsumerState } from '../table/state.ts';
import { addReplayedRange } from './replayed-ranges.ts';

/** How many resets and replays of one consumer are recognized when they are retried. */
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

/** The requests that a consumer recognizes once it has applied this one. */
export function rememberRequest(
  { reset }: ConsumerState,
  { idempotencyKey, fingerprint }: ResetRequest,
): string[] {
  const request = hashToPrefix(idempotencyKey) + hashToPrefix(fingerprint);
  return [...(reset?.requests ?? []), request].slice(-RESETS_KEPT);
}

/** The salt for a request with `newKeys`. */
export function deriveKeySalt(
  { generation }: ConsumerState,
  { idempotencyKey }: ResetRequest,
): string {
  return hashToPrefix(`${generation + 1}/${idempotencyKey}`);
}

/** The fields that a reset to `next` replaces. The new generation expires all earlier delivery ids. */
export function buildReset(
  state: ConsumerState,
  request: ResetRequest,
  next: number,
): Partial<ConsumerState> {
  const { target, hasNewKeys } = request;
  const generation = state.generation + 1;
  const earlierSalts = hasNewKeys ? undefined : state.reset?.earlierSalts;
  const record = {
    from: 'from' in target && target.from !== 'end' ? target.from : 1,
    keySalt: hasNewKeys ? deriveKeySalt(state, request) : (state.reset?.keySalt ?? ''),
    requests: rememberRequest(state, request),
    ...(earlierSalts && { earlierSalts }),
  };
  const range = { from: next, before: state.next };
  const reset = hasNewKeys ? record : addReplayedRange(record, state, range);
  const waiting = state.settings.orderBy === null ? null : 0;
  return { generation, reset, next, open: new Map(), countedTo: 0, ahead: 0, waiting };
}
