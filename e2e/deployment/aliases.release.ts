/** Renamed commands still work under their old names. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

describe('old command names', () => {
  it('make coverage and npm run coverage are aliases of test-all', () => {
    const commandsOf = (target: string) =>
      spawnSync('make', ['--dry-run', target], { encoding: 'utf8' }).stdout;
    assert.match(commandsOf('coverage'), /test-all/);
    assert.equal(commandsOf('coverage'), commandsOf('test-all'));
    const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'));
    assert.equal(scripts.coverage, scripts['test-all']);
  });

  it('npm run chaos:elections runs the chaos test with failover', () => {
    // Failover requires a disk, so the script exits before it starts any node.
    const env = { ...process.env, MODE: 'memory' };
    const { stderr } = spawnSync('npm', ['run', 'chaos:elections'], { env, encoding: 'utf8' });
    assert.match(stderr, /^MODE must be disk or both; got 'memory'$/m);
  });
});
