/** Deep copies of an entity's state. `structuredClone` would silently drop prototypes and getters. */
import { formatPath } from '../invalid-event.ts';

/** @throws TypeError if a copy would behave differently */
export function copyState<State>(state: State): State {
  return copyValue(state, new Map(), []) as State;
}

/** @param copies preserves shared references and cycles */
function copyValue(value: unknown, copies: Map<object, unknown>, path: PropertyKey[]): unknown {
  if (typeof value === 'function') throw buildError('a function', path);
  if (typeof value !== 'object' || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const copy = createEmptyCopy(value, path);
  copies.set(value, copy);
  const copyChild = (child: unknown, key: PropertyKey = '*') => {
    path.push(key);
    const result = copyValue(child, copies, path);
    path.pop();
    return result;
  };
  if (Array.isArray(copy) && isDense(value as unknown[])) {
    for (const item of value as unknown[]) copy.push(copyChild(item, copy.length));
    return copy;
  }
  if (copy instanceof Set) for (const item of value as typeof copy) copy.add(copyChild(item));
  if (copy instanceof Map)
    for (const [key, item] of value as typeof copy) copy.set(copyChild(key), copyChild(item));
  for (const key of Reflect.ownKeys(value)) {
    const field = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    if (!('value' in field)) throw buildError('a getter or a setter', [...path, key]);
    const child = copyChild(field.value, key);
    if (field.enumerable && key !== '__proto__')
      (copy as Record<PropertyKey, unknown>)[key] = child;
    else Object.defineProperty(copy, key, { ...field, value: child });
  }
  return copy;
}

/** Whether it has neither holes nor named fields. */
function isDense(array: unknown[]): boolean {
  return Object.values(array).length === array.length && !array.includes(undefined);
}

/** Compares names, because the classes of another realm differ, as under Jest. */
function createEmptyCopy(value: object, path: PropertyKey[]): object {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null) return Object.create(null);
  const name = Object.hasOwn(prototype, 'constructor') ? prototype.constructor.name : '';
  if (name === 'Object') return {};
  if (name === 'Array') return [];
  if (name === 'Map') return new Map();
  if (name === 'Set') return new Set();
  // Fake timers replace the class.
  if (name === 'Date' || prototype === Date.prototype) return new Date(+value);
  throw buildError(`an instance of ${name || 'a class'}`, path);
}

function buildError(found: string, path: PropertyKey[]): TypeError {
  return new TypeError(
    `the state of an entity cannot be copied: it has ${found} at ${formatPath(path)}. Use only primitives, plain objects, arrays, Map, Set and Date`,
  );
}
