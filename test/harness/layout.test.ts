/** The rules of test/README.md for `test/`, `e2e/` and `harness/`. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { selectFiles } from '../../harness/runner/selection.ts';
import { findImported, readImports } from '../../harness/support/imports.ts';

const TEST_FILE = /\.(?:test|slow|release)\.ts$/;
/** Their subjects are spread over several source files. */
const FOLDERS_WITHOUT_SOURCES = ['test/lib/sdk/client/decide', 'test/lib/sdk/client/options'];
/** It starts processes only with `RUNTIME` or `TEST_TLS`. */
const LOCAL_NODES = 'harness/support/nodes/local.ts';
const STARTS_PROCESSES =
  /^import (?!type )[^;]*'(?:node:child_process|[./]*(?:src\/)?(?:testing|lib\/launcher\/server-process)\.ts)';/m;

const findFeature = (file: string) => /^e2e\/[^/]+/.exec(file)?.[0];

describe('the layout of the tests', () => {
  it('mirrors the folders of src/lib in test/lib', () => {
    const files = selectFiles('--quick').filter((file) => file.startsWith('test/lib/'));
    const folders = [...new Set(files.map(dirname))];
    const unmatched = folders.filter((folder) => !existsSync(folder.replace('test/', 'src/')));
    assert.deepEqual(unmatched, FOLDERS_WITHOUT_SOURCES);
  });

  it('shares no helper of a feature in e2e/ with other folders', () => {
    for (const [importer, imports] of ['test', 'e2e', 'harness'].flatMap((root) => [
      ...readImports(root),
    ])) {
      for (const { file } of imports) {
        const feature = findFeature(file);
        if (feature === undefined || TEST_FILE.test(file)) continue;
        assert.equal(findFeature(importer), feature, `${importer} imports ${file}`);
      }
    }
  });

  it('has no quick test that imports a way to start a process', () => {
    const imports = new Map(['test', 'harness'].flatMap((root) => [...readImports(root)]));
    imports.delete(LOCAL_NODES);
    for (const [file, all] of imports)
      imports.set(
        file,
        all.filter(({ isTypeOnly }) => !isTypeOnly),
      );
    const starters = [...imports.keys()].filter((file) =>
      STARTS_PROCESSES.test(readFileSync(file, 'utf8')),
    );
    assert(starters.includes('harness/support/command.ts'));
    for (const test of selectFiles('--quick')) {
      const files = findImported(imports, [test]).add(test);
      const found = starters.filter((file) => files.has(file));
      assert.deepEqual(found, [], `${test} belongs in e2e/, because it uses ${found}`);
    }
  });

  it('has no test that the runner would not find', () => {
    const misplaced = {
      test: /\.(?:slow|release)\./,
      e2e: /\.test\./,
      harness: TEST_FILE,
    };
    for (const [root, pattern] of Object.entries(misplaced))
      for (const file of readImports(root).keys()) assert.doesNotMatch(file, pattern);
  });
});
