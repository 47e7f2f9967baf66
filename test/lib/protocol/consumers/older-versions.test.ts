import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FEATURES, type Feature } from '../../../../src/lib/protocol/cluster/features.ts';
import { findMissingFeature } from '../../../../src/lib/protocol/consumers/older-versions.ts';

it('finds the feature that the sender of a problem lacks', () => {
  const future = 'future' as Feature;
  const cases: [...Parameters<typeof findMissingFeature>, Feature | undefined][] = [
    [{ route: 'delays' }, 'not-found', {}, 'delays'],
    [{ route: 'delays' }, 'no-such-consumer', {}, undefined],
    [{ fields: ['delays', future] }, 'bad-request', { features: FEATURES }, future],
    [
      { fields: [future] },
      'bad-request',
      { features: [future], detail: "unknown field 'retryMs'" },
      undefined,
    ],
    [{ fields: [future] }, 'bad-request', {}, future],
    [{ fields: ['delays'] }, 'bad-request', { detail: "'delayMs' must be an integer" }, undefined],
    [{ fields: ['delays'] }, 'bad-request', { detail: "unknown field 'delayMs'; known" }, 'delays'],
  ];
  for (const [needs, problem, fields, expected] of cases)
    assert.equal(findMissingFeature(needs, problem, fields), expected, JSON.stringify(fields));
});
