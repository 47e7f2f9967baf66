/** The `replicated-log` command against real nodes: its output and exit codes. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../harness/server/replication/secondary-server.ts';
import { serve } from '../../harness/server/replication/serve.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { type HasUrl, messages, request } from '../../harness/support/http/client.ts';
import {
  type Member,
  startCluster,
  startDegraded,
  startElected,
  startMaster,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const jsonLines = (output: string) =>
  output
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

/** Runs the command with these environment variables. */
function runWith(t: TestContext, variables: NodeJS.ProcessEnv, ...args: string[]) {
  const { command, env } = programOf('cli');
  return new CommandRun(t, [...command, ...args], { ...env, ...variables });
}

/** Runs a shell line in which `"$0" "$@"` is the command. */
function inShell(t: TestContext, variables: NodeJS.ProcessEnv, line: string) {
  const { command, env } = programOf('cli');
  return new CommandRun(t, ['sh', '-c', line, ...command], { ...env, ...variables }).ended;
}

/**
 * Runs `health` until its output matches. Once appends are possible, the command gives the other
 * nodes only 1 s to respond, which a busy machine may exceed.
 */
function waitForHealth(t: TestContext, nodes: HasUrl[], expected: RegExp, ...args: string[]) {
  return waitFor(`health to print ${expected}`, async () => {
    const ended = await runCommand(t, nodes, ['health', ...args]).ended;
    return expected.test(ended.output) && ended;
  });
}

/** Removes the "still waiting" notices that a command prints on a busy machine. */
const withoutNotices = (errors: string) => errors.replace(/^.*: still .*\n/gm, '');

const CLUSTER_TOKEN = 'the-token-of-members';

