/**
 * Prepares a checkout of the newest release in which the nodes, the command and the clients are the
 * current ones. Internal modules that its tests import, for example to encode a frame, stay those
 * of the release. Paths that begin with `test/` are in the release's layout.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ROOT, textOf } from '../../../harness/manual/pages.ts';
import { NEWEST, releasedFolder, releasedPaths } from '../../../harness/releases/history.ts';
import { reword } from '../../../harness/releases/rewordings.ts';
import { withLaterResponses } from './later-responses.ts';

const { bundlePrograms } = await import(
  new URL('../../../harness/support/bundle.mjs', import.meta.url).href
);

const PROGRAMS = ['master', 'secondary', 'cli'];
const LIBRARIES = ['client', 'events', 'postgres', 'testing'];
/** Links to the current files. Node resolves a module's imports from its real path, so those are current too. */
const LINKED = [
  ...[...PROGRAMS, ...LIBRARIES].map((name) => `src/${name}.ts`),
  'examples/log.py',
  'node_modules',
];
/**
 * The internals that the tests mock or inspect, which must be those of the current code: the path in the release, and
 * the current path.
 */
const MOCKED: Readonly<Record<string, string>> = {
  'src/lib/client/consume/pull-stream.ts': 'src/lib/sdk/client/consume/pull-stream.ts',
  'src/lib/client/line-stream/bulk-stream.ts': 'src/lib/sdk/client/line-stream/bulk-stream.ts',
  'src/lib/client/line-stream/process-alive.ts': 'src/lib/sdk/client/line-stream/process-alive.ts',
  'src/lib/client/line-stream/route-health.ts': 'src/lib/sdk/client/line-stream/route-health.ts',
  'src/lib/client/line-stream/stream-opener.ts': 'src/lib/sdk/client/line-stream/stream-opener.ts',
  'src/lib/events/entities/seen-ids.ts': 'src/lib/sdk/events/entities/seen-ids.ts',
  'src/lib/runtime/metrics/metrics.ts': 'src/lib/server/runtime/metrics/metrics.ts',
};
/** The document against which the tests validate responses. */
const OPENAPI = {
  released: 'src/lib/api/openapi.json',
  current: 'src/lib/server/api/openapi.json',
};
const CURRENT_NODE = 'harness/support/nodes/local-node.ts';

/** Creates the checkout in a folder that is removed after the test, and returns its path. */
export async function createTree(t: TestContext): Promise<string> {
  const tree = releasedFolder(t, NEWEST);
  for (const path of LINKED) {
    fs.rmSync(join(tree, path), { force: true });
    fs.symlinkSync(join(ROOT, path), join(tree, path));
  }
  editFile(join(tree, OPENAPI.released), (text) =>
    withLaterResponses(text, textOf(OPENAPI.current)),
  );
  for (const file of releasedPaths(NEWEST, '.ts').filter((path) => path.startsWith('test/')))
    editFile(join(tree, file), (source) => adaptTest(file, source));
  replaceLocalNodes(tree);
  await useBundledPrograms(tree);
  return tree;
}

/** Makes a test or its helper expect the current wording and mock the current client. Tests also ignore added fields. */
function adaptTest(file: string, source: string): string {
  const adapted = redirectImports(
    file,
    reword(file, source),
    (path) => MOCKED[path] && quoteUrl(ROOT, MOCKED[path]),
  );
  if (!file.endsWith('.test.ts')) return adapted;
  return adapted.replace(
    "'node:assert/strict'",
    quoteUrl(ROOT, 'harness/releases/lenient-assert.ts'),
  );
}

/**
 * Gives `test/processes/` the current in-process nodes. `test/client/` keeps those of the release,
 * and so tests the current client with old nodes.
 */
function replaceLocalNodes(tree: string): void {
  const file = 'test/support/nodes/local-node.ts';
  const folder = join(tree, dirname(file));
  fs.renameSync(join(tree, file), join(folder, 'released-node.ts'));
  // The nodes must register their ports with the release's validator.
  const current = redirectImports(CURRENT_NODE, textOf(CURRENT_NODE), (path) =>
    path.endsWith('/response-validation.ts')
      ? quoteUrl(tree, 'test/support/http/response-validation.ts')
      : quoteUrl(ROOT, path),
  );
  fs.writeFileSync(join(folder, 'current-node.ts'), current);
  const module = `process.argv[1].includes('/test/processes/') ? './current-node.ts' : './released-node.ts'`;
  fs.writeFileSync(join(tree, file), `export const { LocalNode } = await import(${module});\n`);
}

/** The tests start many nodes and commands, and a bundle starts twice as fast as its sources. */
async function useBundledPrograms(tree: string): Promise<void> {
  await bundlePrograms(join(ROOT, 'src'), PROGRAMS, join(tree, 'bundles'));
  editFile(join(tree, 'test/support/runtime.ts'), (source) => {
    const programPath = /src\/(\$\{entry\})\.ts/;
    assert.match(source, programPath);
    return source.replace(programPath, 'bundles/$1.js');
  });
}

/** Replaces each relative import of a file for which `redirect` returns a literal. All paths are relative to the root. */
function redirectImports(
  file: string,
  source: string,
  redirect: (path: string) => string | undefined,
): string {
  return source.replaceAll(
    /(?<=from )'(\.[^']+)'/g,
    (literal, specifier) => redirect(join(dirname(file), specifier)) ?? literal,
  );
}

function quoteUrl(root: string, path: string): string {
  return JSON.stringify(pathToFileURL(join(root, path)));
}

function editFile(path: string, edit: (text: string) => string): void {
  fs.writeFileSync(path, edit(fs.readFileSync(path, 'utf8')));
}
