import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ServerProcess } from '../../src/lib/launcher/server-process.ts';

function runShell(script: string, environment = {}): ServerProcess {
  return new ServerProcess({ command: ['/bin/sh', '-c', script], environment });
}

describe('a server process', () => {
  it('reports the port that it logs, and keeps lines that are not JSON', async () => {
    const script = `echo plain; echo '{"event":"listening","port":'$PORT'}'; exec /bin/sleep 60`;
    const server = await runShell(script, { PORT: 7 }).listening();
    assert.equal(server.url, 'http://127.0.0.1:7');
    assert.equal(server.events('not-json')[0]?.line, 'plain');
    server.pause();
    assert.equal(await server.stop(), null, 'SIGTERM ends it although it was paused');
    assert.equal(server.isRunning, false);
  });

  it('keeps only the latest lines of its log, if it has a limit', async () => {
    const command = ['/bin/sh', '-c', 'echo a; echo b; echo c'];
    const server = new ServerProcess({ command, environment: {}, logLinesMax: 2 });
    await server.exited();
    assert.deepEqual(
      server.log.map(({ line }) => line),
      ['b', 'c'],
    );
  });

  it('inherits no variable', async () => {
    const server = runShell('echo "[$HOME$UNSET]" >&2', { UNSET: undefined });
    assert.equal(await server.exited(), 0);
    assert.equal(server.stderr, '[]\n');
  });

  it('rejects with the exit code and stderr if it exits before it listens', async () => {
    await assert.rejects(
      runShell('echo reason >&2; exit 78').listening(),
      /exited with 78: reason/,
    );
    await assert.rejects(runShell('kill -KILL $$').listening(), /exited with SIGKILL/);
  });

  it('rejects if its program does not exist', async () => {
    const server = new ServerProcess({ command: ['/no/such/program'], environment: {} });
    await assert.rejects(server.listening(), /ENOENT/);
  });
});
