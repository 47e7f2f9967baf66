import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ElectionStats } from '../../../../../src/lib/server/core/election/stats.ts';

it('warns once about a lost election whose reason lists the same members in another order', () => {
  const levels: string[] = [];
  const stats = new ElectionStats(({ level }) => levels.push(level));
  for (const members of ['a: down; c: down', 'c: down; a: down', 'a: down'])
    stats.recordLostElection(`no majority (${members})`, 1);
  assert.deepEqual(levels, ['warn', 'debug', 'warn']);
});
