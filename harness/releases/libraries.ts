/** Loads the package's entry points as they were at an earlier commit. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { createOnce } from '../support/create-once.ts';
import { cacheSources } from './history.ts';

const { besideSources, options } = await import(
  new URL('../support/bundle.mjs', import.meta.url).href
);

/** The types are the current ones. Older commits lack the optional entry points. */
export interface Libraries {
  readonly client: typeof import('../../src/client.ts');
  readonly events?: typeof import('../../src/events.ts');
  readonly postgres?: typeof import('../../src/postgres.ts');
  readonly testing?: typeof import('../../src/testing.ts');
}

const ENTRY_POINTS: readonly (keyof Libraries)[] = ['client', 'events', 'postgres', 'testing'];

/** Each commit is built only once, into one bundle, so that its entry points share their classes. */
export async function importLibraries(commit: string): Promise<Libraries> {
  const root = await cacheSources(commit);
  const folder = join(root, 'libraries');
  await createOnce(folder, async (draft) => {
    const contents = ENTRY_POINTS.filter((name) => existsSync(join(root, `src/${name}.ts`)))
      .map((name) => `export * as ${name} from './src/${name}.ts';`)
      .join('\n');
    const stdin = { contents, resolveDir: root };
    await build({ ...options, stdin, outfile: join(draft, 'index.mjs'), plugins: [besideSources] });
  });
  return import(pathToFileURL(join(folder, 'index.mjs')).href);
}
