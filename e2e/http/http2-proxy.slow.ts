/** New processes use HTTP/1.1 from their first request on, although a proxy offers HTTP/2. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { PLATFORMS } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { startHttp2Proxy } from '../../harness/support/http/http2-proxy.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('the command, a backup and a streams gateway use HTTP/1.1', async (t) => {
  const authority = new Authority(t);
  const master = await startRecovered(t, []);
  const certificate = authority.issue();
  const { command, env } = programOf('cli');
  const [oldestNode = ''] = (await PLATFORMS['node-26.0']()).command;
  const lines = [
    [...command, 'append', 'a'],
    [oldestNode, 'src/cli.ts', 'append', 'b'],
    [...command, 'backup', join(newDirectory(t), 'backup')],
    [...command, 'streams', '--port', '0'],
  ];
  for (const line of lines) {
    const { url, versions } = await startHttp2Proxy(t, master, certificate);
    const settings = { ...env, NODE_EXTRA_CA_CERTS: authority.file, REPLICATED_LOG_NODES: url };
    const run = new CommandRun(t, line, settings);
    await waitFor('a request', () => versions.size > 0);
    assert.deepEqual([...versions], ['1.1'], line.join(' '));
    if (!line.includes('streams')) await run.succeeded();
  }
});
