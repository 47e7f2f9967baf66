/** The runtime of the programs that tests start. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import './plain-output.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The command that runs a source: `RUNTIME`, or this Node with this process's loaders, if any. */
export const RUNTIME: readonly string[] = process.env.RUNTIME?.trim().split(/\s+/) ?? [
  process.execPath,
  ...importsOf(process.execArgv),
];

export const isBun = process.env.RUNTIME?.includes('bun') ?? false;

/** Extracts the `--import` loaders from Node's options, dropping those of the test runner. */
function importsOf(options: readonly string[]): string[] {
  return options.flatMap((option, index) => {
    if (option.startsWith('--import=')) return [option];
    return options[index - 1] === '--import' ? ['--import', option] : [];
  });
}

/** The command that runs the source file at this path. */
export function commandOf(source: string): string[] {
  return [...RUNTIME, source];
}

/** A command line and its environment. */
export interface Program {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/**
 * How many processes of each program are run with coverage per test file. Loading and writing
 * coverage dominates the run time of a short-lived process.
 */
const coverageBudget = { master: 4, secondary: 2, cli: 40 };

/** The command that starts a node or the CLI. */
export function programOf(entry: 'master' | 'secondary' | 'cli'): Program {
  const env = inherited();
  coverageBudget[entry] -= 1;
  if (coverageBudget[entry] < 0) env.NODE_V8_COVERAGE = undefined;
  return { command: commandOf(join(ROOT, `src/${entry}.ts`)), env };
}

/** The variables that a child inherits: `PATH`, and those for coverage and the compile cache. */
export function inherited(): NodeJS.ProcessEnv {
  const { PATH, NODE_V8_COVERAGE, NODE_COMPILE_CACHE } = process.env;
  return { PATH, NODE_V8_COVERAGE, NODE_COMPILE_CACHE };
}
