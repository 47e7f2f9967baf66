/**
 * Runs `suite/` against the installed package. `PLATFORMS` has names from `platforms.ts`, or is
 * `all`. The default is the oldest supported Node.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { build } from 'esbuild';
import { copyProject } from '../../harness/deploy/tarball.ts';
import {
  explainMissing,
  PLATFORMS,
  type Platform,
  parsePlatform,
} from '../../harness/platforms/platforms.ts';
import { newDirectory } from '../../harness/support/directory.ts';

const SUITE_MS_MAX = 600_000;
const BUNDLE = 'platform.test.mjs';

const wanted = process.env.PLATFORMS || 'node-26.0';
const names = wanted === 'all' ? Object.keys(PLATFORMS) : wanted.trim().split(/[ ,]+/);

async function runSuite(project: string, platform: Platform) {
  await build({
    entryPoints: [join(import.meta.dirname, 'suite/main.ts')],
    outfile: join(project, BUNDLE),
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    external: ['replicated-log'],
    // The OpenTelemetry SDK is CommonJS, and requires Node's modules.
    banner: {
      js: "const require = process.getBuiltinModule('module').createRequire(process.execPath);",
    },
  });
  const [program = '', ...args] = platform.command;
  // Under Wine, Node cannot write to a Unix pipe.
  const outputPath = join(project, 'output');
  const fd = fs.openSync(outputPath, 'a');
  const child = spawn(program, [...args, `./${BUNDLE}`], {
    cwd: project,
    env: { HOME: process.env.HOME, PATH: process.env.PATH, NODE_V8_COVERAGE: '', ...platform.env },
    stdio: ['ignore', fd, fd],
    timeout: SUITE_MS_MAX,
  });
  fs.closeSync(fd);
  const [code] = await once(child, 'exit');
  return { code, output: fs.readFileSync(outputPath, 'utf8') };
}

describe('the installed package passes the platform suite', { concurrency: 2 }, () => {
  for (const name of names.map(parsePlatform)) {
    it(`on ${name}`, { skip: explainMissing(name) }, async (t) => {
      const platform = await PLATFORMS[name]();
      t.after(() => platform.close?.());
      const { code, output } = await runSuite(await copyProject(newDirectory(t)), platform);
      assert.equal(code, 0, output);
      const [passed] = /\bpass [1-9]\d*$|[1-9]\d* pass$/m.exec(output) ?? assert.fail(output);
      t.diagnostic(`${name}: ${/^runtime: (.*)/m.exec(output)?.[1]}, ${passed}`);
    });
  }
});
