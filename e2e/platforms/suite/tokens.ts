/** A named token: its writer, and its revocation while a tail is open. */
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { ReplicatedLogClient } from 'replicated-log';
import { check, runCommand, start } from './support.ts';

check('a named token is the writer, and its revocation ends a tail with 401', async (t) => {
  const { token, sha256 } = JSON.parse(await runCommand(t, 'token', '--json'));
  const TOKENS_FILE = resolve(mkdtempSync('tokens-'), 'tokens.json');
  writeFileSync(TOKENS_FILE, JSON.stringify({ shop: { role: 'append', sha256: [sha256] } }));
  const { url } = await start(t, { env: { API_TOKEN: 'admin', TOKENS_FILE } });
  const log = new ReplicatedLogClient({ nodes: [url], token });
  await log.append('m', { tags: ['x'] });
  const tail = log.tail();
  const { value: entry } = await tail.next();
  assert.deepEqual([entry?.tags, entry?.by], [['x'], 'shop']);
  writeFileSync(TOKENS_FILE, '{}');
  await assert.rejects(tail.next(), { status: 401 });
});
