/**
 * Compiles the sources for `npm test`: Node 20 cannot run TypeScript, and a loader would dominate
 * the run time of short-lived processes. Each source is compiled to its own file, because coverage
 * is per source. The nodes and the command, which tests start hundreds of times, are also
 * bundled, since a bundle starts several times as fast.
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { besideSources, options } from './bundle.mjs';
import { bundleWithCache } from './code-cache.mjs';

const OUT = 'node_modules/.cache/compiled';
/** They have their own packages. */
const PROJECTS = ['examples/shop/', 'examples/sql/', 'test/neighbours/orm-app/'];

function sourcesIn(folder) {
  const names = readdirSync(folder, { recursive: true });
  const isSource = (name) => name.endsWith('.ts') && !name.endsWith('.d.ts');
  const paths = names.filter(isSource).map((name) => join(folder, name));
  return paths.filter((path) => !PROJECTS.some((project) => path.startsWith(join(project))));
}

/**
 * Rewrites imports: TypeScript sources to their compiled files, other files to their original
 * paths.
 */
const eachByItself = {
  name: 'each-by-itself',
  setup({ onResolve }) {
    onResolve({ filter: /./ }, ({ path, kind, importer }) => {
      if (kind === 'entry-point') return undefined;
      if (!path.startsWith('.')) return { path, external: true };
      if (extname(path) === '.ts') return { path: path.replace(/\.ts$/, '.js'), external: true };
      return { path: pathToFileURL(resolve(dirname(importer), path)).href, external: true };
    });
  },
};

rmSync(OUT, { recursive: true, force: true });
await Promise.all([
  build({
    ...options,
    entryPoints: ['src', 'test', 'bench', 'examples'].flatMap(sourcesIn),
    outbase: '.',
    outdir: OUT,
    treeShaking: false,
    sourcemap: 'inline',
    sourcesContent: false,
    plugins: [eachByItself, besideSources],
  }),
  ...['master', 'secondary', 'cli'].map((name) => bundleWithCache(name, `${OUT}/whole`)),
]);
writeFileSync(`${OUT}/package.json`, '{ "type": "module" }\n');
