/** Suggestions for mistyped commands. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { didYouMean } from '../../../src/lib/cli/did-you-mean.ts';

const WORDS = ['append', 'read', 'tail', 'health', 'members'];

for (const [typed, suggestion] of [
  ['apend', 'append'],
  ['appned', 'append'],
  ['APPEND', 'append'],
  ['member', 'members'],
  ['tial', 'tail'],
  ['raed', 'read'],
  ['heath', 'health'],
  ['Hello', null],
  ['add', null],
  ['', null],
] as const) {
  it(`suggests ${suggestion} for '${typed}'`, () =>
    assert.equal(didYouMean(typed, WORDS), suggestion));
}
