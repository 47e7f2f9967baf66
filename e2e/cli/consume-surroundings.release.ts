/** `replicated-log consume` among shells, pipes, terminals and service managers. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const CTRL_C = '\x03';
/** Prints the pids of the worker and of the script, and runs until the file `go` exists or its directory is removed. */
const WAIT = 'echo "pids $PPID $$."; while [ ! -e "$DIR/go" -a -d "$DIR" ]; do sleep 0.05; done';

const numbers = (count: number) => Array.from({ length: count }, (_, i) => `${i + 1}\n`);

/** A master with these messages. In a shell line, `$WORKER` runs `script` for each, with one attempt. */
async function start(t: TestContext, messages: readonly string[], script: string, flags = '') {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  await client.append(messages);
  const DIR = newDirectory(t);
  writeFileSync(join(DIR, 'job'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const { command, env } = programOf('cli');
  const WORKER = `${command.join(' ')} consume jobs --max-attempts 1 --ack-timeout 600 ${flags} -- ${DIR}/job`;
  const run = (...line: string[]) =>
    new CommandRun(t, line, { ...env, DIR, WORKER, REPLICATED_LOG_NODES: master.url });
  const counts = async () => {
    const [info] = await client.consumers();
    return [info?.backlog, info?.inFlight, info?.dead].join();
  };
  return {
    client,
    counts,
    directory: DIR,
    shell: (line = 'exec $WORKER') => run('bash', '--norc', '-o', 'pipefail', '-c', line),
    terminal: (line: string) => run('script', '-qefc', line, '/dev/null'),
    reach: (expected: string) =>
      waitFor(`the counts ${expected}`, async () => (await counts()) === expected),
    go: () => writeFileSync(join(DIR, 'go'), ''),
  };
}

/** The pids that `WAIT` prints. */
async function readPids(run: CommandRun) {
  const [, worker, child] = await waitFor('the command', () =>
    /pids (\d+) (\d+)\./.exec(run.output),
  );
  return { worker: Number(worker), child: Number(child) };
}

function isRunning(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}

describe('the surroundings of replicated-log consume', {
  concurrency: 2,
  skip: !existsSync('/proc'),
}, () => {
  it('lets a script open /dev/stdin and read lines as the manual shows, also without TMPDIR', async (t) => {
    const script =
      'while IFS= read -r line || [ -n "$line" ]; do echo "[$line]"; done; cat /dev/stdin';
    const { shell, reach } = await start(t, ['ü\n b', ''], script);
    const worker = shell('TSX_DISABLE_CACHE=1 TMPDIR=$DIR/missing exec $WORKER');
    await reach('0,0,0');
    worker.child.kill('SIGTERM');
    assert.equal(await worker.succeeded(), '[ü]\n[ b]\nü\n b');
  });

  for (const [name, script, line] of [
    ['after head has exited', 'cat; exec yes', '$WORKER | head -1'],
    ['if the command exits with 1 at EPIPE', "trap '' PIPE; yes", '$WORKER | head -1'],
    ['if stderr is that pipe too', "trap '' PIPE; yes", '$WORKER 2>&1 | true'],
    ['without bash', 'while :; do echo; done', 'PATH=$DIR $WORKER | true'],
  ] as const) {
    it(`releases its messages and exits with 141 ${name}`, async (t) => {
      const { shell, counts } = await start(t, numbers(3), script);
      assert.equal((await shell(line).ended).code, 141);
      assert.equal(await counts(), '3,0,0');
    });
  }

  it('exits with 141 if stdout is a closed socket', async (t) => {
    const { shell, counts } = await start(t, numbers(3), 'exec yes');
    const worker = shell();
    worker.child.stdout?.destroy();
    assert.equal((await worker.ended).code, 141);
    assert.equal(await counts(), '3,0,0');
  });

  it("counts a SIGPIPE of the command's own as an attempt, and adds nothing to the pipe", async (t) => {
    const script = '[ $(cat) = 1 ] && kill -PIPE $$; echo done; kill $PPID';
    const { client, shell } = await start(t, numbers(2), script);
    assert.equal(await shell('$WORKER | cat').succeeded(), 'done\n');
    assert.equal((await client.deadLetters('jobs'))[0]?.error, 'killed by SIGPIPE');
  });

  it('counts exit code 127 as an attempt if other messages succeed', async (t) => {
    const { client, shell, reach } = await start(
      t,
      numbers(20),
      '[ $(($(cat) % 5)) = 0 ] || ./missing',
    );
    const worker = shell();
    await reach('0,0,16');
    worker.child.kill('SIGTERM');
    await worker.succeeded();
    assert.equal(
      (await client.deadLetters('jobs'))[0]?.error,
      'exit code 127 (a command was not found)',
    );
  });

  it('leaves no dead letters if a script begins to exit with 127 for every message', async (t) => {
    const { shell, counts } = await start(t, numbers(30), '[ $(cat) = 1 ] || ./missing');
    const { code, errors } = await shell().ended;
    assert.equal(code, 127);
    assert.match(errors, /cannot run .*for 10 messages in a row/);
    assert.equal(await counts(), '29,0,0');
  });

  it('kills a command and its descendants after --handler-timeout', async (t) => {
    const script = `trap '' TERM; echo $$; for how in env setsid 'timeout 100'; do $how sleep 100 & echo $!; done; wait`;
    const { client, shell, reach } = await start(t, ['a'], script, '--handler-timeout 1');
    const worker = shell();
    await reach('0,0,1');
    const pids = worker.output.split('\n').filter(Boolean).map(Number);
    await waitFor('the end of the descendants', () => !pids.some(isRunning));
    assert.match((await client.deadLetters('jobs'))[0]?.error ?? '', /1000 ms/);
  });

  it('leaves a hold, unless it has --no-hold-retention', async (t) => {
    const { client, shell, reach } = await start(t, ['a'], 'true', '$FLAG');
    await client.createConsumer('jobs', { holdRetention: true });
    shell('FLAG=--json; eval exec $WORKER');
    await reach('0,0,0');
    assert.equal((await client.consumer('jobs')).holdRetention, true);
    shell('FLAG=--no-hold-retention; eval exec $WORKER');
    await waitFor(
      'the end of the hold',
      async () => !(await client.consumer('jobs')).holdRetention,
    );
  });

  it('counts one Ctrl-C under npm run once', async (t) => {
    const { terminal, directory, counts, go } = await start(t, numbers(2), WAIT);
    const scripts = { work: 'cd "$INIT_CWD" && exec $WORKER' };
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ scripts }));
    const npm = terminal('exec npm --prefix $DIR --no-update-notifier run work');
    await readPids(npm);
    npm.child.stdin?.write(CTRL_C);
    await waitFor('the notice', () => npm.output.includes('Ctrl-C again'));
    go();
    await npm.ended;
    assert.equal(await counts(), '1,0,0');
  });

  // The OS may merge two SIGINTs, so the previous test does not always deliver both.
  it('counts two signals that arrive together once', async (t) => {
    const { shell, counts, go } = await start(t, numbers(2), WAIT);
    const worker = shell();
    await readPids(worker);
    for (const signal of ['SIGSTOP', 'SIGINT', 'SIGTERM', 'SIGCONT'] as const)
      worker.child.kill(signal);
    await waitFor('the notice', () => worker.errors.includes('Ctrl-C again'));
    go();
    await worker.succeeded();
    assert.equal(await counts(), '1,0,0');
  });

  it('ignores SIGHUP under nohup', async (t) => {
    const { shell, reach, go } = await start(t, numbers(2), WAIT);
    const worker = shell('exec nohup $WORKER');
    await readPids(worker);
    worker.child.kill('SIGHUP');
    go();
    await reach('0,0,0');
  });

  it('stops gracefully when its terminal closes', async (t) => {
    const { terminal, reach, go } = await start(t, numbers(1), WAIT);
    const run = terminal('exec $WORKER');
    const { worker } = await readPids(run);
    run.child.kill('SIGKILL');
    await run.ended;
    go();
    await reach('0,0,0');
    await waitFor('the exit', () => !isRunning(worker));
  });

  it('spends no attempt on a command that fails because the terminal has closed', async (t) => {
    const { terminal, counts, go } = await start(t, numbers(1), `${WAIT}; echo late`);
    const run = terminal('exec $WORKER');
    const { worker } = await readPids(run);
    run.child.kill('SIGKILL');
    await run.ended;
    go();
    await waitFor('the exit', () => !isRunning(worker));
    assert.equal(await counts(), '1,0,0');
  });

  for (const trap of ['', "trap 'exit 1' TERM;"]) {
    it(`spends no attempt on a SIGTERM to all processes${trap && ' that the command handles'}`, async (t) => {
      const { shell, counts } = await start(t, numbers(2), `${trap} ${WAIT}`);
      const run = shell();
      const { worker, child } = await readPids(run);
      for (const pid of [worker, worker, -child]) process.kill(pid, 'SIGTERM');
      await run.succeeded();
      assert.equal(await counts(), '2,0,0');
    });
  }

  it('counts a SIGTERM to the command alone as an attempt', async (t) => {
    const { client, shell, reach } = await start(t, ['a'], 'kill $$');
    shell();
    await reach('0,0,1');
    assert.equal((await client.deadLetters('jobs'))[0]?.error, 'killed by SIGTERM');
  });
});
