/** Describes anything that a handler may throw, for dead letters and warnings. */
import { ERROR_LENGTH_MAX } from '../../../protocol/consumers/limits.ts';

/** The most causes that a text includes. It also ends a cycle. */
const CAUSES_MAX = 3;
/** Each cause, code and frame is shortened to this many characters. */
const DETAIL_LENGTH_MAX = 160;
/** The most values that are shown of a thrown object without a message. */
const VALUES_MAX = 50;

/** The properties of errors. A thrown value may have any of them, of any type. */
interface Thrown {
  readonly message?: unknown;
  readonly code?: unknown;
  readonly cause?: unknown;
  readonly errors?: unknown;
  readonly stack?: unknown;
}

/**
 * The message of an error, followed by its code, its causes and optionally its first frame, within
 * `ERROR_LENGTH_MAX`. A long message is shortened to leave room for the rest. Never throws.
 */
export function formatError(error: unknown, { hasFrame }: { hasFrame: boolean }): string {
  const message = attempt(() => formatMessage(error));
  if (message === undefined) return 'an error that cannot be converted to a string';
  const causes = attempt(() => formatCode(error, message) + formatCauses(error, message)) ?? '';
  const frame = hasFrame ? attempt(() => findFrame(error)) : undefined;
  const details = frame === undefined ? causes : `${causes}; at ${frame}`;
  return (message.slice(0, ERROR_LENGTH_MAX - details.length) + details).toWellFormed();
}

/** A property of a thrown value; undefined if it cannot be read. */
export function readProperty(error: unknown, name: PropertyKey): unknown {
  return attempt(() => (error as Record<PropertyKey, unknown> | null | undefined)?.[name]);
}

/** Getters, proxies and `toString` may throw. */
function attempt<Value>(work: () => Value): Value | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

function formatMessage(error: unknown): string {
  const value = (error as Thrown | null | undefined)?.message || error;
  const text = attempt(() => String(value));
  if (text !== undefined && !text.includes('[object Object]')) return text;
  const json = typeof value === 'object' ? attempt(() => formatObject(value)) : undefined;
  return json === undefined || json === '{}' ? String(value) : json;
}

function formatObject(object: unknown): string {
  const seen = new Set<unknown>();
  let count = 0;
  return JSON.stringify(object, (_, value) => {
    if (++count > VALUES_MAX) return undefined;
    if (typeof value === 'bigint') return String(value);
    if (typeof value === 'string') return value.slice(0, ERROR_LENGTH_MAX);
    if (typeof value !== 'object' || value === null) return value;
    if (seen.has(value)) return '(repeated)';
    seen.add(value);
    if (value instanceof Error) return value.message;
    return Array.isArray(value) ? value.slice(0, VALUES_MAX) : value;
  });
}

/** Empty if the error has no code, or its message already shows it. */
function formatCode(error: unknown, message: string): string {
  const code = (error as Thrown | null | undefined)?.code;
  // The numeric code of a DOMException is obsolete.
  const isUseful =
    typeof code === 'string' || (typeof code === 'number' && !(error instanceof DOMException));
  return isUseful && !message.includes(String(code)) ? ` (code ${String(code).slice(0, 40)})` : '';
}

function formatCauses(error: unknown, message: string): string {
  let text = '';
  let cause = findCause(error);
  for (let count = 0; count < CAUSES_MAX && cause !== undefined; count += 1) {
    const shown = formatMessage(cause).slice(0, DETAIL_LENGTH_MAX);
    text += `; cause: ${shown}${formatCode(cause, message + shown)}`;
    cause = findCause(cause);
  }
  return text;
}

/** The `cause` of an error, or the first error of an AggregateError. */
function findCause(error: unknown): unknown {
  const { cause, errors } = (error ?? {}) as Thrown;
  return cause ?? (Array.isArray(errors) ? errors[0] : undefined);
}

/** The first frame outside the runtime's own modules, or else the first frame. */
function findFrame(error: unknown): string | undefined {
  const { stack, message } = (error ?? {}) as Thrown;
  if (typeof stack !== 'string') return undefined;
  // The message may quote another stack.
  const lines = stack.replace(String(message), '').split('\n', VALUES_MAX);
  const frames = lines.filter((line) => /^\s+at /.test(line)).map((line) => line.trim().slice(3));
  const frame = frames.find((one) => /:\d+/.test(one) && !/\bnode:/.test(one)) ?? frames[0];
  // The end has the file name and the line.
  return frame?.slice(-DETAIL_LENGTH_MAX);
}