describe('the command', () => {
  it('prints the damaged ranges of a node below the health table, and in --json', async (t) => {
    const damaged = [{ from: 2, to: 3 }];
    const health = { nodeId: 's1', status: 'ok', epoch: 1, length: 7, damaged };
    const node = { url: await serve(t, (_, res) => res.end(JSON.stringify(health))) };
    await waitForHealth(
      t,
      [node],
      /\ndamaged: s1 cannot read seq 2 to 3 until it is repaired\nno-master: /,
    );
    const json = await waitForHealth(t, [node], /"s1"/, '--json');
    assert.deepEqual(JSON.parse(json.output).nodes[0].damaged, damaged);
  });

  it('warns of a full disk below the health table', async (t) => {
    const health = { nodeId: 's1', status: 'ok', epoch: 1, length: 7, diskFull: true };
    const node = { url: await serve(t, (_, res) => res.end(JSON.stringify(health))) };
    await waitForHealth(t, [node], /\ndisk full: s1 cannot store messages/);
  });

  it('warns of a stale node below the health table', async (t) => {
    const health = { nodeId: 's1', status: 'ok', epoch: 1, length: 7, stale: { reason: 'why' } };
    const node = { url: await serve(t, (_, res) => res.end(JSON.stringify(health))) };
    await waitForHealth(t, [node], /\nstale: reads from s1 may be out of date: why\n/);
  });

  it('works on a healthy cluster', async (suite) => {
    const { master, secondaries } = await startCluster(suite);
    const run = (args: readonly string[], input?: string | Buffer) =>
      runCommand(suite, [master, ...secondaries], args, input);
    const file = join(newDirectory(suite), 'lines.txt');
    const shell = async (line: string) => {
      const ended = await inShell(suite, { REPLICATED_LOG_NODES: master.url, FILE: file }, line);
      return { ...ended, errors: withoutNotices(ended.errors) };
    };

    await suite.test('appends, reads and tails', async () => {
      assert.equal(await run(['append', 'Hello']).succeeded(), 'seq 1 on master, s1, s2\n');
      const tail = run(['tail', '--json']);
      await waitFor('the existing messages', () => tail.output.includes('Hello'));
      const text = 'from stdin\n\nwithout an end';
      assert.equal(await run(['append'], text).succeeded(), '3 messages, up to seq 4\n');
      const all = ['Hello', 'from stdin', '', 'without an end'];
      assert.equal(await run(['read']).succeeded(), `${all.join('\n')}\n`);
      await waitFor('the new messages', () => tail.output.split('\n').length === 5);
      assert.deepEqual(
        jsonLines(tail.output).map(({ seq, message }) => [seq, message]),
        all.map((message, index) => [index + 1, message]),
      );
      tail.child.kill('SIGINT');
      assert.equal((await tail.ended).signal, 'SIGINT');
    });

    await suite.test('deduplicates appends with the same --key', async () => {
      const lines = Array.from({ length: 1500 }, (_, index) => `line ${index}`);
      const append = ['append', '--key', 'once', '--w', 'majority', '--json'];
      const receipts = jsonLines(await run(append, lines.join('\n')).succeeded());
      const again = jsonLines(await run(append, lines.join('\n')).succeeded());
      const output = [...receipts, ...again].map(({ seq, count, key, isDuplicate }) => {
        return [seq, count, key, isDuplicate];
      });
      assert.deepEqual(output, [
        [5, 1000, 'once', false],
        [1005, 500, 'once/2', false],
        [5, 1000, 'once', true],
        [1005, 500, 'once/2', true],
      ]);
      assert.deepEqual((await messages(master)).slice(4), lines);
    });

    await suite.test('appends all lines of a file, or none if one is invalid', async () => {
      const first = (await messages(master)).length;
      const many = Array.from({ length: 1200 }, (_, index) => `line ${index}`);

      const text = `\ufeffhead\r\n${many.join('\r\n')}\r\n`;
      writeFileSync(file, Buffer.concat([Buffer.from(text), Buffer.of(0xfc)]));
      const rejected = await shell('"$0" "$@" append <"$FILE"');
      assert.deepEqual([rejected.code, rejected.output], [65, '']);
      assert.match(rejected.errors, /line 1202 is not valid UTF-8; .*\n.*nothing was appended\n$/);
      assert.equal((await messages(master)).length, first);

      writeFileSync(file, `${text}ü`);
      // The shell may already have consumed part of the file.
      const { code, errors } = await shell(
        '{ dd bs=9 count=1 >&2 2>/dev/null; "$0" "$@" append -; } <"$FILE"',
      );
      assert.deepEqual([code, errors], [0, '\ufeffhead\r\n']);
      assert.deepEqual((await messages(master)).slice(first), [...many, 'ü']);
      assert.equal((await shell('"$0" "$@" append -- -')).code, 0);
      assert.equal((await messages(master)).at(-1), '-');
    });

    await suite.test(
      'rejects an argument that is not UTF-8',
      { skip: !existsSync('/proc') },
      async () => {
        for (const args of ['"$BAD"', '--tags "$BAD" a', '--tags "$BAD" </dev/null']) {
          const { code, errors } = await shell(`BAD=$(printf '\\374'); "$0" "$@" append ${args}`);
          assert.deepEqual(
            [code, errors],
            [65, 'replicated-log: an argument is not valid UTF-8\n'],
          );
        }
      },
    );

    await suite.test('reports each failure with its exit code and message', async () => {
      const failures: [line: string, code: number, message: string][] = [
        [
          'append --key once other',
          1,
          '422 idempotency-key-reused: this key was used for another message, at seq 5',
        ],
        ['append --w most x', 64, "--w must be a positive integer, majority or all; got 'most'"],
        ['append', 65, 'line 1 is not valid UTF-8; save it as UTF-8'],
        [
          'handover --json',
          1,
          '{"error":"the master of this cluster is fixed: MEMBERS is not set"}',
        ],
        ['handover s1 s2', 64, 'handover takes at most one member'],
        [
          'members add s3',
          1,
          '409 fixed-members: the secondaries are set by SECONDARIES: change that setting and restart the master',
        ],
        ['read --nodes ht!tp://', 64, "a node must be http://host:port; got 'ht!tp://'"],
        [
          'append --expected-length few x',
          64,
          "--expected-length must be a non-negative integer; got 'few'",
        ],
        ['append --key ключ x', 64, '--key must be 1 to 240 printable ASCII characters'],
        ['members ad s3', 64, 'expected members, members add NAME or members remove NAME'],
        ['members add', 64, 'expected members, members add NAME or members remove NAME'],
        [
          'append --key once {user: anna}',
          1,
          'the shell has removed the double quotes of this JSON: put single quotes around it',
        ],
        [
          'apend x',
          64,
          "unknown command 'apend'; known commands: demo, append, read, tail, consume, consumers, trim, backup, restore, health, handover, members, verify, token, master, secondary, streams",
        ],
      ];
      const checks = failures.map(async ([line, wanted, message]) => {
        const { code, errors } = await run(line.split(' '), Buffer.of(0xff, 0x0a)).ended;
        const [first] = withoutNotices(errors).split('\n');
        const prefix = line.endsWith('--json') ? '' : 'replicated-log: ';
        assert.deepEqual([code, first], [wanted, prefix + message], line);
      });
      await Promise.all(checks);
    });

    await suite.test('handles closed pipes, full devices and terminals', async () => {
      const first = (await messages(master)).length + 1;
      const text = `\u001b[31mred\n${'some text\n'.repeat(50_000)}`;
      await run(['append', '--w', '1'], text).succeeded();
      const [head, tail, watch, full, closed, terminal] = await Promise.all([
        shell('{ "$0" "$@" read; echo $? >&2; } | head -n 1'),
        shell('{ "$0" "$@" tail --from 1; echo $? >&2; } | head -n 1'),
        // The loop ends when the pipe has no reader.
        shell(
          `{ trap '' PIPE; while echo; do :; done 2>&-; "$0" "$@" health --watch; echo $? >&2; } | true`,
        ),
        shell('"$0" "$@" read >/dev/full'),
        shell('"$0" "$@" append <&-'),
        shell(`script -qec "$0 $* read --from ${first} --limit 1" /dev/null`),
      ]);
      assert.deepEqual([head.output, head.errors], ['Hello\n', '141\n']);
      assert.deepEqual([tail.output, tail.errors], ['Hello\n', '141\n']);
      assert.deepEqual(watch.errors, '141\n');
      assert.deepEqual([full.code, full.errors.includes('ENOSPC')], [74, true]);
      assert.deepEqual([closed.code, closed.output], [0, '0 messages\n']);
      assert.equal(
        terminal.output,
        '\\u001b[31mred\r\n',
        'escape sequences in a message do not reach the terminal',
      );
    });
  });

  it('works on a cluster with one node down', async (suite) => {
    const { master, s1, startSecond } = await startDegraded(suite);
    const nowhere = { url: `http://127.0.0.1:${await freePort()}` };

    await suite.test('reports the health of all nodes', async () => {
      const nodes = [master, s1, nowhere];
      const responded = await waitForHealth(suite, nodes, /"degraded"/, '--json');
      assert.equal(responded.code, 0);
      const view = JSON.parse(responded.output);
      assert.deepEqual(
        view.nodes.map(({ node, status }: { node: string; status: string }) => [node, status]),
        [
          ['master', 'degraded'],
          ['s1', 'Healthy'],
          [null, 'no answer'],
          ['s2', 'Unhealthy'],
        ],
      );
      const { code, output } = await runCommand(suite, [nowhere], ['health']).ended;
      assert.equal(code, 69);
      assert.match(
        output,
        /^NODE +ROLE .*\n- +- +no answer .*\nwarning: .* connection refused.*\nno-master: no appends/,
      );
    });

    await suite.test('accepts quotes, spaces, paths and CR in REPLICATED_LOG_NODES', async () => {
      const REPLICATED_LOG_NODES = `"${master.url}/messages, 127.0.0.1:${s1.port}/"\r`;
      const run = runWith(suite, { REPLICATED_LOG_NODES }, 'health', '--json');
      // It does not matter here whether the nodes respond in time.
      const { nodes } = JSON.parse((await run.ended).output);
      const urls = nodes.map(({ url }: { url: string }) => url);
      assert.deepEqual(urls.slice(0, 2), [master.url, s1.url]);
    });

    await suite.test('exits with 69 without a cluster and reports what was stored', async () => {
      const { code, errors } = await runCommand(suite, [nowhere], ['append', 'x']).ended;
      assert.equal(code, 69);
      assert.match(errors, /^.*no response from .*ECONNREFUSED\n.*: nothing was appended\n$/);
      const url = await serve(suite, (req) => req.socket.destroy());
      const unsure = await runCommand(suite, [{ url }], ['append', 'x', '--wait', '0']).ended;
      assert.equal(unsure.code, 69);
      assert.match(
        unsure.errors,
        /no response from .*\n.*: 0 messages stored, and possibly 1 more; .*--key /,
      );
    });

    await suite.test('waits for all nodes unless --wait expires or it is interrupted', async () => {
      const append = (...args: string[]) => runCommand(suite, [master, s1], ['append', ...args]);
      const [waiting, interrupted] = [append('a'), append('b')];
      const { code, output } = await append('c', '--wait', '0').ended;
      assert.equal(code, 75);
      assert.match(output, /^seq \d on master.*; not yet on .*s2\n$/);
      await waitFor('all three appends', async () => (await messages(master)).length === 3);
      interrupted.child.kill('SIGINT');
      const { signal, errors } = await interrupted.ended;
      assert.equal(signal, 'SIGINT');
      assert.match(errors, /interrupted\n.*1 /);
      const lines = runCommand(suite, [master, s1], ['append', '--wait', '1'], 'x\n'.repeat(1500));
      const pending = await lines.ended;
      assert.equal(pending.code, 75);
      assert.match(pending.output, /^1500 messages, up to seq 1503; not yet on s2\n$/);
      await waitFor('the notice that names the pending node', () =>
        waiting.errors.includes('; pending: s2\n'),
      );
      await startSecond();
      assert.match(await waiting.succeeded(), /^seq \d on master, s1, s2\n$/);
    });
  });

  it('reports a reset when another log replaces the printed messages', async (t) => {
    const PORT = await freePort();
    const start = () => startMaster(t, [], { PORT });
    const first = await start();
    const [tail, json] = [
      runCommand(t, [first], ['tail']),
      runCommand(t, [first], ['tail', '--json']),
    ];
    await runCommand(t, [first], ['append', 'old']).succeeded();
    await waitFor('the existing messages', () =>
      [tail, json].every(({ output }) => output.includes('old')),
    );
    await first.stop('SIGKILL');
    await runCommand(t, [await start()], ['append', 'new']).succeeded();
    await waitFor('the new messages', () =>
      [tail, json].every(({ output }) => output.includes('new')),
    );
    assert.equal(tail.output, 'old\nnew\n');
    assert.match(tail.errors, /seq 1 on were replaced: the node now has a different log\n/);
    const [, { reset }, { seq }] = jsonLines(json.output);
    assert.deepEqual([reset.from, reset.reason, seq], [1, 'other-log', 1]);
  });

  it('prints the newest messages of the cluster even at a lagging node', async (t) => {
    const node = await serveSecondary(t);
    const epochs = [{ epoch: 1, writer: '', firstSeq: 1 }];
    node.feed(1, 1, ['a'], { epochs, committed: 3 });
    const read = runCommand(t, [node], ['read', '-n', '2', '--read-concern', 'local']);
    const tail = runCommand(t, [node], ['tail', '-n', '1', '--read-concern', 'local']);
    for (const query of ['last=1', 'last=2']) {
      await waitFor(query, () => node.requestedPaths.some((url) => url.includes(query)));
    }
    node.feed(1, 2, ['b', 'c']);
    assert.equal(await read.succeeded(), 'b\nc\n');
    node.feed(1, 4, ['d']);
    await waitFor('the next message', () => tail.output.includes('d'));
    assert.equal(tail.output, 'c\nd\n');
  });

  it('starts a tail at the first entry of a trimmed log, without a reset', async (t) => {
    const master = await startMaster(t, []);
    await runCommand(t, [master], ['append', 'a', 'b', 'c']).succeeded();
    await request(`${master.url}/messages?before=3`, { method: 'DELETE' });
    const tail = runCommand(t, [master], ['tail', '--json']);
    await waitFor('the existing messages', () => tail.output.endsWith('\n'));
    assert.equal(jsonLines(tail.output)[0].seq, 3);
  });

  it('transfers leadership in a cluster with elections', async (t) => {
    const [members] = await startElected(t, { CLUSTER_TOKEN });
    const old = await members.waitUntilHealthy();
    const [, target] = members.others(old) as [Member, Member];
    const REPLICATED_LOG_NODES = members.urls.join();
    const handover = (token: string, ...args: string[]) =>
      runWith(t, { REPLICATED_LOG_NODES, CLUSTER_TOKEN: token }, 'handover', ...args);
    const { code, errors } = await handover('another-token-than-that').ended;
    assert.deepEqual([code, errors.includes('401')], [1, true]);
    const output = await handover(CLUSTER_TOKEN, target.id).succeeded();
    assert.match(output, new RegExp(`^${target.id} is the master, epoch \\d+\n$`));
    assert.equal(await members.master(), target);
    const { master } = JSON.parse(await handover(CLUSTER_TOKEN, '--json').succeeded());
    assert.equal((await members.master()).id, master);
    assert.notEqual(master, target.id);
  });

  it('reports that it is waiting when the master hangs during a handover', async (t) => {
    const url = await serve(t, () => {});
    const run = runCommand(t, [{ url }], ['handover']);
    await waitFor('the notice', () =>
      run.errors.includes(`still waiting for the master among ${url}\n`),
    );
  });

  it('lists, adds and removes members', async (t) => {
    // Keep the same master, however busy the machine is.
    const shared = { CLUSTER_TOKEN, ELECTION_TIMEOUT_MS: 30_000 };
    const [members] = await startElected(t, shared);
    const [other] = members.others(await members.waitUntilHealthy()) as [Member];
    const identity = { NODE_ID: 'd', DATA_DIR: newDirectory(t), ...shared };
    const reader = await processes.startSecondary(t, { JOIN: other.url, ...identity });
    const variables = { REPLICATED_LOG_NODES: members.urls.join(), CLUSTER_TOKEN };
    const run = (...args: string[]) => runWith(t, variables, 'members', ...args);
    const rolesIn = (output: string) =>
      JSON.parse(output)
        .nodes.map(({ node, role }: { node: string; role: string }) => `${node} ${role}`)
        .sort();
    await waitFor('the read replica to join', async () => {
      return rolesIn(await run('--json').succeeded()).includes('d reader');
    });
    const master = await members.waitUntilHealthy();
    const others = members.others(master).map(({ id }) => `${id} member`);
    const three = [...others, `${master.id} master`, 'd reader'].sort();
    const output = await run('add', 'd').succeeded();
    assert.match(output, /^NODE +ROLE +STATUS +LENGTH +URL\n/);
    assert.match(output, new RegExp(`^d +member +Healthy +\\d+ +${reader.url}$`, 'm'));
    assert.match(output, new RegExp(`^${master.id} +master +ok +\\d+ +${master.url}$`, 'm'));
    assert.deepEqual(rolesIn(await run('remove', 'd', '--json').succeeded()), three);

    const rejected = await Promise.all([run('add', 'e').ended, run('remove', master.id).ended]);
    const problems = rejected.map(({ code, errors }) => `${code}: ${/\d{3} [a-z-]+/.exec(errors)}`);
    assert.deepEqual(problems, ['1: 404 no-such-reader', '1: 409 is-master']);
  });

  it('prints help and version', async (t) => {
    const [help, none, master, version] = await Promise.all([
      runCommand(t, [], ['--help']).succeeded(),
      runCommand(t, [], []).ended,
      runCommand(t, [], ['master', '--help']).succeeded(),
      runCommand(t, [], ['--version']).succeeded(),
    ]);
    assert.match(help, /^ {2}append +append messages/m);
    assert.deepEqual([none.code, none.output, none.errors.includes(help.trim())], [64, '', true]);
    assert.match(master, /^ {2}HOST +the address/m);
    assert.match(version, /^\d+\.\d+\.\d+\n$/);
  });
});
