/** `replicated-log demo`: runs three nodes in one terminal and cleans up on exit. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { health } from '../../harness/support/http/client.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Starts the demo on free ports, with these environment variables and arguments. */
async function startDemo(t: TestContext, variables = {}, ...args: string[]) {
  const port = await freePorts(3);
  const { command, env } = programOf('cli');
  const line = [...command, 'demo', '--port', String(port), ...args];
  const demo = new CommandRun(t, line, { ...env, ...variables });
  await waitFor(
    'the demo to be ready',
    () => demo.output.endsWith('\n') || demo.child.exitCode !== null,
  );
  return { demo, port, master: { url: `http://127.0.0.1:${port}` } };
}

const isDown = (url: string) =>
  health({ url }).then(
    () => false,
    () => true,
  );

describe('the demo', () => {
  it('prints the log lines of all nodes for an append', async (t) => {
    const { demo, master } = await startDemo(t, { LOG_FORMAT: 'pretty', NO_COLOR: '1' });
    await runCommand(t, [master], ['append', 'Hello']).succeeded();
    const columns = /^\d\d:\d\d:\d\d\.\d{3} debug (master|s1 {4}|s2 {4}) {2}\S/gm;
    const nodes = () => new Set([...demo.errors.matchAll(columns)].map(([, node]) => node));
    await waitFor('log lines from all nodes', () => nodes().size === 3);
  });

  it('exits with 78 and the reason when its nodes cannot start', async (t) => {
    const { demo } = await startDemo(t, { API_TOKEN: 'a b' });
    const { code, errors } = await demo.ended;
    assert.equal(code, 78);
    assert.match(errors, /API_TOKEN must be.*exited \(78\), so the demo cannot start/s);
  });

  it('starts the nodes, restarts one that dies, and stops them on SIGINT', async (t) => {
    const { demo, port, master } = await startDemo(t);
    assert(demo.output.includes(`--nodes ${port},${port + 1},${port + 2}\n`), demo.output);
    assert(!demo.errors.includes('listening'), 'node startup is not printed');

    const taken = await runCommand(t, [], ['demo', '--port', String(port)]).ended;
    assert.deepEqual([taken.code, /EADDRINUSE.*--port/.test(taken.errors)], [69, true]);

    const children = execFileSync('ps', ['-o', 'pid=,args=', '--ppid', `${demo.child.pid}`]);
    const [, pid] = /(\d+) .* secondary$/m.exec(String(children)) ?? assert.fail();
    process.kill(Number(pid), 'SIGKILL');
    await waitFor('the restart notice', () => demo.errors.includes('restarting it'));
    await waitFor('the cluster to be healthy again', async () => {
      const { status, secondaries } = await health(master);
      return (
        status === 'ok' &&
        secondaries.every((secondary: { failures: number }) => secondary.failures === 0)
      );
    });

    demo.child.kill('SIGINT');
    await demo.succeeded();
    assert(await isDown(master.url));
  });

  it('stops its nodes when it is killed', async (t) => {
    const { demo, master } = await startDemo(t, {}, '--json');
    const { page, nodes } = JSON.parse(demo.output);
    assert.deepEqual([page, nodes.length], [master.url, 3]);
    demo.child.kill('SIGKILL');
    for (const url of nodes) await waitFor(`${url} to exit`, () => isDown(url));
  });
});
