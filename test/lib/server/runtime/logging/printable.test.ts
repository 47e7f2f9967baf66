import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { printableJson } from '../../../../../src/lib/server/runtime/logging/printable.ts';

describe('printableJson', () => {
  it('emits no control characters, and round-trips through JSON.parse', () => {
    const text = Array.from({ length: 0x250 }, (_, code) => String.fromCharCode(code)).join('');
    const value = { [text]: [text, 1, null] };
    const json = printableJson(value);
    assert.doesNotMatch(json, /\p{Cc}/u);
    assert.deepEqual(JSON.parse(json), value);
  });

  it('escapes U+009B, which starts a terminal control sequence', () => {
    assert.equal(printableJson('a\u009b31m\u007f\n'), '"a\\u009b31m\\u007f\\n"');
  });
});
