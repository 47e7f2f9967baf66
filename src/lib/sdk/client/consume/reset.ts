/** The options and the results of a consumer's resets and replays, and of their previews. */

import { parseAge } from '../../../protocol/encoding/parse-time.js';
import { isRetryable } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { ResponseHead } from '../response-head.ts';

/** Where a consumer continues after a reset. */
export type ResetPosition =
  | {
      /** A seq, or `end` for messages after the reset. */
      readonly from: number | 'end';
      readonly since?: undefined;
    }
  | {
      /**
       * The first message at or after this time. A string is an RFC 3339 time with a zone, or an
       * age such as `10m`, which counts from the call by the cluster's clock.
       */
      readonly since: Date | string;
      readonly from?: undefined;
    };

export type ResetOptions = ResetPosition &
  CallOptions & {
    /**
     * Whether messages get new idempotency keys, so that their results are appended again; default
     * false.
     */
    readonly newKeys?: boolean | undefined;
  };

/** What a reset would do now. Both counts end at 100,000. */
export interface ResetPreview {
  /** The seq at which the consumer would continue. */
  readonly from: number;
  /** The messages that would be delivered again. */
  readonly replayed: number;
  /** The unfinished messages, including dead letters, that would be passed over. */
  readonly dropped: number;
}

export type ReplayOptions = ResetOptions & {
  /** A replay never skips messages, so it has no `end`. */
  readonly from?: number | undefined;
  /** Replays only this key of `orderBy`, such as `order:17`. It excludes `newKeys`. */
  readonly key?: string | undefined;
};

/** What a replay would do now. */
export interface ReplayPreview {
  /** The seq at which the replay would begin. */
  readonly from: number;
  /** The messages that would be delivered again, counted up to 100,000. */
  readonly replayed: number;
}

/**
 * The position as the nodes take it. They validate a `since` that is a string.
 * @throws TypeError or RangeError unless exactly one of `from` and `since` is given, and is valid
 */
export function encodePosition(
  call: string,
  position: ResetPosition,
): { readonly from: number | 'end' } | { readonly since: string } {
  const { from = null, since = null }: { from?: unknown; since?: unknown } = position;
  if ((from === null) === (since === null))
    throw new TypeError(
      `${call}() needs either from or since, such as { from: 1 } or { since: '1h' }`,
    );
  return from === null ? { since: encodeSince(since) } : { from: requireFrom(from) };
}

/**
 * Replaces an age in `since` with the time that it means now, so that no retry or delay moves it. The time is by the
 * node's clock, as the times of messages are. If a proxy hides that clock, the node gets the age.
 * @param fetchHealth resolves with the response to `GET /health`
 */
export async function pinAge<Fields extends object>(
  fields: Fields,
  fetchHealth: () => Promise<ResponseHead>,
): Promise<Fields> {
  const ageMs = 'since' in fields ? parseAge(fields.since as string) : null;
  if (ageMs === null) return fields;
  const calledAt = performance.now();
  const response = await fetchHealth().catch((error: unknown) => {
    // A proxy may expose only some routes.
    if (isRetryable(error)) throw error;
  });
  const nodeTime = Number(response?.headers.get('node-time'));
  if (!(nodeTime > 0)) return fields;
  const since = nodeTime - (performance.now() - calledAt) - ageMs;
  return { ...fields, since: new Date(Math.max(0, since)).toISOString() };
}

function requireFrom(from: unknown): number | 'end' {
  if (from === 'end') return from;
  if (typeof from !== 'number')
    throw new TypeError(`from must be a seq, as a number, or 'end'; for a time, use since`);
  if (Number.isSafeInteger(from) && from >= 1) return from;
  throw new RangeError(`from must be an integer from 1, or 'end'; got ${from}`);
}

function encodeSince(since: unknown): string {
  if (typeof since === 'string') return since;
  // `instanceof` would reject a Date of another realm, as in Jest.
  const date = since as Date;
  if (typeof date.toISOString !== 'function')
    throw new TypeError(`since must be a Date, or a string such as '10m'; got ${typeof since}`);
  if (Number.isNaN(Number(date))) throw new RangeError('since is an invalid Date');
  return date.toISOString();
}
