/** The README's `node --test` command. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { it } from 'node:test';
import { selectFiles } from '../../../harness/runner/selection.ts';

const skip = !('globSync' in fs) && 'globs need Node 22';

it("the README's node --test command selects exactly the quick files", { skip }, () => {
  const command = /node --test (?:--\S+ )*(['"])(.+?)\1/.exec(fs.readFileSync('README.md', 'utf8'));
  const glob =
    command?.[2] ?? assert.fail('the README has no node --test command with a quoted glob');
  // `node --test` shares its glob implementation with this function, which the types of Node 20 lack.
  const { globSync } = fs as unknown as { globSync(pattern: string): string[] };
  const files = globSync(glob).map((file) => file.replaceAll('\\', '/'));
  assert.deepEqual(files.sort(), selectFiles('--quick'));
});
