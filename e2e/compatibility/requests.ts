/**
 * Generates valid requests from an OpenAPI document: one for each value of each parameter, header
 * and body field.
 */

// biome-ignore lint/suspicious/noExplicitAny: an OpenAPI document has fields of many shapes
export type OpenApiNode = any;

export interface GeneratedRequest {
  readonly method: string;
  /** The path and query. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly operation: OpenApiNode;
  /**
   * The kind of node that serves the operation: `master`, `secondary`, `member`, or `peer` if only
   * other nodes call it.
   */
  readonly node: string;
}

/** Follows `$ref`s. */
export function resolved(document: OpenApiNode, value: OpenApiNode): OpenApiNode {
  if (typeof value?.$ref !== 'string') return value;
  const names = value.$ref.slice(2).split('/');
  return resolved(
    document,
    names.reduce((place: OpenApiNode, name: string) => place[name.replaceAll('~1', '/')], document),
  );
}

/** Every pattern in the documents matches one of these strings. */
const TEXTS = ['x', '1', '1/x'];
const METHODS = ['get', 'post', 'delete', 'put'];

/** The requests for all operations, with the most destructive methods last. */
export function requestsFor(document: OpenApiNode): GeneratedRequest[] {
  const all = Object.entries<OpenApiNode>(document.paths).flatMap(([path, item]) =>
    METHODS.filter((method) => method in item).flatMap((method) => {
      const { security = [], tags } = item[method];
      const isForPeers = JSON.stringify(security).includes('clusterToken');
      const kind = (tag: string) => (isForPeers && tag !== 'member' ? 'peer' : tag);
      return [...new Set<string>(tags.map(kind))].flatMap((node) =>
        requestsOf(document, path, method, item).map((one) => ({ ...one, node })),
      );
    }),
  );
  return all.sort((a, b) => METHODS.indexOf(a.method) - METHODS.indexOf(b.method));
}

interface Argument {
  readonly in: string;
  readonly name: string;
  readonly value: string;
}

function requestsOf(
  document: OpenApiNode,
  path: string,
  method: string,
  item: OpenApiNode,
): Omit<GeneratedRequest, 'node'>[] {
  const operation = item[method];
  const parameters = [...(item.parameters ?? []), ...(operation.parameters ?? [])]
    .map((one) => resolved(document, one))
    .map((one) => ({ ...one, values: valuesOf(document, one).map(String) }));
  const needed = parameters
    .filter(({ required }) => required)
    .map((one) => ({ ...one, value: one.values[0] }));
  const others = parameters.flatMap((one) =>
    one.values.map((value: string) => ({ ...one, value })),
  );
  const content = Object.entries(resolved(document, operation.requestBody)?.content ?? {});
  const bodies = content.flatMap(([type, one]) =>
    valuesOf(document, one).map((value) => ({
      headers: { 'content-type': type },
      body: typeof value === 'string' ? value : JSON.stringify(value),
    })),
  );
  const [first = { headers: {} }] = bodies;
  const build = (
    given: readonly Argument[],
    { headers, body }: { headers: object; body?: string } = first,
  ): Omit<GeneratedRequest, 'node'> => {
    const argumentsIn = (place: string) =>
      given.filter((one) => one.in === place).map(({ name, value }) => [name, value] as const);
    const named = Object.fromEntries(argumentsIn('path'));
    const query = new URLSearchParams(Object.fromEntries(argumentsIn('query')));
    return {
      method,
      target: `${path.replace(/\{(\w+)\}/g, (_, name) => named[name] ?? '')}${query.size > 0 ? `?${query}` : ''}`,
      headers: { ...headers, ...Object.fromEntries(argumentsIn('header')) },
      ...(body === undefined ? {} : { body }),
      operation,
    };
  };
  const types = Object.keys(resolved(document, operation.responses['200'])?.content ?? {});
  return [
    ...types.map((type) => build([...needed, { in: 'header', name: 'accept', value: type }])),
    ...others.map((one) => build([...needed, one])),
    ...bodies.slice(1).map((body) => build(needed, body)),
  ];
}

/** The examples of a parameter or body, plus other values that its schema permits. */
function valuesOf(document: OpenApiNode, place: OpenApiNode): unknown[] {
  const { example, examples = {}, schema, 'x-item-schema': item } = place;
  const named = Object.values<OpenApiNode>(examples).map(({ value }) => value);
  // Use only the example for numbers (a wait of 1 ms is valid but too short) and for NDJSON (not
  // any string is valid).
  const isEnough = typeof example === 'number' || item !== undefined;
  const others = isEnough ? [] : permitted(document, schema);
  const all = [...(example === undefined ? [] : [example]), ...named, ...others];
  return [...new Map(all.map((value) => [JSON.stringify(value), value])).values()];
}

function permitted(document: OpenApiNode, given: OpenApiNode = {}): unknown[] {
  const schema = resolved(document, given);
  const { type, properties = {}, required = [], minimum = 0, pattern = '' } = schema;
  if ('const' in schema) return [schema.const];
  if (schema.enum) return schema.enum;
  const either = schema.oneOf ?? schema.anyOf ?? schema.allOf;
  if (either) return either.flatMap((one: OpenApiNode) => permitted(document, one));
  if (type === 'integer' || type === 'number') return [minimum, minimum + 1];
  if (type === 'boolean') return [true, false];
  if (type === 'array') return [permitted(document, schema.items).slice(0, 1)];
  if (type !== 'object') return [TEXTS.find((text) => new RegExp(pattern).test(text))];
  const parts = Object.entries(properties).map(
    ([name, part]) => [name, permitted(document, part)] as const,
  );
  const minimal = Object.fromEntries(
    parts.flatMap(([name, [value]]) => (required.includes(name) ? [[name, value]] : [])),
  );
  return parts.flatMap(([name, values]) => values.map((value) => ({ ...minimal, [name]: value })));
}
