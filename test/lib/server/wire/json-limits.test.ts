import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  JSON_CONTAINERS_MAX,
  JSON_COUNTED_BYTES,
  JSON_MEMBERS_MAX,
} from '../../../../src/lib/protocol/limits.ts';
import { isWithinJsonLimits } from '../../../../src/lib/server/wire/json-limits.ts';

const isWithinLimits = (text: string) => isWithinJsonLimits(Buffer.from(text));
/** Pads the JSON to the size from which its values are counted. */
const large = (text: string) => text + ' '.repeat(JSON_COUNTED_BYTES);

describe('isWithinJsonLimits', () => {
  it('accepts any small input', () => {
    assert(isWithinLimits('['.repeat(JSON_COUNTED_BYTES)));
  });

  it('limits the number of arrays and objects, and of commas', () => {
    assert(isWithinLimits(large('['.repeat(JSON_CONTAINERS_MAX))));
    assert(!isWithinLimits(large('['.repeat(JSON_CONTAINERS_MAX + 1))));
    assert(!isWithinLimits(large('{"a":'.repeat(JSON_CONTAINERS_MAX + 1))));
    assert(isWithinLimits(large(','.repeat(JSON_MEMBERS_MAX))));
    assert(!isWithinLimits(large('"",'.repeat(JSON_MEMBERS_MAX + 1))));
  });

  it('ignores the contents of strings, including escapes', () => {
    const inside = '[{,'.repeat(JSON_MEMBERS_MAX);
    assert(isWithinLimits(`"${inside}"`));
    assert(isWithinLimits(`"\\"${inside}"`));
    assert(isWithinLimits(`"\\\\\\"${inside}"`));
    assert(!isWithinLimits(`"\\\\"${inside}"`));
    assert(!isWithinLimits(`""${inside}""`));
    assert(isWithinLimits(`"${inside}`), 'an unterminated string');
  });
});
