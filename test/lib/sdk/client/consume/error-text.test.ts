/** The text that a dead letter keeps of what a handler has thrown. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatError } from '../../../../../src/lib/sdk/client/consume/error-text.ts';

const withFields = (message: string, fields: object) => Object.assign(new Error(message), fields);
const refused = withFields('connect failed', { code: 'ECONNREFUSED' });
const loop = new Error('loop');
loop.cause = loop;
const circular: Record<string, unknown> = { id: 7n };
circular.self = circular;
const revoked = Proxy.revocable({}, {});
revoked.revoke();

const CASES: readonly (readonly [thrown: unknown, text: string])[] = [
  ['no', 'no'],
  [undefined, 'undefined'],
  [refused, 'connect failed (code ECONNREFUSED)'],
  [withFields('ENOENT: no file', { code: 'ENOENT' }), 'ENOENT: no file'],
  [
    new TypeError('fetch failed', { cause: refused }),
    'fetch failed; cause: connect failed (code ECONNREFUSED)',
  ],
  [new AggregateError([refused]), 'AggregateError; cause: connect failed (code ECONNREFUSED)'],
  [loop, 'loop; cause: loop; cause: loop; cause: loop'],
  [{ status: 402, reason: { card: 'declined' } }, '{"status":402,"reason":{"card":"declined"}}'],
  [{ message: 'duplicate', code: 23505 }, 'duplicate (code 23505)'],
  [{ message: { text: 'no' } }, '{"text":"no"}'],
  [[{ field: 'name' }], '[{"field":"name"}]'],
  [circular, '{"id":"7","self":"(repeated)"}'],
  [revoked.proxy, 'an error that cannot be converted to a string'],
];

describe('the text of an error', () => {
  for (const [thrown, text] of CASES)
    it(`is ${text}`, () => assert.equal(formatError(thrown, { hasFrame: false }), text));

  it('ends with the first frame outside the runtime, and not one that its message quotes', () => {
    const message = 'child failed:\n    at quoted (/other.js:1:1)';
    const frames = [
      'node:internal/undici:5:1',
      'async Promise.all (index 0)',
      'send (/app.js:3:9)',
    ];
    const stack = [`Error: ${message}`, ...frames].join('\n    at ');
    const text = formatError(withFields(message, { stack }), { hasFrame: true });
    assert.equal(text, `${message}; at send (/app.js:3:9)`);
  });

  it('keeps the code, the causes and the frame within 1,000 well-formed characters', () => {
    const long = '😀'.repeat(1001);
    const chain = (depth: number): Error =>
      withFields(long, { code: `E${depth}`, cause: depth < 9 ? chain(depth + 1) : undefined });
    const text = formatError(chain(0), { hasFrame: true });
    assert.ok(text.length <= 1000 && text.isWellFormed());
    assert.match(text, /^😀{50}.*E0.*E3\); at .*error-text\.test\.ts:\d+/u);
  });
});
