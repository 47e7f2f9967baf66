/**
 * Bundles the nodes and the command with a V8 code cache of all their functions. The tests of a release
 * start them hundreds of times, and compiling is a large part of each start. Run it with the Node and
 * the V8 flags that will run the bundles.
 *
 *     node code-cache.mjs OUTDIR NAME...
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { build } from 'esbuild';
import { besideSources, options } from '../support/bundle.mjs';

/** If the cache is from another version of V8, or for other flags, V8 compiles the source instead. */
const LOADER = `const { readFileSync } = require('node:fs');
const { Script } = require('node:vm');
const filename = __filename + '.source';
const cachedData = readFileSync(__filename + '.cache');
new Script(readFileSync(filename, 'utf8'), { filename, cachedData }).runInThisContext()(require);
`;

/** Only a script can have a cache on Node 20, and a script has no top-level `await`. */
const withoutTopLevelAwait = {
  name: 'without-top-level-await',
  setup({ onLoad }) {
    onLoad({ filter: /src[\\/](master|secondary|cli)\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8').replace(/^#!.*/, '');
      const contents = text.replace(/^requireNode\(\);.*/ms, '(async () => {\n$&})();');
      return { contents, loader: 'ts' };
    });
  },
};

/** Writes `<outdir>/<name>.cjs`, which runs `src/<name>.ts`. */
async function bundleWithCache(name, outdir) {
  const { outputFiles } = await build({
    ...options,
    entryPoints: [`src/${name}.ts`],
    format: 'cjs',
    supported: { 'dynamic-import': false },
    write: false,
    plugins: [withoutTopLevelAwait, besideSources],
  });
  const source = `(function (require) { 'use strict'; ${outputFiles[0].text}\n})`;
  const path = `${outdir}/${name}.cjs`;
  setFlagsFromString('--no-lazy');
  const script = new Script(source, { filename: `${path}.source` });
  setFlagsFromString('--lazy');
  mkdirSync(outdir, { recursive: true });
  writeFileSync(path, LOADER);
  writeFileSync(`${path}.source`, source);
  writeFileSync(`${path}.cache`, script.createCachedData());
}

const [outdir, ...names] = process.argv.slice(2);
for (const name of names) await bundleWithCache(name, outdir);
