/**
 * Keeps a state from sharing an object with the application or another state. After each event, one pass over the state
 * replaces every object that it did not have before with a copy. The result equals a full copy, so a later event may
 * modify all of it.
 *
 * Invariant: between two events, all objects of a state have the stamp of its last pass, and no other object has it.
 */
import { type Fields, isObject, isSameList } from '../../client/values.ts';
import { isBuiltIn, StateCopier } from './copy-state.ts';
import { ContentsStamp, PassStamp } from './stamps.ts';

type Collection = Map<unknown, unknown> | Set<unknown>;

/** One pass. Its `copy` takes the result of `evolve`, and modifies the objects that it keeps. */
export class Detacher extends StateCopier {
  readonly #lastPass: number | undefined;
  readonly #thaws: boolean;

  /**
   * @param before the argument of `evolve`, which `copyState` or a `Detacher` has returned
   * @param thaws also replaces the objects that `evolve` has frozen
   */
  constructor(before: unknown, { thaws }: { readonly thaws: boolean }) {
    super();
    this.#lastPass = isObject(before) ? PassStamp.read(before) : undefined;
    this.#thaws = thaws;
  }

  protected override visitObject(object: object): object {
    const stamp = PassStamp.read(object);
    if (stamp === this.pass) return object;
    const isOwn = stamp !== undefined && stamp === this.#lastPass;
    if (!isOwn || (this.#thaws && !Object.isExtensible(object))) return super.visitObject(object);
    PassStamp.update(object, this.pass);
    if (Array.isArray(object)) this.#detachItems(object);
    else if (isCollection(object)) this.#detachEntries(object);
    else this.#detachFields(object as Fields);
    return object;
  }

  /** No copy can protect a constant from the call of `evolve` that stores it, so its next use must fail. */
  protected override copyObject(object: object): object {
    const copy = super.copyObject(object);
    if (Object.isFrozen(object) && !isBuiltIn(copy)) return copy;
    const contents = listContents(object);
    if (isSameList(contents, ContentsStamp.addIfMissing(object, contents))) return copy;
    throw new TypeError(
      `evolve has stored a constant at ${this.formatPath()} that has been modified since an earlier event. If evolve modifies an object in the call that stores it, create that object in the call`,
    );
  }

  #detachItems(array: unknown[]): void {
    this.size += array.length;
    for (let at = 0; at < array.length; at += 1) {
      const item = array[at];
      if (isPrimitive(item)) continue;
      const own = this.copyChild(item, at);
      if (own !== item) array[at] = own;
    }
  }

  #detachFields(object: Fields): void {
    for (const key in object) {
      this.size += 1;
      const field = object[key];
      if (isPrimitive(field) || !Object.hasOwn(object, key)) continue;
      const own = this.copyChild(field, key);
      if (own !== field) object[key] = own;
    }
  }

  #detachEntries(collection: Collection): void {
    this.size += collection.size;
    let hasNewKey = false;
    for (const key of collection.keys())
      if (!isPrimitive(key) && this.copyChild(key) !== key) hasNewKey = true;
    if (hasNewKey) this.#replaceKeys(collection);
    if (collection instanceof Set) return;
    collection.forEach((item, key) => {
      if (isPrimitive(item)) return;
      const own = this.copyChild(item);
      if (own !== item) collection.set(key, own);
    });
  }

  /** Only a refill keeps the order. */
  #replaceKeys(collection: Collection): void {
    const entries = [...collection.entries()];
    collection.clear();
    for (const [key, item] of entries)
      if (collection instanceof Map) collection.set(this.copy(key), item);
      else collection.add(this.copy(key));
  }
}

export function hasFrozenObject(state: unknown): boolean {
  const values = new Set([state]);
  // The iterator also visits the values that the loop adds.
  for (const value of values) {
    if (!isObject(value)) continue;
    if (!Object.isExtensible(value)) return true;
    for (const child of listContents(value)) values.add(child);
  }
  return false;
}

function isPrimitive(value: unknown): boolean {
  return typeof value === 'object' ? value === null : typeof value !== 'function';
}

function isCollection(object: object): object is Collection {
  return object instanceof Map || object instanceof Set;
}

/** A shallow snapshot. */
function listContents(object: object): unknown[] {
  if (Array.isArray(object)) return object.slice();
  if (isCollection(object)) return [...object.keys(), ...object.values()];
  if (object instanceof Date) return [+object];
  const contents: unknown[] = [];
  for (const key in object) contents.push(key, (object as Fields)[key]);
  return contents;
}
