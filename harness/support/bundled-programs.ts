/** Bundles the nodes and the command for a test run, because a process spends most of its start on loading modules. */
import { mkdirSync, mkdtempDisposableSync, renameSync } from 'node:fs';
import { join, resolve } from 'node:path';

const ENTRIES = ['master', 'secondary', 'cli'];
/** The same path in every run, so that the compile cache stays valid. */
const FOLDER = resolve('node_modules/.cache/programs');

/** Sets `TEST_PROGRAMS`, with which `programOf` returns the bundles. */
export async function bundleTestPrograms(): Promise<void> {
  // Coverage needs the sources, and another runtime must show that it can load them.
  if (process.env.NODE_V8_COVERAGE || process.env.RUNTIME) return;
  const { bundlePrograms } = await import('./bundle.mjs');
  mkdirSync(FOLDER, { recursive: true });
  using draft = mkdtempDisposableSync(`${FOLDER}-draft-`);
  await bundlePrograms('src', ENTRIES, draft.path);
  // Another run may be starting these programs.
  for (const entry of ENTRIES)
    renameSync(join(draft.path, `${entry}.js`), join(FOLDER, `${entry}.mjs`));
  process.env.TEST_PROGRAMS = FOLDER;
}
