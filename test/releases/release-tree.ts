/**
 * Prepares a checkout of a release in which the nodes, the command and the clients are replaced by
 * the current ones. Internal modules that its tests import, for example to encode a frame, stay
 * those of the release.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { build, type Plugin } from 'esbuild';
import { ROOT, textOf } from '../docs/pages.ts';
import { openNode } from '../platforms/platforms.ts';
import {
  contains,
  RELEASES_NODE,
  type Release,
  releasedFolder,
  releasedPaths,
  releasedText,
} from './history.ts';
import { withLaterResponses } from './later-responses.ts';
import { REWORDINGS, reword } from './rewordings.ts';
import { LAUNCHER_RELEASE } from './selection.ts';

const { besideSources, bundlePrograms, options } = await import(
  new URL('../support/bundle.mjs', import.meta.url).href
);

/**
 * Optimizing the HTTP parser of `fetch` costs a short process of Node 20 more time than it saves. The
 * tests pass this flag on to their nodes, so the code cache needs it too.
 */
const SHORT_LIVED = '--wasm-tiering-budget=1000000000';
const CACHE_BUILDER = join(ROOT, 'test/releases/code-cache.mjs');
const RUNNER = join(ROOT, 'test/releases/run-files.mjs');
const PROGRAMS = ['master', 'secondary', 'cli'];
/** The document against which the tests validate responses. */
const OPENAPI = 'src/lib/api/openapi.json';
/** Where a release compiles its tests to. */
const COMPILED = 'node_modules/.cache/compiled';

/** The files that use an export of `mocked-internals.ts`, and the module that they import it from. */
const MOCKS = [
  ['test/client/support.ts', /lib\/client\/[\w-]+\/route-health\.js/],
  ['test/client/pull-stream.test.ts', 'lib/client/append/bulk-stream.js'],
  ['test/client/consume/pull-stream.test.ts', 'lib/client/line-stream/bulk-stream.js'],
  ['test/client/ordinary-traffic.test.ts', 'lib/client/line-stream/bulk-stream.js'],
  ['test/client/ordinary-traffic-program.ts', 'lib/client/line-stream/process-alive.js'],
  ['test/client/ordinary-traffic-program.ts', 'lib/client/line-stream/route-health.js'],
  ['test/client/stubbed-fetch.test.ts', 'lib/client/line-stream/bulk-stream.js'],
  ['test/client/stubbed-fetch.test.ts', 'lib/client/line-stream/stream-opener.js'],
  ['test/client/consume/reports.test.ts', 'lib/client/consume/pull-stream.js'],
] as const;
/** In a release's test process, the expression for whether the subject is the nodes. */
const IS_NODE_TEST = "process.argv[1].includes('/test/processes/')";

/** The result of one test file. */
export interface FileResult {
  readonly file: string;
  readonly failures: readonly {
    /** The suites and the title of the test; empty if the process failed. */
    readonly name: string;
    /** The lines in the test file, and the error message. */
    readonly reason: string;
    readonly stderr: string;
  }[];
}

/**
 * Creates the checkout in a folder that is removed after the test, and returns its path.
 * @param files the test files that will run
 */
export async function createTree(
  t: TestContext,
  release: Release,
  files: readonly string[],
): Promise<string> {
  const path = releasedFolder(t, release);
  fs.mkdirSync(join(path, 'node_modules'));
  for (const name of fs.readdirSync(join(ROOT, 'node_modules'))) {
    if (name === '.cache') continue;
    fs.symlinkSync(join(ROOT, 'node_modules', name), join(path, 'node_modules', name));
  }
  fs.copyFileSync(join(ROOT, 'examples/log.py'), join(path, 'examples/log.py'));
  const described = withLaterResponses(releasedText(release, OPENAPI), textOf(OPENAPI));
  fs.writeFileSync(join(path, OPENAPI), described);
  for (const file of releasedPaths(release, '.test.ts')) {
    // Compiling the other tests would take seconds.
    if (files.includes(file)) patchTest(path, release, file);
    else fs.rmSync(join(path, file));
  }
  for (const { file, releases } of REWORDINGS) {
    if (file.endsWith('.test.ts') || !releases.includes(release)) continue;
    fs.writeFileSync(join(path, file), reword(release, file, releasedText(release, file)));
  }
  const [compiler] = releasedPaths(release, '/compile.mjs') as [string];
  await runNode(path, [compiler]);
  const out = join(path, COMPILED);
  await bundlePrograms(join(ROOT, 'test/releases'), ['lenient-assert'], out);
  if (contains(release, LAUNCHER_RELEASE)) {
    await bundleLocalNodes(path);
    for (const [file, module] of MOCKS) {
      if (fs.existsSync(join(path, file)))
        replaceOnce(compiledPath(path, file), module, 'mocked-internals.js');
    }
  } else {
    // 0.1.0-a has no in-process nodes.
    for (const helper of releasedPaths(release, '/local.ts'))
      useNodeProcesses(compiledPath(path, helper));
  }
  await bundleLibraries(join(out, 'src'));
  await bundlePrograms(join(ROOT, 'src'), PROGRAMS, join(out, 'src'));
  await replacePrograms(join(out, 'whole'));
  return path;
}

