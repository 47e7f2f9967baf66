/**
 * The OpenAPI document that nodes serve, and helpers to find the parts that describe a response.
 * Models only as much of OpenAPI as the checks need.
 */
import { readFileSync } from 'node:fs';
import { DESCRIPTION_FILE } from '../../src/lib/server/api/openapi.ts';

/** A JSON Pointer (RFC 6901) into the document, as a URI fragment. */
export type Pointer = `#/${string}`;

export interface Operation {
  readonly tags: readonly string[];
  readonly parameters?: readonly Schema[];
  readonly responses: Readonly<Record<string, object>>;
}

export type PathItem = Readonly<Record<string, Operation>>;

export interface Document {
  readonly openapi: string;
  readonly info: { readonly version: string };
  readonly paths: Readonly<Record<string, PathItem>>;
  /** The responses to a path or method that is not in `paths`. */
  readonly 'x-otherwise': Operation;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

// biome-ignore lint/suspicious/noExplicitAny: schemas have fields of any shape
export type Schema = any;

/** The document that nodes serve. A test checks that it matches `openapi.yaml`. */
export const DOCUMENT: Document = JSON.parse(readFileSync(DESCRIPTION_FILE, 'utf8'));

/** Yields every object in `value`, recursively, with its pointer. */
export function* objects(
  value: unknown,
  pointer = '#',
): Generator<[place: Pointer, value: Schema]> {
  if (typeof value !== 'object' || value === null) return;
  yield [pointer as Pointer, value];
  for (const [name, member] of Object.entries(value)) {
    yield* objects(member, `${pointer}/${escapeSegment(name)}`);
  }
}

/**
 * Response fields that occur only together with other fields, by schema. This is not promised to
 * clients.
 */
const DEPENDENT_FIELDS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  Unheld: {
    appended: ['epoch', 'acked', 'pending'],
    acked: ['appended'],
    pending: ['appended'],
    seq: ['appended', 'w'],
    w: ['appended', 'seq'],
    count: ['seq'],
    duplicate: ['seq'],
  },
  MasterHealth: { bootId: ['role'], role: ['master'], master: ['members'], members: ['bootId'] },
  SecondaryHealth: { role: ['master'] },
  FollowerHealth: { master: ['members'], members: ['role', 'master'] },
  Heartbeat: {
    list: ['members', 'disk'],
    disk: ['members', 'list'],
    held: ['writer', 'lastEpoch', 'lastWriter', 'agreed', 'complete'],
    agreed: ['held'],
    complete: ['held'],
    writer: ['held'],
    lastEpoch: ['held'],
    lastWriter: ['held'],
  },
  LogFullProblem: { limit: ['used'], used: ['limit'] },
};

/**
 * A strict copy of the document, for checking this version. Clients must allow new response fields,
 * but the tests require every field to be documented. So every object schema is closed, unless
 * another schema includes it through `allOf` or it sets `additionalProperties` itself.
 */
export function strictDocument(): Document {
  const document = structuredClone(DOCUMENT);
  const all = [...objects(document)];
  const parts = all.flatMap(([, { allOf = [] }]) => allOf.map(({ $ref }: Schema) => $ref));
  for (const [place, schema] of all) {
    const isObjectSchema =
      schema.type === 'object' && (schema.properties ?? schema.allOf) !== undefined;
    const isClosed =
      isObjectSchema && !parts.includes(place) && schema.additionalProperties === undefined;
    if (isClosed) schema.unevaluatedProperties = false;
  }
  for (const [name, dependentRequired] of Object.entries(DEPENDENT_FIELDS)) {
    Object.assign(document.components.schemas[name], { dependentRequired });
  }
  return document;
}

/** Escapes one segment of a pointer. */
export function escapeSegment(name: string): string {
  return encodeURIComponent(name.replaceAll('~', '~0').replaceAll('/', '~1'));
}

interface Resolved {
  readonly value: Schema;
  readonly pointer: Pointer;
}

/** Caches lookups, because every event of a stream needs the same pointers. */
const cache = new Map<Pointer, Resolved>();

/** Resolves a pointer, following `$ref`s. Returns the value and its final pointer. */
export function lookUp(pointer: Pointer): Resolved {
  const place = cache.get(pointer) ?? find(pointer);
  cache.set(pointer, place);
  return place;
}

function find(pointer: Pointer): Resolved {
  let value: Schema = DOCUMENT;
  for (const name of pointer.slice(2).split('/').map(decodeURIComponent)) {
    value = value?.[name.replaceAll('~1', '/').replaceAll('~0', '~')];
  }
  if (value === undefined) throw new Error(`the OpenAPI document has no ${pointer}`);
  const { $ref } = value;
  return typeof $ref === 'string' ? lookUp($ref as Pointer) : { value, pointer };
}

/** The paths that have a parameter, with a pattern that matches each. */
const PATTERNS = Object.keys(DOCUMENT.paths)
  .filter((path) => path.includes('{'))
  .map((path) => [path, new RegExp(`^${path.replaceAll(/\{\w+\}/g, '[^/]+')}$`)] as const);

/** The pointer to the operation for a method and path, or to `x-otherwise` if there is none. */
export function operationAt(method: string, path: string): Pointer {
  const known = path in DOCUMENT.paths && !path.includes('{');
  const pattern = known ? path : PATTERNS.find(([, regexp]) => regexp.test(path))?.[0];
  const name = method === 'HEAD' ? 'get' : method.toLowerCase();
  if (pattern === undefined || !['get', 'put', 'post', 'delete'].includes(name))
    return '#/x-otherwise';
  return name in (DOCUMENT.paths[pattern] as PathItem)
    ? `#/paths/${escapeSegment(pattern)}/${name}`
    : '#/x-otherwise';
}
