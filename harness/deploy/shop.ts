/** Uses `examples/shop/` as its README says, outside the checkout. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { textOf } from '../manual/pages.ts';
import { USER_ENV } from '../support/user-env.ts';

/** The README's commands, up to the one that runs until it is stopped. */
const [, STEPS = ''] = /```sh\n([^`]*)npm start\n/.exec(textOf('examples/shop/README.md')) ?? [];

export const NPM_ENV = {
  ...USER_ENV,
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_prefer_offline: 'true',
};

/** Runs shell commands in a directory, asserts that they succeed, and returns their stdout. */
export function runIn(cwd: string, commands: string): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile('sh', ['-ec', commands], { cwd, env: NPM_ENV }, (error, output) =>
      error ? reject(new Error(error.message + output)) : resolve(output),
    );
  });
}

/**
 * Copies the shop out of the package that is installed in `project`, and runs its tests and its
 * type check. Returns its directory.
 */
export async function checkShop(project: string): Promise<string> {
  const output = await runIn(project, `${STEPS}npm run typecheck`);
  assert.match(output, / pass [1-9]/);
  return join(project, 'shop');
}
