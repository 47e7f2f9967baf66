import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  JSON_CONTAINERS_MAX,
  JSON_COUNTED_BYTES,
  JSON_MEMBERS_MAX,
} from '../../../src/lib/http/limits.ts';
import { isAffordableJson } from '../../../src/lib/wire/json-size.ts';

const isAffordable = (text: string) => isAffordableJson(Buffer.from(text));
/** Pads the JSON to the size from which its values are counted. */
const large = (text: string) => text + ' '.repeat(JSON_COUNTED_BYTES);

describe('isWithinJsonLimits', () => {
  it('accepts any small input', () => {
    assert(isAffordable('['.repeat(JSON_COUNTED_BYTES)));
  });

  it('limits the number of arrays and objects, and of commas', () => {
    assert(isAffordable(large('['.repeat(JSON_CONTAINERS_MAX))));
    assert(!isAffordable(large('['.repeat(JSON_CONTAINERS_MAX + 1))));
    assert(!isAffordable(large('{"a":'.repeat(JSON_CONTAINERS_MAX + 1))));
    assert(isAffordable(large(','.repeat(JSON_MEMBERS_MAX))));
    assert(!isAffordable(large('"",'.repeat(JSON_MEMBERS_MAX + 1))));
  });

  it('ignores the contents of strings, including escapes', () => {
    const inside = '[{,'.repeat(JSON_MEMBERS_MAX);
    assert(isAffordable(`"${inside}"`));
    assert(isAffordable(`"\\"${inside}"`));
    assert(isAffordable(`"\\\\\\"${inside}"`));
    assert(!isAffordable(`"\\\\"${inside}"`));
    assert(!isAffordable(`""${inside}""`));
    assert(isAffordable(`"${inside}`), 'an unterminated string');
  });
});
