/**
 * Validates lists of tags and filters from untrusted input. The client and the nodes share these
 * checks, and differ only in the errors that they throw.
 */
import { ALTERNATIVES_MAX, brokenTagRule, TAGS_MAX } from './tags.ts';

/** How many characters of an invalid tag an error quotes. */
const QUOTED_CHARACTERS_MAX = 300;

/** Builds the error for each failed check. `name` is the option or field that has the value. */
export interface TagErrors {
  notList(name: string, value: unknown): Error;
  notString(name: string, tag: unknown): Error;
  invalidTag(name: string, tag: string, rule: string): Error;
  overLimit(name: string, count: number, noun: 'tags' | 'alternatives', limit: number): Error;
  wrongListCount(name: string, lists: number, messages: number): Error;
  emptyAlternative(name: string): Error;
}

/** Validates a list of tags, and returns a copy without repeated tags. */
export function validateTagList(value: unknown, name: string, errors: TagErrors): string[] {
  if (!Array.isArray(value)) throw errors.notList(name, value);
  for (const tag of value) {
    if (typeof tag !== 'string') throw errors.notString(name, tag);
    const rule = brokenTagRule(tag);
    if (rule !== null) throw errors.invalidTag(name, tag.slice(0, QUOTED_CHARACTERS_MAX), rule);
  }
  const tags: string[] = value.length > 1 ? [...new Set(value)] : [...value];
  if (tags.length > TAGS_MAX) throw errors.overLimit(name, tags.length, 'tags', TAGS_MAX);
  return tags;
}

/**
 * Whether `value` has a list of tags for each of `count` messages, and not one list for all. Throws
 * if it has any other number of lists.
 */
export function hasListPerMessage(
  value: unknown,
  count: number,
  name: string,
  errors: TagErrors,
): value is unknown[] {
  if (!isNested(value)) return false;
  if (value.length !== count) throw errors.wrongListCount(name, value.length, count);
  return true;
}

/**
 * Validates a filter, and returns a copy of its alternatives. `['a', 'b']` is one alternative, and
 * `[['a', 'b'], ['c']]` is two.
 */
export function validateFilter(value: unknown, name: string, errors: TagErrors): string[][] {
  const lists = isNested(value) ? value : [value];
  if (lists.length > ALTERNATIVES_MAX)
    throw errors.overLimit(name, lists.length, 'alternatives', ALTERNATIVES_MAX);
  // Unlike `map`, this also visits the holes of a sparse array.
  const alternatives = Array.from(lists, (list) => validateTagList(list, name, errors));
  if (alternatives.some((tags) => tags.length === 0)) throw errors.emptyAlternative(name);
  return alternatives;
}

function isNested(value: unknown): value is unknown[] {
  return Array.isArray(value) && value.some(Array.isArray);
}
