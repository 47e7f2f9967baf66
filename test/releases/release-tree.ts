/**
 * Prepares a checkout of a release in which the nodes, the command and the clients are replaced by
 * the current ones. Internal modules that its tests import, for example to encode a frame, stay
 * those of the release.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { phraseChangesSince } from '../compatibility/release-wording.ts';
import { ROOT, textOf } from '../docs/pages.ts';
import { inherited } from '../support/runtime.ts';
import { releasedFolder, releasedText } from './history.ts';
import { withLaterResponses } from './later-responses.ts';

const { bundlePrograms } = await import(new URL('../runner/bundle.mjs', import.meta.url).href);

const RUNNER = join(ROOT, 'test/releases/run-files.mjs');
/** The file in a tree that lists the reworded phrases, for `lenient-assert.ts`. */
const PHRASE_CHANGES = 'phrase-changes.json';
/** The document against which the tests validate responses. */
const OPENAPI = 'src/lib/api/openapi.json';
/** Where a release compiles its tests to. */
const COMPILED = 'node_modules/.cache/compiled';

/**
 * Rewordings that `lenient-assert.ts` cannot recognize, because a test compares with `===` or another
 * message still contains the old phrase. They are replaced in the code of the tests.
 */
const REWORDINGS = [
  ['nothing came in time', 'timed out waiting for data'],
  ['must be a number from 1', 'must be a positive integer'],
  [
    '--expected-length must be an integer from 0',
    '--expected-length must be a non-negative integer',
  ],
  [': not yet s2', '; pending: s2'],
  ['append\\(\\) waits .*; pending', 'append\\(\\) is waiting .*; pending'],
] as const;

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

/** Creates the checkout in a folder that is removed after the test, and returns its path. */
export async function treeOf(t: TestContext, commit: string): Promise<string> {
  const path = releasedFolder(t, commit);
  fs.mkdirSync(join(path, 'node_modules'));
  for (const name of fs.readdirSync(join(ROOT, 'node_modules'))) {
    if (name === '.cache') continue;
    fs.symlinkSync(join(ROOT, 'node_modules', name), join(path, 'node_modules', name));
  }
  fs.copyFileSync(join(ROOT, 'examples/log.py'), join(path, 'examples/log.py'));
  const described = withLaterResponses(releasedText(commit, OPENAPI), textOf(OPENAPI));
  fs.writeFileSync(join(path, OPENAPI), described);
  await promisify(execFile)(process.execPath, ['test/support/compile.mjs'], { cwd: path });
  const out = join(path, COMPILED);
  fs.writeFileSync(join(path, PHRASE_CHANGES), JSON.stringify(phraseChangesSince(commit)));
  await makeLenient(out);
  useNodeProcesses(join(out, 'test/support/local.js'));
  const programs = ['master', 'secondary', 'cli'];
  await bundlePrograms(join(ROOT, 'src'), programs, join(out, 'whole'));
  await bundlePrograms(join(ROOT, 'src'), [...programs, 'client'], join(out, 'src'));
  return path;
}

/** Makes the compiled tests of a release use `lenient-assert.ts` and the texts in `REWORDINGS`. */
async function makeLenient(out: string): Promise<void> {
  await bundlePrograms(join(ROOT, 'test/releases'), ['lenient-assert'], out);
  for (const name of fs.readdirSync(join(out, 'test'), { recursive: true }) as string[]) {
    if (!name.endsWith('.test.js')) continue;
    const path = join(out, 'test', name);
    let text = fs.readFileSync(path, 'utf8');
    text = text.replace(/(?<=from ['"])node:assert\/strict/, join(out, 'lenient-assert.js'));
    for (const [before, after] of REWORDINGS) text = text.replaceAll(before, after);
    fs.writeFileSync(path, text);
  }
}

/**
 * A release's in-process nodes are built from that release's sources, so tests of nodes would never reach today's code. This
 * makes `test/processes/` start processes instead. `test/client/` keeps them, and so tests today's client with old nodes.
 */
function useNodeProcesses(helper: string): void {
  // 70c6cdc has no in-process nodes.
  if (!fs.existsSync(helper)) return;
  replaceOnce(helper, 'isLocal = ', `isLocal = !process.argv[1].includes('/test/processes/') && `);
}

/** Skips one test of a release, given by its file and by its title without the enclosing suites. */
export function skipTest(tree: string, file: string, title: string): void {
  const call = `(${JSON.stringify(title)},`;
  replaceOnce(join(tree, COMPILED, file.replace(/ts$/, 'js')), `it${call}`, `it.skip${call}`);
}

function replaceOnce(path: string, from: string, to: string): void {
  const parts = fs.readFileSync(path, 'utf8').split(from);
  assert.equal(parts.length, 2, `${path} must contain ${from} exactly once`);
  fs.writeFileSync(path, parts.join(to));
}

/** Runs these files of a checkout in order, several at a time. No file starts after `seconds`. */
export async function runFiles(
  tree: string,
  files: readonly string[],
  seconds: number,
): Promise<FileResult[]> {
  const out = join(tree, COMPILED, '/');
  const compiled = files.map((file) => out + file.replace(/ts$/, 'js'));
  // Failures are identified by their lines in the release's sources.
  const args = ['--enable-source-maps', RUNNER, ...compiled];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: tree,
    env: {
      ...inherited(),
      NODE_V8_COVERAGE: '',
      SECONDS: `${seconds}`,
      PHRASE_CHANGES: join(tree, PHRASE_CHANGES),
    },
    maxBuffer: 2 ** 28,
  });
  const lines = stdout.split('\n').filter((line) => line.startsWith('{"file"'));
  return lines.map((line): FileResult => {
    const { file, failures } = JSON.parse(line);
    return { file: file.slice(out.length).replace(/js$/, 'ts'), failures };
  });
}
