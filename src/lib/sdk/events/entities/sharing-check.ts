/**
 * Warns of an `evolve` that modifies its state and also stores an outside object, such as a constant. A load can then
 * modify that object. Commands cannot, because each runs on a copy, so they would hide the mistake from the user's tests.
 */
import { emitWarning } from '../../client/stall-warning.ts';
import { formatPath } from '../invalid-event.ts';
import { hasContents, listContents } from './contents.ts';
import { findPath } from './copy-state.ts';
import type { Evolve } from './state-builder.ts';

/** A check visits the whole state, so only the first events of a kind's commands are checked. */
const EVENTS_CHECKED_MAX = 1000;
/** In one command. An outside object is recognized at its second use. */
const CHECKS_PER_TYPE = 2;

/** The objects that can be reached from a value, each with its contents. */
type Snapshot = Map<object, unknown[]>;

export class SharingCheck {
  /** The objects that `evolve` has added to a state. Only an outside object can be added twice. */
  readonly #added = new WeakMap<object, unknown[]>();
  #remaining = EVENTS_CHECKED_MAX;
  #modifies = false;
  /** Where `evolve` has first stored an outside object. */
  #sharing: { readonly type: string; readonly path: string } | null = null;

  /** Adds the check to `evolve`, for the events of one command. */
  wrap(evolve: Evolve): Evolve {
    if (this.#remaining === 0) return evolve;
    const counts = new Map<string, number>();
    return (state, event) => {
      const { type } = event;
      const count = counts.get(type) ?? 0;
      if (this.#remaining === 0 || count === CHECKS_PER_TYPE) return evolve(state, event);
      counts.set(type, count + 1);
      return this.#observe(type, state, () => evolve(state, event));
    };
  }

  #observe(type: string, state: unknown, evolve: () => unknown): unknown {
    this.#remaining -= 1;
    const before = takeSnapshot([state]);
    const result = evolve();
    const modified = [...before.keys()].filter(
      (object) => !hasContents(object, before.get(object) as unknown[]),
    );
    this.#modifies ||= modified.length > 0;
    const added = takeSnapshot([result, ...modified.flatMap(listContents)], before);
    for (const [object, contents] of added) this.#noteAdded(object, contents, type, result);
    if (this.#modifies && this.#sharing !== null) this.#warn(this.#sharing);
    return result;
  }

  #noteAdded(object: object, contents: unknown[], type: string, state: unknown): void {
    const earlier = this.#added.get(object);
    if (earlier === undefined) {
      this.#added.set(object, contents);
      return;
    }
    // One call of `evolve` can store an object and modify it, without touching its argument.
    this.#modifies ||= !hasContents(object, earlier);
    if (this.#sharing !== null) return;
    const path = findPath(state, object);
    if (path !== null) this.#sharing = { type, path: formatPath(path) };
  }

  #warn({ type, path }: { readonly type: string; readonly path: string }): void {
    this.#remaining = 0;
    emitWarning(
      `evolve modifies its state, and stores an outside object at ${path} for the event '${type}'. After a restart, a change of that object can appear in other entities; store structuredClone(object) instead`,
    );
  }
}

/** Visits outer objects first, and does not enter those that are `known`. */
function takeSnapshot(values: readonly unknown[], known?: Snapshot): Snapshot {
  const snapshot: Snapshot = new Map();
  const add = (value: unknown) => {
    if (typeof value !== 'object' || value === null) return;
    if (!snapshot.has(value) && !known?.has(value)) snapshot.set(value, listContents(value));
  };
  for (const value of values) add(value);
  // The iterator also visits the entries that the loop adds.
  for (const contents of snapshot.values()) for (const value of contents) add(value);
  return snapshot;
}
