/** The runtime of the programs that tests start. */
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import './plain-output.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Where `compile.mjs` puts every source, and in `whole` some with all that they import. */
const COMPILED = join(ROOT, 'node_modules/.cache/compiled');

/** What runs a source: `RUNTIME`, or this node with the loaders of this process (`--import tsx`, or nothing). */
export const RUNTIME: readonly string[] = process.env.RUNTIME?.trim().split(/\s+/) ?? [
  process.execPath,
  ...importsOf(process.execArgv),
];

export const isBun = process.env.RUNTIME?.includes('bun') ?? false;

/** Whether this process was compiled, as all tests are in `npm test`, so that what it starts is as well. */
const isCompiled =
  process.env.RUNTIME === undefined && (process.argv[1]?.startsWith(COMPILED) ?? false);

/** The loaders among the options of a node, without those of the test runner. */
function importsOf(options: readonly string[]): string[] {
  return options.flatMap((option, index) => {
    if (option.startsWith('--import=')) return [option];
    return options[index - 1] === '--import' ? ['--import', option] : [];
  });
}

/**
 * What `npm test` says to processes that soon end, for those that they start. `fetch` reads answers by WebAssembly, and to
 * optimize that takes 0.1 s of CPU time, which pays only after thousands of answers.
 */
const SHORT_LIFE = process.execArgv.filter((one) => one.startsWith('--wasm-tiering-budget='));

/** The command that runs a source, given by its path. */
export function commandOf(source: string): string[] {
  if (!isCompiled) return [...RUNTIME, source];
  const compiled = join(COMPILED, relative(ROOT, source).replace(/\.ts$/, '.js'));
  return [process.execPath, ...SHORT_LIFE, compiled];
}

/** How to start a program: a command with arguments, and variables of its environment. */
export interface Program {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/**
 * Of which programs a test file measures the coverage: two masters, a secondary and some commands. Loading and writing it
 * takes most of the time of a short life.
 */
const MEASURED = { master: 4, secondary: 2, cli: 40 };
let unmeasured = { ...MEASURED };

/** A process that runs several files of tests calls it before each. */
export function beginFile(): void {
  unmeasured = { ...MEASURED };
}

/**
 * What starts a node or the command. In `npm test` that is the one file that `compile.mjs` has made of it, except for
 * those whose coverage is measured: coverage is of the sources.
 */
export function programOf(entry: 'master' | 'secondary' | 'cli'): Program {
  const env = inherited();
  const isMeasured = Boolean(env.NODE_V8_COVERAGE) && unmeasured[entry] > 0;
  if (isMeasured) unmeasured[entry] -= 1;
  if (isMeasured || !isCompiled) return { command: commandOf(join(ROOT, `src/${entry}.ts`)), env };
  const whole = join(COMPILED, 'whole', `${entry}.js`);
  return {
    command: [process.execPath, ...SHORT_LIFE, whole],
    env: { ...env, NODE_V8_COVERAGE: undefined },
  };
}

/** The variables that a program inherits: its path, and those for coverage and a quick start. */
export function inherited(): NodeJS.ProcessEnv {
  const { PATH, NODE_V8_COVERAGE, NODE_COMPILE_CACHE } = process.env;
  return { PATH, NODE_V8_COVERAGE, NODE_COMPILE_CACHE };
}
