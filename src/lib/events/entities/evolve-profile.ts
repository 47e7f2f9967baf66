/** What the replays of one kind of entity have observed of its `evolve`. It selects the events at which a large state is copied. */
import type { AnyEvent } from '../codec.ts';

/** A shared object is recognized when it occurs in a second copy. */
const CHECKS_PER_VALUE = 3;
/** A field with more values is data, such as an id, and probably selects no branch of `evolve`. */
const VALUES_PER_FIELD_MAX = 8;
const FIELDS_PER_TYPE_MAX = 64;
const VALUE_CHARACTERS_MAX = 100;
const OUTCOMES_MAX = 1000;

/** How often each value has occurred. */
type Counts = Map<unknown, number>;

export class EvolveProfile {
  /** Objects that a copy has replaced. Only a reference from outside can bring one into a state again. */
  readonly replaced = new WeakSet<object>();
  /** The event types that have put a shared object into a state. */
  readonly sharingTypes = new Set<string>();
  /** Whether `evolve` has modified the copy of a shared object. */
  modifiesShared = false;
  readonly #fieldsByType = new Map<string, Map<string, Counts>>();
  readonly #outcomes: Counts = new Map();

  /** Returns whether the event may take a new branch: its type, a field or a value is among the first of its kind. */
  noteEvent(event: AnyEvent): boolean {
    const fields = this.#fieldsByType.get(event.type) ?? new Map<string, Counts>();
    if (fields.size === 0) this.#fieldsByType.set(event.type, fields);
    let isNew = false;
    for (const name in event) {
      let counts = fields.get(name);
      if (counts === undefined) {
        if (fields.size === FIELDS_PER_TYPE_MAX) continue;
        counts = new Map();
        fields.set(name, counts);
      }
      if (countValue(counts, classifyValue(event[name]), VALUES_PER_FIELD_MAX)) isNew = true;
    }
    return isNew;
  }

  /** Returns whether this description of an event's effect is among the first of its kind. */
  noteOutcome(outcome: string): boolean {
    return countValue(this.#outcomes, outcome, OUTCOMES_MAX);
  }
}

/** Returns whether this occurrence needs a check. */
function countValue(counts: Counts, value: unknown, sizeMax: number): boolean {
  if (counts.size > sizeMax) return false;
  const count = counts.get(value) ?? 0;
  if (count === CHECKS_PER_VALUE) return false;
  counts.set(value, count + 1);
  return true;
}

function classifyValue(value: unknown): unknown {
  const isLong = typeof value === 'string' && value.length > VALUE_CHARACTERS_MAX;
  return isLong || (typeof value === 'object' && value !== null) ? typeof value : value;
}
