/** Deep copies of states and events. `structuredClone` would silently drop prototypes and getters. */
import { formatPath } from '../invalid-event.ts';

type Fields = Record<PropertyKey, unknown>;

/** @throws TypeError if a copy would behave differently */
export function copyState<State>(state: State): State {
  return new StrictCopier().copy(state) as State;
}

/**
 * Copies an event, because a schema may put the same default into many events, as Zod does with a nested one.
 * What a transform has made of stored primitives is not copied: it may be a constant that `evolve` compares.
 * @param stored the event's JSON, before its schema
 */
export function copyEvent<Event>(event: Event, stored: unknown): Event {
  const copier = new EventCopier();
  copier.keepTransformed(event, stored);
  return copier.copy(event) as Event;
}

/** The keys that lead to an object in a state; null if the state lacks it. */
export function findPath(state: unknown, object: object): PropertyKey[] | null {
  const finder = new PathFinder(object);
  finder.copy(state);
  return finder.found;
}

/** Makes one deep copy. The copy shares the values that cannot be copied, such as instances of classes. */
export class Copier {
  /** The number of fields and items so far. */
  size = 0;
  /** By original. It preserves inner references and cycles. */
  protected copies = new Map<object, object>();
  protected readonly path: PropertyKey[] = [];

  copy(value: unknown): unknown {
    if (typeof value === 'function') this.noteUnsupported('a function');
    if (typeof value !== 'object' || value === null) return value;
    return this.copies.get(value) ?? this.copyObject(value);
  }

  /** The objects that the copy consists of. */
  listCopies(): object[] {
    return [...this.copies.values()];
  }

  protected noteUnsupported(_found: string, ..._keys: PropertyKey[]): void {}

  protected copyObject(value: object): object {
    const copy = createEmptyCopy(value);
    if (copy === null) {
      this.noteUnsupported(`an instance of ${readClassName(value) || 'a class'}`);
      return value;
    }
    this.copies.set(value, copy);
    if (Array.isArray(copy) && isDense(value as unknown[])) {
      for (const item of value as unknown[]) copy.push(this.#copyChild(item, copy.length));
      return copy;
    }
    if (copy instanceof Set)
      for (const item of value as typeof copy) copy.add(this.#copyChild(item));
    if (copy instanceof Map)
      for (const [key, item] of value as typeof copy)
        copy.set(this.#copyChild(key), this.#copyChild(item));
    // Together, these are faster than `Reflect.ownKeys`.
    for (const key of Object.getOwnPropertyNames(value)) this.#copyField(value, copy, key);
    for (const key of Object.getOwnPropertySymbols(value)) this.#copyField(value, copy, key);
    return copy;
  }

  #copyField(value: object, copy: object, key: PropertyKey): void {
    if (key === 'constructor' && isDate(value)) return;
    const field = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    if (!('value' in field)) {
      this.noteUnsupported('a getter or a setter', key);
      Object.defineProperty(copy, key, field);
      return;
    }
    const child = this.#copyChild(field.value, key);
    if (field.enumerable && key !== '__proto__') (copy as Fields)[key] = child;
    else Object.defineProperty(copy, key, { ...field, value: child, writable: true });
  }

  #copyChild(child: unknown, key: PropertyKey = '*'): unknown {
    this.size += 1;
    if (typeof child !== 'object' && typeof child !== 'function') return child;
    this.path.push(key);
    const copy = this.copy(child);
    this.path.pop();
    return copy;
  }
}

class EventCopier extends Copier {
  keepTransformed(value: unknown, stored: unknown): void {
    if (!isObject(value) || stored === undefined) return;
    // Only a missing field gets a default, and only an object has fields.
    const mayHaveDefault = Array.isArray(stored) ? stored.some(isObject) : isObject(stored);
    if (!mayHaveDefault) this.copies.set(value, value);
    else
      for (const [key, field] of Object.entries(stored as object))
        this.keepTransformed((value as Fields)[key], field);
  }
}

class PathFinder extends Copier {
  found: PropertyKey[] | null = null;
  readonly #target: object;

  constructor(target: object) {
    super();
    this.#target = target;
  }

  protected override copyObject(value: object): object {
    if (value === this.#target) this.found ??= [...this.path];
    return super.copyObject(value);
  }
}

class StrictCopier extends Copier {
  protected override noteUnsupported(found: string, ...keys: PropertyKey[]): never {
    throw new TypeError(
      `the state of an entity cannot be copied: it has ${found} at ${formatPath([...this.path, ...keys])}. Use only primitives, plain objects, arrays, Map, Set and Date`,
    );
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Whether it has neither holes nor named fields. */
function isDense(array: unknown[]): boolean {
  return Object.values(array).length === array.length && !array.includes(undefined);
}

/** Compares names, because the classes of another realm differ, as under Jest. Null for any other class. */
function createEmptyCopy(value: object): object | null {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) return {};
  if (prototype === Array.prototype) return [];
  if (prototype === null) return Object.create(null);
  const name = readClassName(value);
  if (name === 'Object') return {};
  if (name === 'Array') return [];
  if (name === 'Map') return new Map();
  if (name === 'Set') return new Set();
  return isDate(value) ? new Date(+value) : null;
}

/**
 * The fake timers of Jest and Vitest replace `Date` with a subclass, whose instances have their own field
 * `constructor`. A cached state may keep them after those timers are removed.
 */
function isDate(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null) return false;
  return prototype === Date.prototype || ['Date', 'ClockDate'].includes(readClassName(value));
}

function readClassName(value: object): string {
  const prototype = Object.getPrototypeOf(value);
  return Object.hasOwn(prototype, 'constructor') ? prototype.constructor.name : '';
}
