/**
 * Free text is not part of the compatibility promise, but the tests of the newest release quote it.
 * These replacements make them expect the current wording, as strictly as they expected the old one.
 * The masks of `differences.ts` are applied in the same way.
 */
import assert from 'node:assert/strict';
import { DIFFERENCES } from './differences.ts';

export interface Rewording {
  /** The path of a test or support file in the newest release. */
  readonly file: string;
  /** The new source text by the old one. */
  readonly texts: Readonly<Record<string, string>>;
}

export const REWORDINGS: readonly Rewording[] = [
  {
    // The paths of internal modules are not public either.
    file: 'test/processes/runtime/node-version.slow.test.ts',
    texts: { '"\'./lib/runtime/process/': '"\'./lib/server/runtime/process/' },
  },
  {
    // A race in the test: its Python worker may get every job, while it waits for runs of the other worker.
    file: 'test/processes/backup/procedures.release.test.ts',
    texts: {
      'await application.accountFor(saved);\n      assert.equal(worker.child.exitCode, null, worker.errors);':
        'assert.equal(worker.child.exitCode, null, worker.errors);\n      worker.child.kill();\n      await application.accountFor(saved);',
    },
  },
  ...DIFFERENCES.flatMap(({ masks = [] }) => masks),
];

/** Applies the rewordings to the source of a test file. Throws if one of them matches nothing. */
export function reword(file: string, source: string, rewordings = REWORDINGS): string {
  const applicable = rewordings.filter((one) => one.file === file);
  let result = source;
  for (const [before, after] of applicable.flatMap(({ texts }) => Object.entries(texts))) {
    assert(
      result.includes(before),
      `stale entry in rewordings.ts or differences.ts: ${file}: ${before}`,
    );
    result = result.split(before).join(after);
  }
  return result;
}
