/**
 * Generators shared by all properties: JSON, edge-case numbers and strings, nearly valid objects
 * and mutated bytes.
 */
import * as fc from 'fast-check';

/** Picks from the choices in proportion to their weights. */
export function weighted<Value>(...choices: [weight: number, arbitrary: fc.Arbitrary<Value>][]) {
  return fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));
}

/** Generates `usual` `weight` times as often as all of `others` together. */
export function mostly<Value>(weight: number, usual: Value, ...others: Value[]) {
  return weighted([weight, fc.constant(usual)], [1, fc.constantFrom(...others)]);
}

/** Numbers at the boundaries of validation rules. */
export const number = fc.oneof(
  fc.constantFrom(0, -0, 1, 2, 3, -1, 1.5, 255, 256, 1e21, -1e308, Number.MAX_SAFE_INTEGER),
  fc.constantFrom(2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 53, 2 ** 53 + 2, Number.MIN_VALUE),
  fc.integer(),
  fc.double({ noNaN: true, noDefaultInfinity: true }),
);

/** Arbitrary strings, including lone surrogates, control characters and quotes. */
export const text = fc.oneof(
  fc.string({ maxLength: 20 }),
  fc.string({ unit: 'binary', maxLength: 20 }),
  fc.string({
    unit: fc.constantFrom('"', '\\', '\n', '\u0000', '\ud800', '\udc00', '😀', 'é', ','),
  }),
  fc.constantFrom('', '__proto__', 'constructor', 'majority', 'all', '2', 'null', '\u2028'),
);

/** Any JSON value. */
export const json: fc.Arbitrary<unknown> = fc.oneof(
  number,
  text,
  fc.constantFrom(null, true, false),
  fc.array(fc.oneof(number, text), { maxLength: 4 }),
  fc.dictionary(text, fc.oneof(number, text), { maxKeys: 4 }),
  fc.jsonValue({ maxDepth: 4 }),
);

/** Deeply nested JSON. */
export const deepJson = fc
  .tuple(fc.integer({ min: 1, max: 1000 }), fc.constantFrom('[', '{"a":', '[[],'))
  .map(([depth, open]) => {
    const close = open === '{"a":' ? '}' : ']';
    return `${open.repeat(depth)}1${close.repeat(depth)}`;
  });

/**
 * A valid object with some fields removed, added or given the wrong type. Such inputs get furthest
 * into a parser before they are rejected.
 */
export function halfValid(good: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<object> {
  const fields = Object.fromEntries(
    Object.entries(good).map(([name, value]) => [name, weighted([12, value], [1, json])]),
  );
  const names = Object.keys(good);
  return fc
    .tuple(
      fc.record(fields),
      fc.option(fc.constantFrom(...names), { freq: 5 }),
      fc.option(fc.tuple(text, json), { freq: 8 }),
    )
    .map(([object, missing, more]) => {
      const entries = Object.entries(object).filter(([name]) => name !== missing);
      // No assignment here: `__proto__` must become an own property, as it does in JSON.parse.
      return Object.fromEntries(more === null ? entries : [...entries, more]);
    });
}

/** Fragments that break HTTP, JSON or NDJSON when inserted in the wrong place. */
const FRAGMENTS = [
  ['\r\n', '\n', '\r', '\0', ' ', '\t', ':', '%00', '%', '\xff'],
  ['{', '}', '[', ']', '"', '\\', ','],
  ['Content-Length: 5\r\n', 'Content-Length: 99999999999999999999\r\n', 'Content-Length: -1\r\n'],
  ['Transfer-Encoding: chunked\r\n', 'Transfer-Encoding: gzip\r\n', 'Host: y\r\n', 'HTTP/1.0'],
  ['Connection: close\r\n', 'Connection: upgrade\r\nUpgrade: h2c\r\n', 'Expect: 100-continue\r\n'],
  ['Expect: x\r\n', 'GET ', 'POST ', 'CONNECT ', 'OPTIONS * ', 'X: '.padEnd(17_000, 'x'), '1e999'],
].flat();

type Mutation = (bytes: Buffer) => Buffer;

const mutation: fc.Arbitrary<Mutation> = fc
  .record({
    kind: fc.constantFrom('flip', 'cut', 'repeat', 'insert', 'insert', 'end'),
    at: fc.double({ min: 0, max: 1, noNaN: true }),
    length: fc.integer({ min: 1, max: 30 }),
    byte: fc.integer({ min: 0, max: 255 }),
    splinter: fc.constantFrom(...FRAGMENTS),
  })
  .map(({ kind, at, length, byte, splinter }) => (bytes) => {
    const start = Math.floor(at * bytes.length);
    const [head, tail] = [bytes.subarray(0, start), bytes.subarray(start)];
    const piece = tail.subarray(0, length);
    switch (kind) {
      case 'flip':
        return Buffer.concat([head, Buffer.of(byte), tail.subarray(1)]);
      case 'cut':
        return Buffer.concat([head, tail.subarray(length)]);
      case 'repeat':
        return Buffer.concat([head, piece, piece, tail]);
      case 'insert':
        return Buffer.concat([head, Buffer.from(splinter, 'latin1'), tail]);
      default:
        return head;
    }
  });

/** Valid bytes with up to three mutations. */
export function mutated(good: fc.Arbitrary<string>): fc.Arbitrary<Buffer> {
  return fc
    .tuple(good, fc.array(mutation, { maxLength: 3 }))
    .map(([whole, mutations]) =>
      mutations.reduce<Buffer>((bytes, mutate) => mutate(bytes), Buffer.from(whole)),
    );
}
