/** The package's bundles: what a start loads, what ships, and what an application's bundler takes from them. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join, relative } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { type BuildOptions, buildSync, transformSync } from 'esbuild';
import { installedProject } from '../../harness/deploy/tarball.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';

const PROJECT = fs.realpathSync(await installedProject());
const DIST = join(PROJECT, 'node_modules/replicated-log/dist');
const CLI = join(DIST, 'cli.js');
const LIBRARIES = ['client', 'events', 'postgres', 'testing'];
const NODE_MAIN = 'lib/launcher/testing/node-main.js';
const RECORDER = new URL('record-files.mjs', import.meta.url).href;

function run(args: string[], env = {}) {
  const variables = { ...USER_ENV, HOST: '127.0.0.1', PORT: '0', ...env };
  return spawnSync(process.execPath, args, { cwd: PROJECT, env: variables, encoding: 'utf8' });
}

/** Runs Node, and returns the files of dist/ that it has imported and read. */
function recordFiles(t: TestContext, args: string[]) {
  const record = join(newDirectory(t), 'record');
  const { status, stderr } = run(['--import', RECORDER, ...args], { RECORD_FILE: record });
  assert.equal(status, 0, stderr);
  const lines = fs.readFileSync(record, 'utf8').split('\n');
  const list = (kind: string) =>
    lines
      .filter((line) => line.startsWith(`${kind} ${DIST}`))
      .map((line) => relative(DIST, line.slice(kind.length + 1)));
  return { imported: list('import'), read: list('read') };
}

function bundle(options: BuildOptions) {
  const common = { bundle: true, write: false, metafile: true, format: 'esm' } as const;
  return buildSync({ ...options, ...common, logLevel: 'silent' });
}

const sumBytes = (names: string[]) =>
  names.reduce((sum, name) => sum + fs.statSync(join(DIST, name)).size, 0);

describe('a start', () => {
  // The limits of bytes fail if a lazy import, such as that of the server, becomes eager.
  const STARTS = [
    { name: 'the client', args: [join(DIST, 'client.js')], filesMax: 25, bytesMax: 400_000 },
    { name: 'the test server', args: [join(DIST, 'testing.js')], filesMax: 35, bytesMax: 500_000 },
    { name: 'the command', args: [CLI, '--version'], filesMax: 45, bytesMax: 750_000 },
    { name: 'a node', args: [CLI, 'master'], filesMax: 60, bytesMax: 1_800_000 },
    { name: 'a test node', args: [join(DIST, NODE_MAIN)], filesMax: 45, bytesMax: 1_400_000 },
  ];

  for (const { name, args, filesMax, bytesMax } of STARTS) {
    it(`of ${name} imports at most ${filesMax} files and ${bytesMax} bytes`, (t) => {
      const { imported } = recordFiles(t, args);
      const bytes = sumBytes(imported);
      const figures = `${imported.length} files, ${bytes} bytes`;
      assert(imported.length > 0 && imported.length <= filesMax && bytes <= bytesMax, figures);
    });
  }
});

it('dist/ has only files that an entry point imports or a node reads', (t) => {
  const entryPoints = ['cli.js', NODE_MAIN, ...LIBRARIES.map((name) => `${name}.js`)];
  const { metafile } = bundle({ entryPoints, absWorkingDir: DIST, outdir: '-', platform: 'node' });
  const used = new Set([
    ...Object.keys(metafile.inputs),
    ...LIBRARIES.map((name) => `${name}.cjs`),
    ...recordFiles(t, [CLI, 'master']).read,
  ]);
  const unused = fs
    .readdirSync(DIST, { recursive: true, encoding: 'utf8' })
    .filter((name) => !/^(types|examples)\//.test(name) && !used.has(name))
    .filter((name) => fs.statSync(join(DIST, name)).isFile());
  assert.deepEqual(unused, []);
});

it('every export keeps its name, which errors and stack traces show', async () => {
  for (const library of LIBRARIES) {
    const exported: Record<string, { name: string }> = await import(join(DIST, `${library}.js`));
    for (const [name, value] of Object.entries(exported)) assert.equal(value.name, name);
  }
});

describe('the command on an old Node', () => {
  it('exits with 78, and names the required version', () => {
    const old = "Object.defineProperty(process.versions,'node',{value:'24.16.0'})";
    const { status, stderr } = run([`--import=data:text/javascript,${old}`, CLI]);
    assert.equal(status, 78);
    assert.match(stderr, /^replicated-log needs Node \d+ or later; this is Node 24\.16\.0 /);
  });

  it('has only the syntax of Node 12 before that check, and no static import of a chunk', () => {
    const source = fs.readFileSync(CLI, 'utf8');
    const compile = (target: string) => transformSync(source, { target }).code;
    assert.equal(compile('node12.20'), compile('node26'));
    assert.deepEqual(source.match(/^import\b(?!\().*/gm), [
      'import { readFileSync } from "node:fs";',
    ]);
  });
});

describe("an application's bundle", () => {
  for (const [library, name, path] of [
    ['client', 'ReplicatedLogClient', 'replicated-log'],
    ['events', 'EventLog', 'replicated-log/events'],
  ]) {
    it(`of ${path} for a browser needs no module of Node, and is within 5 % of one from the sources`, () => {
      const measure = (from: string) => {
        const stdin = { contents: `export { ${name} } from '${from}';`, resolveDir: PROJECT };
        const { outputFiles } = bundle({ stdin, platform: 'browser', minify: true });
        return outputFiles[0]?.contents.length as number;
      };
      const ratio = measure(path as string) / measure(join(ROOT, `src/${library}.ts`));
      assert(ratio < 1.05, `${ratio}`);
    });
  }

  it('of the client has no part of the test server', () => {
    const { metafile } = bundle({ entryPoints: ['client.js'], absWorkingDir: DIST });
    for (const name of Object.keys(metafile.inputs))
      assert.doesNotMatch(fs.readFileSync(join(DIST, name), 'utf8'), /^\/\/ lib\/launcher\//m);
  });

  for (const format of ['esm', 'cjs'] as const) {
    it(`of startLog rejects with the advice to leave the package out (${format})`, (t) => {
      const outfile = join(newDirectory(t), format === 'esm' ? 'test.mjs' : 'test.cjs');
      const contents = `import { startLog } from 'replicated-log/testing';
        startLog().catch((error) => console.log(error.message));`;
      const stdin = { contents, resolveDir: PROJECT };
      buildSync({ stdin, outfile, format, bundle: true, platform: 'node', logLevel: 'error' });
      const { stdout, stderr } = run([outfile]);
      assert.match(stdout, /mark replicated-log as external/, stderr);
    });
  }
});
