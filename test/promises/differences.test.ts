import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textOf } from '../docs/pages.ts';
import { DIFFERENCES } from './differences.ts';

it('CHANGELOG.md tells of every difference that a user can notice', () => {
  const changes = textOf('CHANGELOG.md').replaceAll(/\s+/g, ' ');
  const untold = DIFFERENCES.filter(({ told }) => told !== null && !changes.includes(told));
  assert.deepEqual(untold, []);
});
