/** Suggested commands use the same invocation as the running CLI. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { newDirectory } from '../../../harness/support/directory.ts';
import { programName } from '../../../src/lib/cli/program-name.ts';

const BINARY = 'node_modules/.bin/replicated-log';

describe('the program name', () => {
  it('is replicated-log when installed globally', () => {
    assert.equal(programName({}, ['node', '/usr/bin/replicated-log']), 'replicated-log');
  });

  it('is the runtime and the source file in a clone', () => {
    const script = join(process.cwd(), 'src/cli.ts');
    const npx = { npm_command: 'exec' };
    assert.equal(programName(npx, ['node', script], ['--import', 'tsx']), 'npx tsx src/cli.ts');
    assert.equal(programName({}, ['node', script], []), 'node src/cli.ts');
  });

  it('is npx and its package argument under npx', (t) => {
    const directory = newDirectory(t);
    mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true });
    const script = ['node', join(directory, BINARY)];
    const npx = { npm_command: 'exec' };
    assert.equal(programName(npx, script), 'npx replicated-log', 'installed in a project');
    const manifest = { _npx: { packages: ['./replicated-log-1.0.0.tgz'] } };
    writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest));
    assert.equal(programName(npx, script), 'npx --yes ./replicated-log-1.0.0.tgz');
  });
});
