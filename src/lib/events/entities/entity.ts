/** The cached state of one entity. It includes only committed events. */
import type { Entry } from '../../../client.ts';
import { type Awaitable, isPromise } from '../awaitable.ts';
import type { EventDefinitions } from '../definition.ts';
import { copyState } from './copy-state.ts';
import { Streak } from './streak.ts';
import type { EntityId, EntityOptions } from './types.ts';

export interface EntityRules
  extends Pick<EntityOptions<EventDefinitions, unknown, EntityId>, 'initial' | 'evolve'> {
  readonly from: number;
  /** Sets `entry.event`; false if `onInvalid` has skipped it. */
  readonly decodeStored: (entry: Entry) => Awaitable<boolean>;
}

export class Entity {
  /** Identifies it in the cache. */
  readonly key: string;
  /** Sorted. */
  readonly tags: readonly string[];
  readonly streak = new Streak();
  state: unknown;
  version = 0;
  /** `state` has all events up to this seq. */
  seq = 0;
  /** A position at or after `seq` in the log that `state` comes from; null while `state` is unusable. */
  position: string | null = null;
  /** Whether a read is unfinished, or another writer has probably appended. */
  needsRead = true;
  readonly #id: EntityId;
  readonly #rules: EntityRules;
  /** It may be a constant that `evolve` also returns, and then changes. */
  #initial: unknown;

  constructor(key: string, id: EntityId, tags: readonly string[], rules: EntityRules) {
    this.key = key;
    this.tags = tags;
    this.#id = id;
    this.#rules = rules;
  }

  matches(tags: readonly string[] = []): boolean {
    return this.tags.every((tag) => tags.includes(tag));
  }

  reset(): void {
    this.#initial = requireSynchronous(this.#rules.initial(this.#id), 'initial');
    this.state = copyState(this.#initial);
    this.version = 0;
    this.seq = this.#rules.from - 1;
  }

  /** Returns the state after a decoded entry, and may change `state`. */
  evolve(state: unknown, { event }: Entry & { event?: unknown }): unknown {
    const next = requireSynchronous(this.#rules.evolve(state, event as never, this.#id), 'evolve');
    if (next !== undefined || state === undefined)
      return next === this.#initial ? copyState(next) : next;
    const { type } = event as { type: string };
    throw new TypeError(
      `evolve returned undefined for '${type}'; return the state, or null for none`,
    );
  }

  /** Applies the entries that match and are new. */
  async apply(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      if (entry.seq <= this.seq || !this.matches(entry.tags)) continue;
      const decoding = this.#rules.decodeStored(entry);
      const isValid = decoding === true || (await decoding);
      try {
        if (isValid) this.state = this.evolve(this.state, entry);
      } catch (error) {
        // It may have changed a part of the state.
        this.position = null;
        throw error;
      }
      // Skipped events count, so that older and newer code agree on a version.
      this.version += 1;
      this.seq = entry.seq;
    }
  }
}

export function requireSynchronous<Value>(result: Value, name: string): Value {
  if (!isPromise(result)) return result;
  // An unhandled rejection would end the process.
  result.then(null, () => {});
  throw new TypeError(`${name} of an entity must be synchronous, but returned a promise`);
}
