/** Parses the tags, filters and conditions of requests, and encodes the tags of responses and frames. */
import { Condition } from '../core/tags/condition.ts';
import {
  ALTERNATIVES_MAX,
  brokenTagRule,
  isTagString,
  TAGS_MAX,
  TagFilter,
} from '../core/tags/tags.ts';
import { HttpProblem } from '../http/problems.ts';
import { parsePosition } from '../http/server/query.ts';
import { ID_DIGESTS, parseEventId } from './event-id.ts';
import { badRequest, describeType, isCount, isWithin, requireObject } from './fields.ts';

function badTag(detail: string, fields = {}): HttpProblem {
  return new HttpProblem('bad-tag', detail, fields);
}

/** Validates a list of tags, and drops repeated ones. */
function parseTagList(value: unknown, name: string): readonly string[] {
  if (!Array.isArray(value))
    throw badTag(`'${name}' must be a list of tags, not ${describeType(value)}`);
  for (const tag of value) {
    if (typeof tag !== 'string')
      throw badTag(`a tag in '${name}' is ${describeType(tag)}, not a string`);
    const rule = brokenTagRule(tag);
    if (rule === null) continue;
    const shown = tag.slice(0, 300).toWellFormed();
    throw badTag(`the tag ${JSON.stringify(shown)} in '${name}' is invalid: ${rule}`, {
      tag: shown,
    });
  }
  const tags: readonly string[] = value.length > 1 ? [...new Set(value)] : value;
  if (tags.length <= TAGS_MAX) return tags;
  throw badTag(`'${name}' has ${tags.length} tags; the limit is ${TAGS_MAX}`);
}

/**
 * Parses `tags`: one list for all of `count` messages, or one list for each. Returns the tag string
 * of each message, or undefined if none has tags.
 */
export function parseTags(value: unknown, count: number): readonly string[] | undefined {
  if (value === undefined) return undefined;
  const isPerMessage = Array.isArray(value) && value.some(Array.isArray);
  if (isPerMessage && value.length !== count) {
    const lists = `'tags' has ${value.length} lists for ${count} messages`;
    throw badTag(`${lists}; send one list of tags for all messages, or one list for each`);
  }
  if (isPerMessage) return parseTagLists(value);
  const tags = parseTagList(value, 'tags').join();
  return tags === '' ? undefined : new Array(count).fill(tags);
}

function parseTagLists(lists: readonly unknown[]): readonly string[] | undefined {
  const tags = lists.map((list, index) => parseTagList(list ?? [], `tags[${index}]`).join());
  return tags.some((one) => one !== '') ? tags : undefined;
}

/**
 * As `parseTags`, for `POST /appends`, where `tags` has one item for each append. A flat list is
 * rejected: `["a","b"]` could mean one tag for each append, or both for all.
 */
export function parseBulkTags(value: unknown, count: number, isBatch: boolean) {
  if (value === undefined) return undefined;
  const appends = isBatch ? 1 : count;
  if (!Array.isArray(value) || value.length !== appends)
    throw badTag(
      `'tags' must be a list with a list of tags or null for each of ${appends} appends`,
    );
  return isBatch ? parseTags(value[0] ?? undefined, count) : parseTagLists(value);
}

/** Parses a filter in JSON: `["a","b"]` for a and b, `[["a","b"],["c"]]` for that or c. */
export function parseFilter(value: unknown, name: string): TagFilter {
  const lists: unknown[] = Array.isArray(value) && value.some(Array.isArray) ? value : [value];
  if (lists.length > ALTERNATIVES_MAX)
    throw badTag(`'${name}' has ${lists.length} alternatives; the limit is ${ALTERNATIVES_MAX}`);
  const alternatives = lists.map((list) => parseTagList(list, name));
  if (alternatives.some((tags) => tags.length === 0))
    throw badTag(`'${name}' has an empty list of tags; omit '${name}' to match every message`);
  return new TagFilter(alternatives);
}

/** Parses the repeatable query parameter `tags`; null if it is absent. */
export function parseFilterQuery(query: string): TagFilter | null {
  const values = new URLSearchParams(query).getAll('tags');
  // A `+` that was not percent-encoded arrives as a space, which no tag has.
  const alternatives = values.map((value) => value.replaceAll(' ', '+').split(','));
  return values.length === 0 ? null : parseFilter(alternatives, 'tags');
}

/** A condition, and the JSON value from which it was parsed, for forwarding. */
export class Unless extends Condition {
  readonly json: object;

  /** Throws a 400 that names the cause. */
  constructor(value: unknown) {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw badRequest(
        `'unless' must be an object with 'tags' or 'after', not ${describeType(value)}`,
      );
    const { tags, after } = requireObject(value, "'unless'");
    super(tags === undefined ? null : parseFilter(tags, 'unless.tags'), parseAfter(after));
    this.json = value;
  }
}

function parseAfter(value: unknown): Condition['after'] {
  if (value === undefined) return null;
  if (isCount(value)) return value;
  try {
    // A bare seq is parsed as the seq that follows it.
    const parsed = parseEventId(typeof value === 'string' ? value : '');
    return typeof parsed === 'number' ? parsed - 1 : { position: parsed, digests: ID_DIGESTS };
  } catch {
    throw badRequest("'unless.after' must be a seq from 0, or the Log-Position of a read");
  }
}

/** Parses the `unless` of `POST /appends`: a condition or null for each of `count` appends. */
export function parseConditions(value: unknown, count: number): (Unless | null)[] | undefined {
  if (value === undefined) return undefined;
  if (!Array.isArray(value) || value.length !== count)
    throw badRequest(
      `'unless' must be a list with a condition or null for each of ${count} appends`,
    );
  const conditions = value.map((item) => (item === null ? null : new Unless(item)));
  return conditions.some((condition) => condition !== null) ? conditions : undefined;
}

/** The `tags` field of an entry, with a leading comma; empty if it has none. */
export function tagsField(tags: string): string {
  return tags === '' ? '' : `,"tags":["${tags.replaceAll(',', '","')}"]`;
}

/** Parses the `tags` of a frame, where a tag string applies from its seq up to the next one. */
export function parseFrameTags(value: unknown, from: number, count: number): string[] {
  const starts = new Array<string | undefined>(count).fill(undefined);
  for (const [name, tags] of Object.entries(requireObject(value))) {
    const index = (parsePosition(name) ?? 0) - from;
    if (!isWithin(index, 0, count - 1) || typeof tags !== 'string' || !isTagString(tags))
      throw badRequest("a frame's 'tags' must map seqs of the frame to tags joined by commas");
    starts[index] = tags;
  }
  let current = '';
  return starts.map((tags) => {
    current = tags ?? current;
    return current;
  });
}
