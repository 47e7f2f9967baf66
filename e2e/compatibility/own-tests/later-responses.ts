/**
 * The tests of a release reject any response that its openapi.yaml does not describe. This adds the
 * routes, status codes, headers and fields that came later, since additions break no program.
 */
type Part = Record<string, unknown>;
const isPart = (value: unknown): value is Part => typeof value === 'object' && value !== null;

/**
 * Parses an OpenAPI document so that objects may have extra fields, and a response may match
 * several schemas.
 */
function readOpen(text: string): unknown {
  const isClosing = /^(?:additional|unevaluated)Properties$/;
  return JSON.parse(text, (name, value) => {
    if (name === 'schema' && value.oneOf !== undefined) return { anyOf: value.oneOf };
    return value === false && isClosing.test(name) ? undefined : value;
  });
}

/**
 * Some tests run the release's nodes in process, so a header may have its old or its current
 * values.
 */
function headersOf(was: Part, is: Part | undefined): Part {
  const both = { ...was, ...is };
  for (const [name, header] of Object.entries(both)) {
    // Old nodes do not send headers that were added later.
    if (!(name in was)) both[name] = { schema: {} };
    const values = [was[name], header].map(valuesOf);
    if (isPart(header) && !values.includes(null)) {
      both[name] = { ...header, schema: { enum: [...new Set(values.flat())] } };
    }
  }
  return both;
}

/** The allowed values of a header; null if its schema does not list them. */
function valuesOf(header: unknown): readonly unknown[] | null {
  const schema = isPart(header) && isPart(header.schema) ? header.schema : {};
  if (Array.isArray(schema.enum)) return schema.enum;
  return 'const' in schema ? [schema.const] : null;
}

/**
 * An old schema, plus the fields that came later. The tests of a release may close each object
 * schema themselves, so an open one is not enough.
 */
function withLaterFields(was: unknown, is: unknown): unknown {
  if (!isPart(was) || !isPart(is)) return was;
  if (Array.isArray(was)) return was.map((item, index) => withLaterFields(item, is[index]));
  const both = Object.entries(was).map(([name, value]) => {
    const kept = withLaterFields(value, is[name]);
    return [name, name === 'properties' ? { ...(is[name] as Part), ...(kept as Part) } : kept];
  });
  return Object.fromEntries(both);
}

function merged(was: unknown, is: unknown): unknown {
  if (!isPart(was) || !isPart(is) || Array.isArray(was) || '$ref' in was) return was ?? is;
  const both = { ...is, ...was };
  for (const [name, value] of Object.entries(was)) {
    // Programs rely on the old schemas, so those stay. The tests themselves check the headers.
    if (name === 'headers') both[name] = headersOf(value as Part, is[name] as Part);
    else if (name === 'schemas') {
      both[name] = { ...(is[name] as Part), ...(withLaterFields(value, is[name]) as Part) };
    } else if (name !== 'schema') both[name] = merged(value, is[name]);
  }
  return both;
}

/**
 * @param was the OpenAPI document of a release, as JSON
 * @param is the current document
 */
export function withLaterResponses(was: string, is: string): string {
  return JSON.stringify(merged(readOpen(was), readOpen(is)));
}
