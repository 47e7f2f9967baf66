/** A log of child processes with a `TOKENS_FILE`, in which each token equals its name. */
import { hash } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { startLog } from '../../../src/testing.ts';
import { newDirectory } from '../../support/directory.ts';
import { clientOf } from './support.ts';

const RIGHTS = {
  shop: { role: 'append' },
  mail: { role: 'append' },
  kim: { role: 'read', reads: ['order'] },
  counter: { role: 'read', reads: ['of:counts'] },
};
type Name = keyof typeof RIGHTS;

/** The options of `startLog`, and the functions that replace the file. */
export function createTokensFile(t: TestContext) {
  const TOKENS_FILE = join(newDirectory(t), 'tokens.json');
  const write = (text: string) => {
    writeFileSync(`${TOKENS_FILE}.new`, text);
    renameSync(`${TOKENS_FILE}.new`, TOKENS_FILE);
    return hash('sha256', text).slice(0, 8);
  };
  const keepOnly = (...names: Name[]) => {
    const rows = names.map((name) => [name, { ...RIGHTS[name], sha256: [hash('sha256', name)] }]);
    return write(JSON.stringify(Object.fromEntries(rows)));
  };
  const version = keepOnly('shop', 'mail', 'kim', 'counter');
  return { env: { API_TOKEN: 'api-token-0123456789', TOKENS_FILE }, version, write, keepOnly };
}

/** `log.client` has the `API_TOKEN`. */
export async function startWithTokens(t: TestContext, nodes = 1) {
  const file = createTokensFile(t);
  const log = await startLog({ nodes, env: file.env });
  t.after(() => log.stop());
  return { log, file, as: (token: Name) => clientOf(log.nodes, { token }) };
}
