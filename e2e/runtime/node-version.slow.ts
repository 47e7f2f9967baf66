/**
 * Every entry point rejects an old Node version before it loads code that this version cannot
 * parse.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { isBun, sourceProgramOf } from '../../harness/support/runtime.ts';

const ROOT = join(import.meta.dirname, '../../');
const sourceOf = (path: string) => readFileSync(join(ROOT, path), 'utf8');

/** Makes Node report an old version. */
const OLD = "Object.defineProperty(process.versions,'node',{value:'24.16.0'})";

describe('a Node version that is too old', () => {
  const needed = JSON.parse(sourceOf('package.json')).engines.node.replace('>=', '');

  for (const entry of ['master', 'secondary', 'cli'] as const) {
    it(`makes src/${entry}.ts exit with 78`, { skip: isBun && 'Bun is not Node' }, async (t) => {
      const { command, env } = sourceProgramOf(entry);
      const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(OLD)}`;
      const run = new CommandRun(t, command, { ...env, NODE_OPTIONS });
      const { code, output, errors } = await run.ended;
      assert.deepEqual([code, output], [78, '']);
      const expected = `replicated-log needs Node ${needed} or later; this is Node 24.16.0 (`;
      assert(errors.startsWith(expected) && errors.endsWith(')\n'), errors);
    });

    it(`is detected before src/${entry}.ts imports anything else`, () => {
      const files = [`src/${entry}.ts`, 'src/lib/server/runtime/process/node-version.js'];
      const imports = files.flatMap((file) => [
        ...sourceOf(file).matchAll(/^import .* from (.*);/gm),
      ]);
      assert.deepEqual(
        imports.map(([, from]) => from),
        ["'./lib/server/runtime/process/node-version.js'", "'node:fs'"],
      );
    });
  }
});
