/**
 * This file exists only so that programs written for 0.10.0 keep working. Add no heuristic to it: no known method is both
 * exact and linear. The manual's rule is to store a clone of a constant, and `sharing-check.ts` warns of a violation.
 *
 * Applies consecutive events to a state, and keeps `evolve` from modifying a shared object, such as a
 * constant that an earlier event has put into the state. A copy of the state between two events prevents that.
 *
 * A small state is copied after every event that adds an object. For a large state that would take quadratic time,
 * and a `Proxy` that reports writes would slow down every search and spread. So a large state is copied:
 * - before and after an event that is new to the `EvolveProfile`;
 * - after an event that replaces the root or its objects in a new way;
 * - after each event of a type that has shared an object, unless that is frequent and has been harmless.
 * That can miss a rare branch of a familiar event which stores a constant below the root of a large state.
 */
import type { AnyEvent } from '../codec.ts';
import { hasContents, isCollection, listContents } from './contents.ts';
import { Copier } from './copy-state.ts';
import type { EvolveProfile } from './evolve-profile.ts';

/** In fields and items, at any depth. */
const SMALL_STATE_SIZE_MAX = 32;
/** A builder treats any state as small until its copies add up to this size, which covers most histories. */
const INITIAL_COPIES_SIZE = 10_000;
/** A root with more fields is a collection, which is too slow to compare at each event. */
const ROOT_FIELDS_MAX = 32;
/** For shared objects that `evolve` has never modified, a builder copies until it has passed both limits. */
const PRECAUTIONS_MAX = 16;
const PRECAUTION_COPIES_SIZE = 200_000;

export type Evolve = (state: unknown, event: AnyEvent) => unknown;

export class StateBuilder {
  readonly #evolve: Evolve;
  readonly #profile: EvolveProfile;
  #state: unknown;
  /** At the last copy. */
  #size = 0;
  /** The objects of the last copy, if that was small. */
  #owned: unknown[] = [];
  #copiedSize = 0;
  #eventsSinceCopy = 0;
  #typesSinceCopy: string[] = [];
  #precautions = 0;
  #hasWideRoot = false;
  /** The state's copies of shared objects, with their contents at that time. */
  #watched: Map<object, unknown[]> | undefined;

  /** @param state has no shared object, and may be modified */
  constructor(state: unknown, evolve: Evolve, profile: EvolveProfile) {
    this.#state = state;
    this.#evolve = evolve;
    this.#profile = profile;
  }