/** Runs a script on `RELEASES_NODE`, which is also first on its `PATH`, and resolves with its stdout. */
async function runNode(cwd: string, args: readonly string[]): Promise<string> {
  const { command, env } = await openNode(RELEASES_NODE);
  const { stdout } = await promisify(execFile)(command[0] as string, [SHORT_LIVED, ...args], {
    cwd,
    env: { ...env, NODE_V8_COVERAGE: '' },
    maxBuffer: 2 ** 28,
  });
  return stdout;
}

/** Replaces the bundles that the tests start with the current programs. */
async function replacePrograms(folder: string): Promise<void> {
  fs.writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  await runNode(ROOT, [CACHE_BUILDER, folder, ...PROGRAMS]);
  for (const name of PROGRAMS)
    fs.writeFileSync(join(folder, `${name}.js`), `require('./${name}.cjs');\n`);
}

/** Bundles the current client, `EventLog`, `Outbox` and `startLog` so that they share their classes. */
async function bundleLibraries(outdir: string): Promise<void> {
  const sources = [
    'src/client.ts',
    'src/events.ts',
    'src/postgres.ts',
    'src/testing.ts',
    'test/releases/mocked-internals.ts',
  ];
  const entryPoints = sources.map((source) => join(ROOT, source));
  const plugins = [besideSources];
  // The tests of schedules shorten a timer if its stack has the name of a certain source.
  const sourceMaps = { sourcemap: 'inline', sourcesContent: false };
  await build({
    ...options,
    ...sourceMaps,
    entryPoints,
    entryNames: '[name]',
    splitting: true,
    outdir,
    plugins,
  });
  await bundlePrograms(join(ROOT, 'src/lib/launcher/testing'), ['node-main'], outdir);
}

/**
 * Gives `test/processes/` the current in-process nodes. `test/client/` keeps those of the release,
 * and so tests the current client with old nodes. Both are bundled, because they then load faster.
 */
async function bundleLocalNodes(tree: string): Promise<void> {
  const source = 'test/support/nodes/local-node.ts';
  const module = compiledPath(tree, source);
  // The nodes must register their ports with the release's validator.
  const sharedValidator: Plugin = {
    name: 'shared-validator',
    setup: ({ onResolve }) =>
      onResolve({ filter: /\/http\/response-validation\.ts$/ }, () => ({
        path: '../http/response-validation.js',
        external: true,
      })),
  };
  const entryPoints = { 'current-node': join(ROOT, source), 'released-node': join(tree, source) };
  const plugins = [sharedValidator, besideSources];
  await build({ ...options, entryPoints, outdir: dirname(module), plugins });
  const chosen = `${IS_NODE_TEST} ? './current-node.js' : './released-node.js'`;
  fs.writeFileSync(module, `export const { LocalNode } = await import(${chosen});\n`);
}

function compiledPath(tree: string, source: string): string {
  return join(tree, COMPILED, source.replace(/ts$/, 'js'));
}

/** Makes a test file expect the current wording, and use `lenient-assert.ts`. */
function patchTest(tree: string, release: Release, file: string): void {
  const path = join(tree, file);
  const lenientAssert = join(tree, COMPILED, 'lenient-assert.js');
  const source = reword(release, file, fs.readFileSync(path, 'utf8'));
  fs.writeFileSync(path, source.replace("'node:assert/strict'", JSON.stringify(lenientAssert)));
}

/**
 * A release's in-process nodes are built from that release's sources, so tests of nodes would never reach today's code. This
 * makes `test/processes/` start processes instead. `test/client/` keeps them, and so tests today's client with old nodes.
 */
function useNodeProcesses(helper: string): void {
  replaceOnce(helper, 'isLocal = ', `isLocal = !${IS_NODE_TEST} && `);
}

/** Skips one test of a release, given by its file and by its title without the enclosing suites. */
export function skipTest(tree: string, file: string, title: string): void {
  const call = `(${JSON.stringify(title)},`;
  replaceOnce(compiledPath(tree, file), `it${call}`, `it.skip${call}`);
}

function replaceOnce(path: string, from: string | RegExp, to: string): void {
  const parts = fs.readFileSync(path, 'utf8').split(from);
  assert.equal(parts.length, 2, `${path} must contain ${from} exactly once`);
  fs.writeFileSync(path, parts.join(to));
}

/** Runs these files of a checkout in order, several at a time. */
export async function runFiles(tree: string, files: readonly string[]): Promise<FileResult[]> {
  const compiled = files.map((file) => compiledPath(tree, file));
  // Failures are identified by their lines in the release's sources.
  const stdout = await runNode(tree, ['--enable-source-maps', RUNNER, ...compiled]);
  const lines = stdout.split('\n').filter((line) => line.startsWith('{"file"'));
  assert.equal(lines.length, files.length, stdout);
  return lines.map((line): FileResult => {
    const { file, failures } = JSON.parse(line);
    return { file: files[compiled.indexOf(file)] as string, failures };
  });
}
