/** The `make` commands reject an invalid setting with one line on stderr and do nothing else. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { commandOf, inherited } from './runtime.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Asserts that a command exits with 2, and returns its stderr. */
async function stderrOf(settings: Record<string, string>, line: string[]): Promise<string> {
  const [command, ...args] = line as [string, ...string[]];
  const env = { ...inherited(), ...settings };
  const running = promisify(execFile)(command, args, { cwd: ROOT, env });
  const failure = await running.then(
    () => assert.fail('the command did not fail'),
    (error) => error as { code: number; stdout: string; stderr: string },
  );
  assert.deepEqual([failure.code, failure.stdout], [2, '']);
  return failure.stderr.trimEnd();
}

const lineOf = (script: string) => commandOf(join(ROOT, script));

const INVALID: [script: string, settings: Record<string, string>, message: string][] = [
  ['test/simulator/main.ts', { SEEDS: 'abc' }, "SEEDS must be a whole number from 1; got 'abc'"],
  ['test/chaos/chaos.ts', { MODE: 'ram' }, "MODE must be memory or disk or both; got 'ram'"],
  [
    'test/chaos/chaos.ts',
    { ELECTIONS: '1', NODES: '1' },
    "NODES must be a whole number from 3; got '1'",
  ],
  ['test/fuzz/main.ts', { RUNS: '1e5' }, "RUNS must be a whole number from 1; got '1e5'"],
  ['test/mutants/main.ts', { SEEDS: '-1' }, "SEEDS must be a whole number from 1; got '-1'"],
  ['bench/main.ts', { QUICK: 'true' }, "QUICK must be 0 or 1; got 'true'"],
];

describe('a command exits with 2 for', () => {
  for (const [script, settings, message] of INVALID) {
    it(`${script} with ${JSON.stringify(settings)}`, async () => {
      assert.equal(await stderrOf(settings, lineOf(script)), message);
    });
  }

  it('a report without results', async () => {
    const message = await stderrOf({}, [...lineOf('bench/report/main.ts'), 'no-such.json']);
    assert.equal(message, 'there is no no-such.json; results are in bench/results/');
    const line = lineOf('bench/results.ts');
    const script = `import { newestResults } from '${line.pop()}'; newestResults('no-such/')`;
    const newest = await stderrOf({}, [...line, '--input-type=module', '--eval', script]);
    assert.equal(newest, 'there are no results yet: run make bench');
  });
});
