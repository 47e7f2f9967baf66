/** A node, and a backup of it with a replaced text, which an earlier build stores. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mustAppend, request } from '../../harness/support/http/client.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import type { Build } from './build.ts';

export async function writeReplacedBackup(build: Build, root: string): Promise<void> {
  const master = await build.newCluster(root).startRecovered();
  await mustAppend(master, { messages: ['before', 'a secret', 'after'], tags: ['t'] });
  const edit = { ...(await request(`${master.url}/messages/2`)).body, message: 'removed' };
  const file = join(root, 'edits.ndjson');
  writeFileSync(file, `\ufeff${JSON.stringify(edit)}\r\n\r\n`);
  const options = ['--replace', file, '--nodes', master.url];
  await build.startCommand('backup', join(root, 'backup'), ...options).succeeded();
  await kill(master);
}
