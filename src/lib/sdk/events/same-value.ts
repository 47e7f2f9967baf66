/** Compares what a schema returns with its input, or with its result in another run. */
import { isObject, isPlainObject } from '../client/values.ts';

/** Whether `output` has exactly the contents of `input`, and those are plain JSON. This runs for every append. */
export function isUnchanged(input: unknown, output: unknown): boolean {
  if (!isObject(input)) return input === output && input !== undefined;
  if (!isObject(output)) return false;
  if (Array.isArray(input)) {
    if (!Array.isArray(output) || output.length !== input.length) return false;
    return input.every((item, at) => isUnchanged(item, output[at]));
  }
  if (!isPlainObject(input) || !isPlainObject(output)) return false;
  const keys = Object.keys(input);
  if (Object.keys(output).length !== keys.length) return false;
  for (const key of keys) if (!isUnchanged(input[key], output[key])) return false;
  return true;
}

/**
 * Whether two results of a schema have the same contents. Each run may create its own functions and symbols.
 * @param visited the objects of `a`, which may have cycles
 */
export function isSameOutput(a: unknown, b: unknown, visited = new Set<object>()): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a === 'function' || typeof a === 'symbol') return typeof a === typeof b;
  if (!isObject(a) || !isObject(b)) return false;
  if (visited.has(a)) return true;
  visited.add(a);
  const left = exposeContents(a);
  const right = exposeContents(b);
  const keys = Object.keys(left);
  if (keys.length !== Object.keys(right).length) return false;
  return keys.every((key) => isSameOutput(left[key], right[key], visited));
}

/** A `Date`, a `URL` or a `Map` has no fields that show its contents. */
function exposeContents(object: object): Record<string, unknown> {
  if (Array.isArray(object) || isPlainObject(object)) return object as never;
  if (object instanceof Date) return { time: +object };
  if (object instanceof Map || object instanceof Set) return [...object] as never;
  const { toJSON } = object as { toJSON?: unknown };
  const isOpaque = typeof toJSON === 'function' && Object.keys(object).length === 0;
  return isOpaque ? { json: toJSON.call(object) } : (object as never);
}
