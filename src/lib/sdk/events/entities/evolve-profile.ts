/** What the state builders of one kind of entity have observed of its `evolve`. It selects the events at which a large state is copied. */
import type { AnyEvent } from '../codec.ts';

/** A shared object is recognized when it occurs in a second copy. */
const CHECKS_PER_VALUE = 3;
/** A field with more values is data, such as an id, and probably selects no branch of `evolve`. */
const VALUES_PER_FIELD_MAX = 8;
const FIELDS_PER_TYPE_MAX = 64;
const VALUE_CHARACTERS_MAX = 100;
const SHAPES_PER_TYPE_MAX = 32;
const OUTCOMES_MAX = 1000;

/** How often each value has occurred. */
type Counts = Map<unknown, number>;

interface TypeProfile {
  /** Each field has a number from 1, and the counts of its values. */
  readonly fields: Map<string, { readonly id: number; readonly values: Counts }>;
  /** By a hash of the fields that are set, because a constant often replaces a missing one. */
  readonly shapes: Counts;
}

export class EvolveProfile {
  /** Objects that a copy has replaced. Only a reference from outside can bring one into a state again. */
  readonly replaced = new WeakSet<object>();
  /** The event types that have put a shared object into a state. */
  readonly sharingTypes = new Set<string>();
  /** Whether `evolve` has modified the copy of a shared object. */
  modifiesShared = false;
  readonly #types = new Map<string, TypeProfile>();
  readonly #outcomes: Counts = new Map();

  /** Returns whether the event may take a new branch: its type, its shape or a value is among the first of its kind. */
  noteEvent(event: AnyEvent): boolean {
    const { fields, shapes }: TypeProfile = this.#types.get(event.type) ?? {
      fields: new Map(),
      shapes: new Map(),
    };
    if (fields.size === 0) this.#types.set(event.type, { fields, shapes });
    let hasNewValue = false;
    let shape = 0;
    for (const name in event) {
      let field = fields.get(name);
      if (field === undefined) {
        if (fields.size === FIELDS_PER_TYPE_MAX) continue;
        field = { id: fields.size + 1, values: new Map() };
        fields.set(name, field);
      }
      if (event[name]) shape = (shape * (FIELDS_PER_TYPE_MAX + 1) + field.id) | 0;
      if (countValue(field.values, classifyValue(event[name]), VALUES_PER_FIELD_MAX))
        hasNewValue = true;
    }
    return countValue(shapes, shape, SHAPES_PER_TYPE_MAX) || hasNewValue;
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
