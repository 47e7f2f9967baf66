/** The named tokens that the checks of deployments use, and their rotation in a directory. */
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../support/wait.ts';

export const OLD_TOKEN = 'the-old-token-of-billing';
export const NEW_TOKEN = 'the-new-token-of-billing';

/** A `tokens.json` in which billing has only this token. */
export function formatTokens(token: string): string {
  return `${JSON.stringify({ billing: { role: 'append', sha256: [hash('sha256', token)] } })}\n`;
}

/** Replaces `tokens/tokens.json` by a rename, as editors do. A mount of the file alone would miss that. */
export function replaceTokens(cwd: string, token: string): void {
  const file = join(cwd, 'tokens/tokens.json');
  fs.mkdirSync(join(cwd, 'tokens'), { recursive: true });
  fs.writeFileSync(`${file}.new`, formatTokens(token));
  fs.renameSync(`${file}.new`, file);
}

/** Waits until every node accepts the first token, and returns 401 for the second. */
export async function waitForTokens(nodes: readonly string[], accepted: string, rejected: string) {
  for (const url of nodes) {
    const read = async (token: string) =>
      (await fetch(`${url}/messages`, { headers: { authorization: `Bearer ${token}` } })).status;
    await waitFor(
      `${url} to accept only ${accepted}`,
      async () => (await read(accepted)) === 200 && (await read(rejected)) === 401,
    );
  }
}
