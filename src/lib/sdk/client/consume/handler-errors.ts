/** The errors with which a handler chooses what happens to its message, and how a worker recognizes them. */
import { DELAY_MS_MAX } from '../../../protocol/consumers/limits.ts';
import { brandErrors } from '../brand.ts';

/** Registered, because a process may load several copies of this package. All versions must keep its values. */
const KIND = Symbol.for('replicated-log.handler-error');
/** A worker looks this far down a chain of causes. The limit also ends a cycle. */
const CAUSES_MAX = 10;
/** A wait above 50 years is taken for a time since 1970, in ms. */
const TIMESTAMP_MS_MIN = 50 * 365.25 * 24 * 60 * 60 * 1000;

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
   * @throws RangeError if it is finite and above 50 years, as `Date.now()` is
   */
  constructor(ms: number) {
    const waitMs = normalizeWait(ms, new.target);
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
    Object.defineProperty(this, KIND, { value: 'permanent', configurable: true });
  }
}

brandErrors({ Snooze, PermanentError });
for (const type of [Snooze, PermanentError]) Object.defineProperty(type, KIND, { value: 'class' });

/** @param caller the stack of an error begins at the call of this class, so that a dead letter names the handler */
function normalizeWait(ms: unknown, caller: typeof Snooze = Snooze): number {
  const error = findWaitError(ms);
  if (error === null) return Math.ceil(Math.min(Math.max(ms as number, 0), DELAY_MS_MAX));
  Error.captureStackTrace?.(error, caller);
  throw error;
}

function findWaitError(ms: unknown): Error | null {
  if (ms instanceof Date)
    return new TypeError('Snooze needs a wait in ms, not a Date; pass date.getTime() - Date.now()');
  if (typeof ms !== 'number' || Number.isNaN(ms)) {
    const got = typeof ms === 'number' || ms === null ? ms : typeof ms;
    return new TypeError(`Snooze needs a wait in ms, as a number; got ${got}`);
  }
  if (ms <= TIMESTAMP_MS_MIN || !Number.isFinite(ms)) return null;
  return new RangeError(`Snooze takes a wait, not a time; got ${ms}, so subtract Date.now()`);
}

/** A handler that omits `new` returns or throws the class. Returns a TypeError for that, and any other value unchanged. */
export function replaceClass(value: unknown): unknown {
  if (typeof value !== 'function' || (value as Thrown)[KIND] !== 'class') return value;
  const message =
    'the handler used a class instead of an instance; throw new Snooze(ms) or new PermanentError(message)';
  // The frames would show only the worker.
  return Object.assign(new TypeError(message), { stack: `TypeError: ${message}` });
}

/** Makes a worker retry after this PermanentError, as after any other error. */
export function markRetryable(error: PermanentError): PermanentError {
  return Object.defineProperty(error, KIND, { value: 'retry' });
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

/** Whether this is a Snooze or a PermanentError of any copy of the package, or one of those classes. */
export function isHandlerError(value: unknown): boolean {
  if (typeof value === 'function') return (value as Thrown)[KIND] === 'class';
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
