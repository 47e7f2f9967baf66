type Fields = Record<string, unknown>;

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

const isPlain = (value: unknown): value is Fields =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;

/** `actual` without the fields that `expected` lacks, at any depth. Added fields break no program. */
export function dropAddedFields(actual: unknown, expected: unknown): unknown {
  if (!isObject(expected)) return actual;
  if (Array.isArray(actual))
    return actual.map((item, index) => dropAddedFields(item, expected[index]));
  if (!isPlain(actual)) return actual;
  const names = Object.keys(actual).filter((name) => name in expected);
  return Object.fromEntries(
    names.map((name) => [name, dropAddedFields(actual[name], expected[name])]),
  );
}
