/** Every command that connects to a node names a TLS error, also beside a node that is down. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { COMMANDS } from '../../src/lib/cli/main.ts';

/** `DIRECTORY` stands for a new directory. */
const CALLS = [
  'append Hello',
  'append --wait 1 Hello',
  'read',
  'tail',
  'consume mailer -- cat',
  'consumers',
  'consumers pause mailer',
  'consumers reset mailer --from end',
  'trim --before 2',
  'backup DIRECTORY',
  'health',
  'health --watch',
  'health --json',
  'handover',
  'members',
  'members add d',
  'streams --port 0',
];
const WITHOUT_CONNECTION = ['demo', 'restore', 'verify', 'token', 'master', 'secondary'];

/** Starts a master whose certificate is valid for this many days. */
async function startWithTls(t: TestContext, days: number) {
  const authority = new Authority(t);
  const { certFile, keyFile } = authority.issue('node', 'IP:127.0.0.1', days);
  const tls = { TLS_CERT_FILE: certFile, TLS_KEY_FILE: keyFile };
  const { port } = await processes.startMaster(t, [], tls);
  return { url: `https://127.0.0.1:${port}`, caFile: authority.file };
}

describe('a TLS error', { concurrency: 2 }, () => {
  it('is named by every command', { concurrency: 6 }, async (suite) => {
    const untrusted = await startWithTls(suite, 2);
    const down = { url: `https://127.0.0.1:${await freePort()}` };
    const alsoDown = { url: `https://127.0.0.1:${await freePort()}` };
    const tests = CALLS.map((call) =>
      suite.test(call, async (t) => {
        const directory = join(newDirectory(t), 'backup');
        const args = call.split(' ').map((word) => (word === 'DIRECTORY' ? directory : word));
        const run = runCommand(t, [down, untrusted, alsoDown], args);
        const cause = /certificate is not signed by a trusted CA; set NODE_EXTRA_CA_CERTS/;
        let hasEnded = false;
        run.ended.then(() => {
          hasEnded = true;
        });
        await waitFor('the cause', () => hasEnded || cause.test(run.output + run.errors));
        assert.match(run.output + run.errors, cause);
      }),
    );
    await Promise.all(tests);
  });

  it('has a call in this file for each command', () => {
    const called = [...CALLS.map((call) => call.split(' ')[0]), ...WITHOUT_CONNECTION];
    assert.deepEqual(new Set(called), new Set(COMMANDS.map(({ name }) => name)));
  });

  it('of plain HTTP at a TLS port is named by `health`', async (t) => {
    const { url } = await startWithTls(t, 2);
    const { output } = await runCommand(t, [{ url: url.replace('https', 'http') }], ['health'])
      .ended;
    assert.match(output, /^warning: cannot connect to http:.*this port expects TLS/m);
  });

  it('of an expired certificate is in the summary of `health`, without other advice', async (t) => {
    const { url, caFile } = await startWithTls(t, 0);
    const { command, env } = programOf('cli');
    const line = [...command, 'health', '--nodes', url];
    const run = new CommandRun(t, line, { ...env, NODE_EXTRA_CA_CERTS: caFile });
    const { code, output, errors } = await run.ended;
    assert.deepEqual([code, errors], [69, '']);
    assert.match(output, /^no-master: .*cannot connect to https:.*: its certificate has expired/m);
  });
});