  apply(event: AnyEvent): void {
    const { type } = event;
    const isNewEvent = this.#profile.noteEvent(event);
    if (isNewEvent) this.#copyAndProfile();
    this.#eventsSinceCopy += 1;
    if (!this.#typesSinceCopy.includes(type)) this.#typesSinceCopy.push(type);
    // A large state may have become small since its last copy.
    const isDue =
      this.#copiedSize < INITIAL_COPIES_SIZE ||
      this.#eventsSinceCopy > Math.max(this.#size, SMALL_STATE_SIZE_MAX);
    if (isNewEvent || isDue || this.#takePrecaution(type)) {
      this.#state = this.#evolve(this.#state, event);
      this.#copyAndProfile();
    } else if (this.#size <= SMALL_STATE_SIZE_MAX) {
      this.#state = this.#evolve(this.#state, event);
      if (this.#watched !== undefined) this.#copyAndProfile();
      else if (this.#isSmallAndOwned()) this.#markCopied();
      else this.#copy(new Copier());
    } else if (this.#profile.noteOutcome(this.#evolveAndDescribe(event))) this.#copyAndProfile();
  }

  /** Returns the state, without shared objects. */
  finish(): unknown {
    this.#copyAndProfile();
    return this.#state;
  }

  /** Whether a copy would change nothing. This check is several times faster. */
  #isSmallAndOwned(): boolean {
    const isOwned = (value: unknown) =>
      typeof value !== 'object' || value === null || this.#owned.includes(value);
    if (!isOwned(this.#state)) return false;
    let size = 0;
    for (const object of this.#owned as object[]) {
      const values = isCollection(object) ? listContents(object) : Object.values(object);
      if (!values.every(isOwned) || Object.getOwnPropertySymbols(object).length > 0) return false;
      size += values.length;
    }
    return size <= SMALL_STATE_SIZE_MAX;
  }

  #takePrecaution(type: string): boolean {
    if (!this.#profile.sharingTypes.has(type)) return false;
    this.#precautions += 1;
    const isAffordable =
      this.#precautions <= PRECAUTIONS_MAX || this.#copiedSize < PRECAUTION_COPIES_SIZE;
    return this.#profile.modifiesShared || isAffordable;
  }

  /** Returns the event's type, whether the root is new, and the positions of its new objects. */
  #evolveAndDescribe(event: AnyEvent): string {
    const root = this.#state;
    const before = this.#listRootValues();
    this.#state = this.#evolve(root, event);
    let positions = 0;
    this.#listRootValues().forEach((value, at) => {
      if (typeof value === 'object' && value !== before[at]) positions |= 1 << at;
    });
    const isSameRoot = this.#state === root;
    return isSameRoot && positions === 0 ? '' : `${event.type} ${isSameRoot} ${positions}`;
  }

  #listRootValues(): unknown[] {
    if (this.#hasWideRoot) return [];
    const values = Object.values(this.#state ?? {});
    this.#hasWideRoot = values.length > ROOT_FIELDS_MAX;
    return this.#hasWideRoot ? [] : values;
  }

  #copyAndProfile(): void {
    if (this.#eventsSinceCopy === 0) return;
    const profile = this.#profile;
    for (const [object, contents] of this.#watched ?? [])
      profile.modifiesShared ||= !hasContents(object, contents);
    const copier = new SharingCopier(profile, this.#watched, this.#eventsSinceCopy > 1);
    const types = this.#typesSinceCopy;
    this.#copy(copier);
    if (copier.hasFoundShared) for (const type of types) profile.sharingTypes.add(type);
    this.#watched = copier.watched;
  }

  #copy(copier: Copier): void {
    this.#state = copier.copy(this.#state);
    this.#copiedSize += copier.size;
    this.#size = copier.size;
    const isSmall = copier.size <= SMALL_STATE_SIZE_MAX;
    this.#owned = isSmall ? copier.listCopies() : [];
    if (isSmall) this.#hasWideRoot = false;
    this.#markCopied();
  }

  #markCopied(): void {
    this.#eventsSinceCopy = 0;
    this.#typesSinceCopy = [];
  }
}

/** Finds the shared objects of a state while it copies them. */
class SharingCopier extends Copier {
  hasFoundShared = false;
  watched: Map<object, unknown[]> | undefined;
  readonly #profile: EvolveProfile;
  readonly #watchedBefore: Map<object, unknown[]> | undefined;
  #separatesShared: boolean;

  /** @param separatesShared gives each use of a shared object its own copy, as a copy after each event would have */
  constructor(
    profile: EvolveProfile,
    watched: Map<object, unknown[]> | undefined,
    separatesShared: boolean,
  ) {
    super();
    this.#profile = profile;
    this.#watchedBefore = watched;
    this.#separatesShared = separatesShared;
  }

  protected override copyObject(value: object): object {
    const { replaced, modifiesShared } = this.#profile;
    const isShared = replaced.has(value);
    if (isShared && this.#separatesShared) return this.#copySeparately(value);
    const copy = super.copyObject(value);
    if (copy === value) return value;
    replaced.add(value);
    this.hasFoundShared ||= isShared;
    if (!modifiesShared && (isShared || this.#watchedBefore?.has(value))) {
      this.watched ??= new Map();
      this.watched.set(copy, listContents(copy));
    }
    return copy;
  }

  #copySeparately(value: object): object {
    const { copies } = this;
    this.copies = new Map();
    this.#separatesShared = false;
    const copy = this.copyObject(value);
    this.copies = copies;
    this.#separatesShared = true;
    return copy;
  }
}
