/**
 * Tests tools/cluster/cluster.sh with local processes, in a copy of the checkout. The script manages only
 * its own nodes, and a restarted node keeps its original configuration regardless of the current
 * environment.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { Checkout, TOKEN } from '../../harness/deploy/checkout.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';

const NODES = ['master', 's1', 's2'] as const;
const MEMBERS = ['a', 'b', 'c'] as const;

async function checkout(t: TestContext, nodes: readonly string[] = NODES): Promise<Checkout> {
  const base = await freePorts(nodes.length);
  const created = new Checkout(new Map(nodes.map((node, index) => [node, base + index])));
  t.after(() => created.remove());
  return created;
}

async function failureOf(running: Promise<unknown>): Promise<{ stderr: string }> {
  return running.then(
    () => assert.fail('expected the command to fail'),
    (error) => error as { stderr: string },
  );
}

describe('tools/cluster/cluster.sh', { skip: process.platform === 'win32' }, () => {
  it('keeps a cluster and its settings from `up` until `down`', async (suite) => {
    const cluster = await checkout(suite);
    const state = join(cluster.path, '.cluster');
    const token = '$HOME-of-the-file-of-the-user';
    const text = `\ufeffexport CLUSTER_TOKEN = '${token}' # ours\r\nAPI_TOKEN=${TOKEN}\r\nDATA_DIR=kept\r\n`;
    const file = join(cluster.path, '.env');
    fs.writeFileSync(file, text);
    const nodeSettings = {
      S1_FAULT_DELAY_MS: '3',
      S2_FAULT_DELAY_MS: '7',
      MAX_MESSAGE_BYTES: '123',
    };
    const printed = await cluster.up(nodeSettings);

    await suite.test('reads .env like Compose, and prints a working curl command', async () => {
      assert.equal(
        fs.readFileSync(file, 'utf8'),
        text,
        '.env already has a token, so it is unchanged',
      );
      assert.deepEqual(fs.readdirSync(join(cluster.path, 'kept')).sort(), [...NODES]);
      assert(!printed.includes(TOKEN));
      const [pasted = ''] = printed.match(/curl .*/) ?? [];
      const { stdout } = await promisify(execFile)('sh', ['-c', pasted], { cwd: cluster.path });
      assert.equal(JSON.parse(stdout).seq, 1);
      assert.equal((await cluster.request('s1', '/heartbeat', token)).status, 200);
    });

    await suite.test('names the settings that a second `up` does not apply', async () => {
      assert.doesNotMatch(await cluster.cluster(['up']), /Not applied/);
      const changed = await cluster.cluster(['up'], { MAX_LOG_BYTES: '4GB' });
      assert.match(changed, /^Not applied: MAX_LOG_BYTES\. .*\n.*make down/m);
    });

    await suite.test('restarts a node with its original settings and data', async () => {
      const before = (await cluster.request('master', '/health')).body;
      // Neither unset nor new variables may reach the restarted nodes.
      const others = {
        API_TOKEN: '',
        FAULT_DELAY_MS: '9',
        MAX_LOG_BYTES: '1',
        QUORUM_APPEND: 'no',
      };
      for (const node of NODES) await cluster.restart(node, others);
      for (const node of NODES) {
        assert.equal(
          (await cluster.request(node, '/messages', null)).status,
          401,
          `${node}: no token`,
        );
        const read = await cluster.request(node, '/messages');
        assert.deepEqual(
          [read.status, read.body],
          [200, ['Hello']],
          `${node} kept the message on disk`,
        );
      }
      await waitFor('all nodes to be up', async () => {
        return (await cluster.request('master', '/health')).body.status === 'ok';
      });
      const after = (await cluster.request('master', '/health')).body;
      assert.deepEqual([after.logId, after.epoch], [before.logId, before.epoch + 1]);
      const large = { message: 'x'.repeat(124), w: 1 };
      assert.equal((await cluster.request('master', '/messages', TOKEN, large)).status, 413);
      assert.equal(
        (await cluster.request('master', '/messages', TOKEN, { message: 'b' })).status,
        201,
      );
      const delays = ['s1', 's2'].map(
        async (node) => (await cluster.request(node, '/faults')).body,
      );
      assert.deepEqual(
        (await Promise.all(delays)).map(({ delayMs }) => delayMs),
        [3, 7],
      );
    });

    await suite.test('rotates the log file of a node at 10 MiB', async () => {
      const log = join(state, 's1.log');
      fs.appendFileSync(log, `${'x'.repeat(1023)}\n`.repeat(11 * 1024));
      await waitFor('the log file to be rotated', () => fs.statSync(log).size < 1024 * 1024);
      // The node may rotate the file while it is still being written, so the size is not exact.
      assert(fs.statSync(`${log}.old`).size > 10 * 1024 * 1024);
      await cluster.cluster(['stop', 's1']);
      assert.match(fs.readFileSync(log, 'utf8'), /stopping/);
    });

    await suite.test('saves node settings with mode 0600, and removes them on `down`', async () => {
      const stateFiles = () => fs.readdirSync(state).filter((name) => name.endsWith('.json'));
      assert.deepEqual(stateFiles().sort(), ['master.json', 's1.json', 's2.json']);
      for (const name of stateFiles())
        assert.equal(fs.statSync(join(state, name)).mode & 0o777, 0o600);
      // `up` starts the stopped node with its saved configuration, and leaves the others running.
      await cluster.up({ API_TOKEN: '' });
      assert.equal((await cluster.request('s1', '/messages', null)).status, 401);

      await cluster.cluster(['down']);
      assert.deepEqual(stateFiles(), []);
      await cluster.up({ API_TOKEN: '' });
      for (const node of NODES) {
        const read = await cluster.request(node, '/messages', null);
        assert.deepEqual([read.status, read.body], [200, ['Hello', 'b']], 'the environment wins');
      }
    });
  });

  it('leaves no node running if one cannot start, and prints the cause', async (t) => {
    const cluster = await checkout(t);
    const otherServer = createServer((_, res) => res.end('a stranger'));
    otherServer.listen(Number(cluster.portOf('s1')), '127.0.0.1');
    t.after(() => otherServer.close());
    const noneRunning = NODES.map((node) => `${node}  not running\n`).join('');
    const taken = await failureOf(cluster.up({}));
    const holder = process.platform === 'linux' ? `process ${process.pid} \\(` : 'another process';
    assert.match(taken.stderr, new RegExp(`^port ${cluster.portOf('s1')} is in use by ${holder}`));
    assert.match(taken.stderr, /^Choose other ports: make up PORT_BASE=9080$/m);
    assert.equal(taken.stderr.match(/is in use/g)?.length, 1);
    assert.equal(await cluster.cluster(['ps']), noneRunning);

    otherServer.close();
    const { stderr } = await failureOf(cluster.up({ DEFAULT_W: '4' }));
    assert.match(stderr, /^master exited with 78\. Its log:\nconfiguration: DEFAULT_W must be /);
    assert.equal(await cluster.cluster(['ps']), noneRunning);
  });

  it('starts extra secondaries and read replicas, isolated from other checkouts', async (t) => {
    const cluster = await checkout(t, [...NODES, 's3', 'reader1', 'reader2']);
    const other = new Checkout();
    t.after(() => other.remove());
    const PORT_BASE = `${cluster.portOf('master')}`;
    const printed = await cluster.cluster(['up'], {
      PORT_BASE,
      MORE_SECONDARIES: '1',
      READERS: '2',
    });
    const others = ['s1', 's2', 's3', 'reader1', 'reader2'];
    const ports = others.map((id) => `${id} at :${cluster.portOf(id)}`);
    assert(printed.includes(`127.0.0.1:${PORT_BASE}, ${ports.join(', ')}. Append a message:\n`));
    const { stderr } = await failureOf(other.cluster(['up'], { PORT_BASE }));
    assert.match(stderr, /^port \d+ is in use by node 'master' of another cluster/);
    await other.cluster(['down']);
    assert.match(await cluster.cluster(['start', 's1']), /^s1 is already running: /);

    const message = { message: 'a', w: 'all' };
    const { body } = await cluster.request('master', '/messages', null, message);
    assert.deepEqual(
      [body.w, body.acked.toSorted()],
      [4, [...NODES, 's3']],
      'w=all excludes read replicas',
    );
    await cluster.restart('s3');
    await cluster.restart('reader2');
    const read = await waitFor('reader2 to catch up', async () => {
      const { body } = await cluster.request('reader2', '/messages', null);
      return body.length > 0 && body;
    });
    assert.deepEqual(read, ['a']);
    const unknown = await failureOf(cluster.cluster(['stop', 'reader3']));
    assert.match(
      unknown.stderr,
      /^unknown node 'reader3'; the nodes are: master s1 s2 s3 reader1 reader2$/m,
    );
    const fewer = await failureOf(cluster.cluster(['up'], { MORE_SECONDARIES: '0' }));
    assert.match(
      fewer.stderr,
      /^3 secondaries are running; .*: make down && make up MORE_SECONDARIES=0$/m,
    );
    assert.match(
      await cluster.cluster(['up']),
      /^Ready: .* s3 at :/m,
      'the running cluster is unchanged',
    );
    await cluster.cluster(['down']);
    assert.equal((await cluster.cluster(['ps'])).split('\n').length, NODES.length + 1);
  });

  it('with WITHOUT=s2 never runs s2 until `start`, which uses the settings of `up`', async (t) => {
    const cluster = await checkout(t);
    const printed = await cluster.up({ WITHOUT: 's2', API_TOKEN: TOKEN });
    assert.match(printed, /^Ready: .*, s1 at :\d+\. Append/m);
    assert.match(printed, /^s2 is not running\. To start it: make start NODE=s2$/m);
    assert.match(
      await cluster.cluster(['ps']),
      /^master {2}pid .*\ns1 {2}pid .*\ns2 {2}not running/,
    );
    assert.equal(fs.readFileSync(join(cluster.path, '.cluster/s2.log'), 'utf8'), '');
    const { body } = await cluster.request('master', '/messages', TOKEN, { message: 'a', w: 2 });
    assert.deepEqual([body.acked, body.pending], [['master', 's1'], ['s2']]);
    const again = await failureOf(cluster.up({ WITHOUT: 's1' }));
    assert.match(again.stderr, /^WITHOUT applies only to a new cluster/);

    await cluster.cluster(['start', 's2']);
    assert.equal((await cluster.request('s2', '/messages', null)).status, 401);
    assert.deepEqual((await cluster.request('s2', '/messages?minSeq=1')).body, ['a']);
  });

  it('falls back to local processes if the image build fails, unless WHERE=docker', async (t) => {
    const cluster = await checkout(t);
    // A fake Docker engine that is up, has no containers, and cannot reach a registry.
    const docker = `case "$*" in *' build') echo 'no such host' >&2; exit 1; esac`;
    fs.writeFileSync(join(cluster.path, 'bin/docker'), `#!/bin/sh\n${docker}\n`);
    const rejected = await failureOf(cluster.up({ WHERE: 'docker' }));
    assert.equal(rejected.stderr, 'no such host\n');
    assert.match(await cluster.up({}), /^Docker cannot build the image; .*WHERE=docker$/m);
    // The cluster stays local even when all of its nodes are stopped.
    for (const node of NODES) await cluster.cluster(['stop', node]);
    assert.match(await cluster.cluster(['start', 's2']), /^started s2$/m);
    await cluster.cluster(['down']);
    assert.doesNotMatch(await cluster.up({ WHERE: 'local' }), /Docker/);
  });

  it('accepts FAILOVER=Yes, and rejects invalid values', async (t) => {
    const cluster = await checkout(t, MEMBERS);
    const rejected = [
      [{ FAILOVER: 'maybe' }, /^FAILOVER must be 1 \(or yes, true, on\) or 0 .*; got 'maybe'$/m],
      [{ FAILOVER: '1', MORE_SECONDARIES: '2' }, /omit MORE_SECONDARIES/],
      [{ MORE_SECONDARIES: 'two' }, /^MORE_SECONDARIES must be a number; got 'two'$/m],
      [{ WHERE: 'here' }, /^WHERE must be docker or local; got 'here'$/m],
      [{ WITHOUT: 'master' }, /^WITHOUT must name secondaries from s1 to s2; got 'master'$/m],
      [{ WITHOUT: 's3' }, /^WITHOUT must name secondaries from s1 to s2; got 's3'$/m],
      [{ WITHOUT: 's1,s2' }, /^WITHOUT leaves no quorum: omit at most 1 of the 2 secondaries$/m],
      [{ WITHOUT: 'c', FAILOVER: '1' }, /^a new failover cluster needs all its members/],
    ] as const;
    for (const [settings, message] of rejected) {
      assert.match((await failureOf(cluster.up(settings))).stderr, message);
    }
    assert.match(await cluster.up({ FAILOVER: 'Yes', MORE_SECONDARIES: '0' }), /The master is a,/);
  });

  it('ignores unrelated variables that it inherits from a parent make', async (t) => {
    const cluster = await checkout(t);
    fs.writeFileSync(join(cluster.path, 'parent.mk'), 'integration:\n\t@$(MAKE) up\n');
    const ports = NODES.map((node) => `${node.toUpperCase()}_PORT=${cluster.portOf(node)}`);
    const make = ['-f', 'parent.mk', 'integration', 'PORT=3000', 'NODES=2', 'READER=x', ...ports];
    const options = { cwd: cluster.path, env: cluster.env };
    const { stdout } = await promisify(execFile)('make', make, options);
    assert.match(stdout, /^Ready: /m);
    assert.equal((await cluster.request('master', '/health')).body.secondaries.length, 2);
  });

  it('with FAILOVER=1 starts three members that fail over when the master stops', async (t) => {
    const cluster = await checkout(t, MEMBERS);
    const DATA_DIR = '.cluster/data';
    await cluster.up({ FAILOVER: '1', API_TOKEN: TOKEN, DATA_DIR });
    const masterAt = async (node: string): Promise<string | undefined> =>
      (await cluster.request(node, '/health')).body.master?.id;
    // The first member becomes the master of a new cluster, so the docs can rely on its port.
    assert.equal(await masterAt('c'), 'a');
    const first = await cluster.request('a', '/messages', TOKEN, { message: 'one' });
    assert.deepEqual([first.status, first.body.w], [201, 2]);

    await cluster.cluster(['stop', 'a']);
    const next = await waitFor('another master', async () => {
      const id = await masterAt('b');
      return id === 'a' ? undefined : id;
    });
    const second = await cluster.request(next, '/messages', TOKEN, { message: 'two' });
    assert.deepEqual([second.status, second.body.seq], [201, 2]);
    await cluster.cluster(['start', 'a']);
    const known = await waitFor('a to have caught up', async () => {
      const { length, master } = (await cluster.request('a', '/health')).body;
      return length === 2 ? master?.id : undefined;
    });
    assert.equal(known, next, 'a returning node does not trigger an election');

    const other = cluster.cluster(['up']);
    await assert.rejects(other, /a failover cluster is already running; stop it first/);
    assert.match(await cluster.cluster(['ps']), /^a {2}pid .*\nb {2}pid .*\nc {2}pid /);
    await cluster.cluster(['down']);
    // Earlier versions stored the logs in this directory by default.
    await cluster.up({ FAILOVER: '1' });
    assert.deepEqual(fs.readdirSync(join(cluster.path, DATA_DIR)).sort(), [...MEMBERS]);
    for (const node of MEMBERS) {
      assert.deepEqual((await cluster.request(node, '/messages', null)).body, ['one', 'two'], node);
    }
  });
});
