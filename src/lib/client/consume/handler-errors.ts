/** The errors with which a handler chooses what happens to its message, and how a worker recognizes them. */
import { DELAY_MS_MAX } from '../../core/consumers/settings.ts';

/**
 * A process may load several copies of this package, such as its CommonJS and ES module builds, and
 * `instanceof` would recognize the classes of only one. All versions must keep this symbol and its values.
 */
const KIND = Symbol.for('replicated-log.handler-error');
/** A worker looks this far down a chain of causes. The limit also ends a cycle. */
const CAUSES_MAX = 10;

/**
 * A handler throws this to get its message again later. It is no failure, so no attempt is counted
 * and `onError` is not called.
 */
export class Snooze extends Error {
  override readonly name: string = 'Snooze';
  /** The wait in ms: a whole number from 0 to 366 days. */
  readonly ms: number;

  /**
   * @param ms is rounded up. A negative wait is 0, and a longer wait than 366 days is shortened to that
   * @throws TypeError if `ms` is not a number, or is NaN
   */
  constructor(ms: number) {
    const waitMs = normalizeWait(ms);
    super(`snoozed for ${waitMs} ms`);
    this.ms = waitMs;
    Object.defineProperty(this, KIND, { value: 'snooze' });
  }
}

/** A handler throws this when no retry can succeed. Its message becomes a dead letter at once. */
export class PermanentError extends Error {
  override readonly name: string = 'PermanentError';

  constructor(message?: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    Object.defineProperty(this, KIND, { value: 'permanent' });
  }
}

function normalizeWait(ms: unknown): number {
  if (typeof ms === 'number' && !Number.isNaN(ms))
    return Math.ceil(Math.min(Math.max(ms, 0), DELAY_MS_MAX));
  if (ms instanceof Date)
    throw new TypeError('Snooze needs a wait in ms, not a Date; pass date.getTime() - Date.now()');
  const got = typeof ms === 'number' || ms === null ? ms : typeof ms;
  throw new TypeError(`Snooze needs a wait in ms, as a number; got ${got}`);
}

/** What a handler's error asks for. */
export type Outcome =
  | { readonly kind: 'snooze'; readonly ms: number }
  | { readonly kind: 'permanent' }
  | { readonly kind: 'retry' };

interface Thrown {
  readonly [KIND]?: unknown;
  readonly ms?: unknown;
  readonly cause?: unknown;
}

/** Whether this is a Snooze or a PermanentError of any copy of the package. */
export function isHandlerError(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, KIND);
}

/**
 * The outermost Snooze or PermanentError among an error and its causes decides, because libraries
 * wrap what their callbacks throw. Never throws.
 */
export function findOutcome(error: unknown): Outcome {
  try {
    let thrown = error as Thrown | null | undefined;
    for (let depth = 0; thrown && depth <= CAUSES_MAX; depth += 1) {
      if (thrown[KIND] === 'snooze') return { kind: 'snooze', ms: normalizeWait(thrown.ms) };
      if (thrown[KIND] === 'permanent') return { kind: 'permanent' };
      thrown = thrown.cause as Thrown | null | undefined;
    }
  } catch {
    // A getter has thrown, or the program has made `ms` invalid.
  }
  return { kind: 'retry' };
}
