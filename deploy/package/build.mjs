/**
 * Builds dist/, which the package consists of: the command and the client as JavaScript, and the files that nodes serve.
 * Every file has the place that it has below src/, so a stack trace leads to the source. Beside them are the types of the
 * client, and the client once more as one file for what cannot `require` an ECMAScript module, such as Jest.
 *   build.mjs --for-pack     before `npm pack`; build.mjs --packed after it
 *   build.mjs --for-others   if npm installs from a git address, for which it runs `prepare` alone
 */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The project's own compiler. `npx` would fetch any package of that name where it is missing. */
const COMPILER = 'node_modules/typescript/bin/tsc';
/** They are of a CommonJS module, since `import` and `require` can both use those. */
const TYPES = 'dist/types';
/** With -g npm installs no development packages for a git address, and then links to a folder that it removes. */
const ADVICE = `In a clone, run npm ci first. With -g, from a git address, this works:
  npm install -g "$(npm pack --silent ADDRESS)"`;

process.chdir(ROOT);
const reason = process.argv.at(-1);
if (reason === '--packed') renameScript('not-prepare', 'prepare');
else if (reason !== '--for-others' || isForOthers()) await build();
if (reason === '--for-pack') renameScript('prepare', 'not-prepare');

/**
 * While the package is packed it has no `prepare`: npm would warn all who install it of a script that it never runs.
 * @param {string} from @param {string} to
 */
function renameScript(from, to) {
  const text = fs.readFileSync('package.json', 'utf8');
  fs.writeFileSync('package.json.new', text.replace(`"${from}":`, `"${to}":`));
  fs.renameSync('package.json.new', 'package.json');
}

/** Whether this is not `npm ci` or `npm install` in a clone, whose tests and nodes need no package. */
function isForOthers() {
  // Images often install the packages before they copy the sources.
  if (!fs.existsSync('src')) return false;
  const { INIT_CWD: caller = ROOT, npm_config_global: isGlobal } = process.env;
  if (isGlobal === 'true') return true;
  // `npm --prefix CLONE ci --omit=dev` is called from elsewhere, too.
  return relative(ROOT, caller).startsWith('..') && fs.existsSync(COMPILER);
}

async function build() {
  if (!fs.existsSync(COMPILER)) fail(`the development packages are missing. ${ADVICE}`);
  fs.rmSync('dist', { recursive: true, force: true });
  compile('deploy/package');
  compile('deploy/package/tsconfig.types.json');
  keepTypesOf(join(TYPES, 'client.d.ts'));
  fs.writeFileSync(join(TYPES, 'package.json'), '{ "type": "commonjs" }\n');
  fs.cpSync('src/lib/api/openapi.json', 'dist/lib/api/openapi.json');
  const isServed = (/** @type {string} */ path) => !/\.(json|ts)$/.test(path);
  fs.cpSync('src/lib/ui', 'dist/lib/ui', { recursive: true, filter: isServed });
  await removeComments('dist/lib/ui');
  const { build: bundle } = await import('esbuild');
  await bundle({
    entryPoints: ['dist/client.js'],
    outfile: 'dist/client.cjs',
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    minifyWhitespace: true,
  });
}

/**
 * Removes the types that this file does not lead to, and lets imports end with .js, as older versions of TypeScript want it.
 * @param {string} entry
 */
function keepTypesOf(entry) {
  const kept = new Set([entry]);
  for (const path of kept) {
    const text = fs.readFileSync(path, 'utf8');
    const imports = [...text.matchAll(/(?:from |import\()'(\.[^']+)\.ts'/g)];
    for (const [, name] of imports) kept.add(join(dirname(path), `${name}.d.ts`));
    fs.writeFileSync(path, text.replace(/(from |import\()'(\.[^']+)\.ts'/g, "$1'$2.js'"));
  }
  for (const name of fs.readdirSync(TYPES, { recursive: true })) {
    const path = join(TYPES, name);
    if (fs.statSync(path).isFile() && !kept.has(path)) fs.rmSync(path);
  }
}

/**
 * Nodes leave them out of the page, so the package needs none.
 * @param {string} folder
 */
async function removeComments(folder) {
  const { withoutComments } = await import(
    new URL('../../dist/lib/api/web-ui.js', import.meta.url).href
  );
  for (const name of fs.readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.js')) continue;
    const path = join(folder, name);
    fs.writeFileSync(path, withoutComments(fs.readFileSync(path, 'utf8')));
  }
}

/** @param {string} project */
function compile(project) {
  const { status } = spawnSync(process.execPath, [COMPILER, '-p', project], { stdio: 'inherit' });
  if (status !== 0) fail(`${project} does not compile`);
}

/** @param {string} problem */
function fail(problem) {
  console.error(`The package cannot be built: ${problem}`);
  process.exit(1);
}
