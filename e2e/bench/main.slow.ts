/** The scenario names that `make bench` accepts. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'node:test';
import { listScenarios, RESULT_PAGES } from '../../bench/report/pages.ts';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { commandOf } from '../../harness/support/runtime.ts';

function runOnly(names: string) {
  const [command = '', ...args] = commandOf(join(ROOT, 'bench/main.ts'));
  return spawnSync(command, args, { encoding: 'utf8', env: { ...process.env, ONLY: names } });
}

test('an unknown scenario exits with 1, and lists the scenarios that the pages show, once each', () => {
  const { status, stdout } = runOnly('unknown');
  const listed = stdout.match(/(?<=^ {2})\S+/gm) ?? [];
  assert.deepEqual(listed.toSorted(), RESULT_PAGES.map(textOf).flatMap(listScenarios).toSorted());
  assert.equal(status, 1);
});
