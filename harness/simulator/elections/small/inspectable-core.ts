/**
 * Loads the model checker's `Member` with the core's private fields turned into plain properties,
 * so that `snapshot.ts` can see all of a node's state. The bundler rewrites each private name to
 * `name$file`.
 */
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { build } from 'esbuild';

/** The log's chunk size. Production chunks are too large to copy for every state. */
const CHUNK_BYTES = 64;

const { outputFiles } = await build({
  entryPoints: [join(import.meta.dirname, 'member.ts')],
  bundle: true,
  write: false,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  logLevel: 'warning',
  plugins: [
    {
      name: 'open',
      setup: ({ onLoad }) => {
        onLoad({ filter: /\.ts$/ }, async ({ path }) => {
          const source = await readFile(path, 'utf8');
          const file = basename(path, '.ts').replaceAll('-', '_');
          const contents = source
            .replace(/#([a-zA-Z]\w*)/g, `$1$${file}`)
            .replace(/CHUNK_BYTES = [0-9 *-]+;/g, `CHUNK_BYTES = ${CHUNK_BYTES};`);
          return { contents, loader: 'ts' };
        });
      },
    },
  ],
});
// No source map, because c8 fails on the source map of a module that is not a file.
const code = Buffer.from(outputFiles[0]?.contents ?? []).toString('base64');

export const { Member }: typeof import('./member.ts') = await import(
  `data:text/javascript;base64,${code}`
);
