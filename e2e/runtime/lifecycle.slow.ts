import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import {
  append,
  assertStatus,
  health,
  messages,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../harness/support/http/raw.ts';
import { openStream } from '../../harness/support/http/replication-stream.ts';
import { ENDLESS_DRAIN, stopWithoutDrain } from '../../harness/support/nodes/drain.ts';
import { type Environment, NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { isBun, programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('startup', () => {
  it('exits with 78 and prints one line per configuration error', async () => {
    const cases: ['master' | 'secondary', Environment, string[]][] = [
      [
        'master',
        {
          PORT: 'x\ny',
          DEFAULT_W: 5,
          SECONDARIES: 'http://h:6667,ftp://x',
          CLUSTER_TOKEN: 'short',
        },
        ['PORT', 'SECONDARIES', 'SECONDARIES', 'CLUSTER_TOKEN', 'DEFAULT_W'],
      ],
      ['secondary', { FAULT_ERROR_RATE: 2, LOG_LEVEL: 'loud' }, ['FAULT_ERROR_RATE', 'LOG_LEVEL']],
    ];
    for (const [entry, environment, names] of cases) {
      const node = new NodeProcess(entry, environment);
      assert.equal(await node.exited(), 78);
      const lines = node.stderr.trim().split('\n');
      const found = lines.map((line) => /^configuration: ([A-Z_]+) /.exec(line)?.[1]);
      assert.deepEqual(found.sort(), [...names].sort());
      assert.deepEqual(node.log, []);
    }
  });

  it('lists its settings with --help, even into a closed pipe', async (t) => {
    const { command, env } = programOf('master');
    const help = (rest: string) =>
      new CommandRun(
        t,
        ['sh', '-c', `{ "$0" "$@"; echo $? >&2; } ${rest}`, ...command, '--help'],
        env,
      ).ended;
    const [all, none, full] = await Promise.all([
      help('| cat'),
      help('| true'),
      help('>/dev/full'),
    ]);
    assert.match(all.output, /^ {2}HOST +the address/m);
    assert.deepEqual([all.errors, none.errors], ['0\n', '0\n']);
    assert.match(full.errors, /ENOSPC.*\n70\n$/);
  });

  it('logs one listening line at any log level', async (t) => {
    const node = await processes.startSecondary(t, { LOG_LEVEL: 'error' });
    assert.equal(node.log.length, 1);
  });

  it('exits with 1 if the port is in use', async (t) => {
    const node = await processes.startSecondary(t);
    const second = new NodeProcess('secondary', { PORT: node.port });
    assert.equal(await second.exited(), 1);
    assert.equal(second.events('listen-failed').length, 1);
  });

  it('exits with 70 on an unexpected exception', {
    skip: isBun && 'Bun has no NODE_OPTIONS',
  }, async () => {
    const breaking = {
      'on the first log line': 'Date.prototype.toISOString',
      'when it starts listening': "process.getBuiltinModule('net').Server.prototype.address",
    };
    for (const [when, what] of Object.entries(breaking)) {
      const code = `${what}=()=>{throw new Error('broken')}`;
      const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(code)}`;
      const node = new NodeProcess('master', { PORT: 0, NODE_OPTIONS });
      assert.equal(await node.exited(), 70, when);
      assert.match(node.stderr, /^the node cannot start: internal error: Error: broken\n/, when);
      assert.deepEqual(node.events('listening'), []);
    }
  });

  for (const [mistake, environment, problem] of [
    ['on all interfaces without tokens', { HOST: '0.0.0.0' }, 'CLUSTER_TOKEN and API_TOKEN'],
    ['with RETAIN_MS=45', { RETAIN_MS: 45 }, 'RETAIN_MS'],
  ] as const) {
    it(`exits with 78 ${mistake}, before it touches its DATA_DIR`, async (t) => {
      const DATA_DIR = newDirectory(t);
      const node = new NodeProcess('master', { ...environment, PORT: 0, DATA_DIR });
      t.after(() => node.kill());
      assert.equal(await node.exited(), 78);
      assert.match(node.stderr, new RegExp(`^configuration: ${problem} must `));
      assert.deepEqual(readdirSync(DATA_DIR), []);
    });
  }
});

describe('shutdown', () => {
  it('returns 201 to waiting clients if the acks arrive in time', async (t) => {
    const { master, s2 } = await processes.startCluster(t);
    s2.signal('SIGSTOP');
    const waiting = append(master, { message: 'm', w: 3 });
    await waitFor('the append to wait', async () => (await health(master)).waiting === 1);
    master.signal('SIGTERM');
    await waitFor('the shutdown to begin', () => master.events('stopping').length === 1);
    const rejected = await append(master, { message: 'late', w: 1 });
    s2.signal('SIGCONT');
    await assertStatus('503 shutting-down', rejected);
    assert.equal((await waiting).status, 201);
    assert.equal(await master.exited(), 0);
    assert.deepEqual(await messages(s2), ['m']);
  });

  it('otherwise returns 503 with the receipt, for every pipelined request', async (t) => {
    const { master } = await processes.startDegraded(t);
    const appends = ['a', 'b', 'c'].map((message) => rawAppend({ message, w: 3 }));
    const connection = openRaw(t, master).send(appends.join(''));
    await waitFor('all three appends to wait', async () => (await health(master)).waiting === 3);
    master.signal('SIGINT');
    const responses = await connection.closed();
    assert.equal(responses.match(/^HTTP\/1.1 503 /gm)?.length, 3);
    assert.equal(responses.match(/^Retry-After: /gm)?.length, 3);
    assert.deepEqual(responses.match(/"seq":\d/g), ['"seq":1', '"seq":2', '"seq":3']);
    const receipts =
      responses.match(/"type":"\/problems\/shutting-down".*"appended":true.*/g) ?? [];
    assert.equal(receipts.length, 3);
    for (const receipt of receipts) {
      assert.match(receipt, /"acked":\["master","s1"\],"pending":\["s2"\]/);
    }
    assert.equal(
      responses.match(/^Connection: close/gm)?.length,
      1,
      'only the last response closes the connection',
    );
    assert.equal(await master.exited(), 0);
  });

  it('replicates w=1 appends before the master exits', async (t) => {
    const { master, secondaries } = await processes.startCluster(t, {
      secondary: { FAULT_DELAY_MS: 100 },
    });
    const texts = Array.from({ length: 20 }, (_, i) => `m${i}`);
    for (const message of texts) {
      assert.equal((await append(master, { message, w: 1 })).status, 201);
    }
    assert.equal(await master.stop('SIGTERM'), 0);
    // The secondaries may still be delaying the frames.
    await waitForMessages(secondaries, texts);
  });

  it('does not wait for idle connections', async (t) => {
    const { master } = await processes.startCluster(t, { count: 1, master: ENDLESS_DRAIN });
    const idle = openRaw(t, master).send('G');
    await health(master);
    await stopWithoutDrain(master);
    await idle.closed();
  });

  it('closes the replication streams of a secondary immediately', async (t) => {
    const node = await processes.startSecondary(t, ENDLESS_DRAIN);
    const connection = await openStream(t, node);
    await stopWithoutDrain(node);
    await connection.closed();
  });
});
