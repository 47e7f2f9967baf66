/** The options that `EventLog` adds to those of the client, and their translation into tags. */

import { listOptionNames, requireCallOptions } from '../client/option-names.ts';
import type { Entry } from '../client/responses.ts';
import type { TagFilter, Tags } from '../client/tags.ts';
import type { Codec, Encoded, EncodedEvent } from './codec.ts';
import type { InvalidEventError } from './invalid-event.ts';

export interface EventFilter<Type> {
  /** Only the events of these types. It narrows the TypeScript type too. */
  readonly types?: readonly Type[] | undefined;
  /** Only the events that match this filter, and `types` if both are given. */
  readonly tags?: TagFilter | undefined;
}

/** The client's options, with `types`, `tags` or both. */
export type Filtered<Options, Type> = Omit<Options, 'tags'> &
  EventFilter<Type> &
  ({ readonly types: readonly Type[] } | { readonly tags: TagFilter });

export interface EventReadOptions<Type> extends EventFilter<Type> {
  /** Called for an invalid message, which is then skipped. Without it, the read throws that error. */
  readonly onInvalid?: ((error: InvalidEventError, entry: Entry) => unknown) | undefined;
}

const OPTIONS = {
  append: listOptionNames('append'),
  decide: [...listOptionNames('decide'), 'types'].sort(),
  work: [...listOptionNames('consume'), 'types', 'onFinalFailure'].sort(),
  readAll: [...listOptionNames('readAll'), 'types', 'onInvalid'].sort(),
  tail: [...listOptionNames('tail'), 'types', 'onInvalid'].sort(),
  tailBatches: [...listOptionNames('tailBatches'), 'types', 'onInvalid'].sort(),
};

/** A method of `EventLog` that passes options to the client. */
export type EventMethod = keyof typeof OPTIONS;

/**
 * Returns options that can be spread.
 * @throws TypeError for an unknown option
 */
export function requireEventOptions<Options extends object>(
  method: EventMethod,
  options: Options,
): Options {
  return requireCallOptions(method, options, OPTIONS[method]);
}

/** Returns a copy of `types`, and the options for the client, whose filter includes the types. */
export function resolveFilter<Options extends EventFilter<string>>(codec: Codec, given: Options) {
  const { types: listed, ...options } = given;
  if (listed === undefined) return { types: undefined, options };
  if (!Array.isArray(listed) || listed.length === 0)
    throw new TypeError('types must be an array of at least one event type');
  const types = [...new Set<string>(listed)];
  for (const type of types)
    if (!codec.has(type)) throw new TypeError(`types has the unknown event type '${type}'`);
  const alternatives = given.tags === undefined ? [[]] : toLists(given.tags);
  if (given.tags !== undefined && alternatives.some((list) => list.length === 0))
    throw new TypeError('tags has an empty list; omit it to match every event of these types');
  const tags = types.flatMap((type) => alternatives.map((list) => [type, ...list]));
  return { types, options: { ...options, tags } };
}

/** Adds the `tags` option of an append: one list for all events, or one for each. */
export function addTags(encoded: Encoded, tags: Tags | undefined): Encoded {
  if (tags === undefined) return encoded;
  const lists = toLists(tags);
  const count = Array.isArray(encoded) ? encoded.length : 1;
  const isPerEvent = lists === tags;
  if (isPerEvent && lists.length !== count)
    throw new TypeError(`tags has ${lists.length} lists for ${count} events`);
  const add = (event: EncodedEvent, index: number) => {
    const addedTags = lists[isPerEvent ? index : 0] ?? [];
    return { ...event, tags: event.tags.concat(addedTags), addedTags };
  };
  return Array.isArray(encoded) ? encoded.map(add) : add(encoded, 0);
}

/** The client validates the tags themselves. */
function toLists(tags: Tags): readonly (readonly string[])[] {
  if (!Array.isArray(tags)) throw new TypeError("tags must be an array, such as ['order:17']");
  return tags.length > 0 && tags.every(Array.isArray) ? tags : [tags];
}
