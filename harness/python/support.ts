/** Runs programs that use the Python package. `PYTHON` selects the interpreter. */
import { spawnSync } from 'node:child_process';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { CommandRun } from '../support/command.ts';

export const EXAMPLES = fileURLToPath(new URL('../../examples', import.meta.url));
export const PACKAGES = fileURLToPath(new URL('../../python', import.meta.url));
export const PYTHON = process.env.PYTHON ?? 'python3';
export const skip = spawnSync(PYTHON, ['--version']).status !== 0 && 'python3 is not installed';

/** Runs a Python program with `Log` imported and the node URLs in `nodes`. */
export function python(
  t: TestContext,
  nodes: readonly { readonly url: string }[],
  program: string,
  env: NodeJS.ProcessEnv = {},
): CommandRun {
  const begin =
    'import json, os, signal, sys, threading\nfrom replicated_log import Log\nnodes = sys.argv[1:]\n';
  const urls = nodes.map(({ url }) => url);
  const line = [PYTHON, '-Buc', begin + program, ...urls];
  return new CommandRun(t, line, { PYTHONPATH: PACKAGES, ...env });
}
