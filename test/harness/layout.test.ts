/** The rules of test/README.md for `test/`, `e2e/` and `harness/`. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { selectFiles } from '../../harness/runner/selection.ts';
import { readImports } from '../../harness/support/imports.ts';

const TEST_FILE = /\.(?:test|slow|release)\.ts$/;
/** Their subjects are spread over several source files. */
const FOLDERS_WITHOUT_SOURCES = ['test/lib/sdk/client/decide', 'test/lib/sdk/client/options'];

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
