/** A version that resolved to the wrong commit, or to none, would silently skip checks. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  contains,
  NEWEST,
  RELEASES,
  missingHistory as skip,
} from '../../../harness/releases/history.ts';

it('each release contains exactly itself and the releases before it', { skip }, () => {
  for (const [index, release] of RELEASES.entries()) {
    const contained = RELEASES.filter((other) => contains(release, other));
    assert.deepEqual(contained, RELEASES.slice(0, index + 1));
  }
});

it('a comparison with an unknown version throws', { skip }, () => {
  assert.throws(() => contains(NEWEST, '0.4'), /unknown release '0\.4'/);
  assert.throws(() => contains('0.4', NEWEST), /unknown release '0\.4'/);
});
