/** Keeps an async callback of the program from ending the process with an unhandled rejection. */
import { formatError } from './consume/error-text.ts';
import { emitWarning } from './stall-warning.ts';

/** A wrapper warns at most this often, in ms. */
const WARNING_INTERVAL_MS = 10_000;

/**
 * Wraps a callback whose promise is not awaited, so that a rejection becomes a warning. A synchronous
 * throw still reaches the caller. An omitted callback stays undefined.
 * @param name begins the warning, as in `consumer jobs: onError`
 */
export function warnOnRejection<Args extends unknown[]>(
  name: string,
  callback: ((...args: Args) => unknown) | undefined,
): ((...args: Args) => void) | undefined {
  if (typeof callback !== 'function') return callback;
  let nextAt = 0;
  const warn = (error: unknown, report: unknown) => {
    if (performance.now() < nextAt) return;
    nextAt = performance.now() + WARNING_INTERVAL_MS;
    // The callback may have been the only record of the problem.
    const hasText =
      typeof report === 'string' || typeof report === 'number' || report instanceof Error;
    const original = hasText
      ? `; it was called with: ${formatError(report, { hasFrame: false })}`
      : '';
    emitWarning(
      `${name} returned a promise that rejected, which is ignored: ${formatError(error, { hasFrame: true })}${original}`,
    );
  };
  return (...args) => observeRejection(callback(...args), (error) => warn(error, args[0]));
}

/** Does not call the value's own `then`, which would start a lazy query of a database library. */
function observeRejection(value: unknown, onRejected: (error: unknown) => void): void {
  try {
    if ((value as Partial<Promise<unknown>> | undefined)?.then)
      void Promise.prototype.then.call(value, undefined, onRejected);
  } catch {
    // It is no native promise, so it cannot end the process.
  }
}
