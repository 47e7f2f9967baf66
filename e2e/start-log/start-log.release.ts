/** `startLog` from the sources. e2e/start-log/runners.release.ts tests it in the users' runners. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type StartLogOptions, startLog } from '../../src/testing.ts';

const STOPPED = { name: 'AbortError', message: 'the test server was stopped' };

async function start(t: TestContext, options?: StartLogOptions) {
  const server = await startLog(options);
  t.after(server.stop);
  return server;
}

/** Sets variables of this process until the test ends. */
function setVariables(t: TestContext, variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) {
    const before = process.env[name];
    process.env[name] = value;
    t.after(() => {
      if (before === undefined) delete process.env[name];
      else process.env[name] = before;
    });
  }
}

/** Returns a function that lists the nodes and the temporary disks of the servers that start from now on. */
function watchLeftovers(t: TestContext): () => string[] {
  const TMPDIR = newDirectory(t);
  setVariables(t, { TMPDIR });
  return () => {
    const children = execFileSync('ps', ['-ww', '-o', 'args=', '--ppid', `${process.pid}`]);
    const nodes = `${children}`.split('\n').filter((line) => line.includes('node-main'));
    return [...nodes, ...fs.readdirSync(TMPDIR)];
  };
}

/** Makes the clock of `startLog` advance by 31 s whenever it is read. */
function speedUpClock(t: TestContext): void {
  let seconds = 0;
  t.mock.method(process, 'uptime', () => {
    seconds += 31;
    return seconds;
  });
}

describe('a test server with one node', () => {
  it('inherits no setting and no Node option, and passes env', async (t) => {
    const DATA_DIR = newDirectory(t);
    const inherited = { PORT: '1', MEMBERS: 'x', API_TOKEN: 'x', NODE_OPTIONS: '--no-such-option' };
    setVariables(t, { ...inherited, DATA_DIR });
    process.execArgv.push('--no-such-option');
    t.after(() => process.execArgv.pop());
    const server = await start(t, {
      env: { RETAIN_MESSAGES: 7, RETAIN_MS: 0, LOG_LEVEL: 'error', LOG_FORMAT: 'pretty' },
    });
    assert.equal((await fetch(`${server.url}/messages`)).status, 200);
    const health = await server.client.health();
    assert.equal(health.role === 'master' && health.limits?.retainMessages, 7);
    assert.deepEqual([server.urls, fs.readdirSync(DATA_DIR)], [[server.url], []]);
    assert.equal(await server.master(), server.nodes[0]);
  });

  it('keeps DATA_DIR, and rejects a second server on it', async (t) => {
    const env = { DATA_DIR: newDirectory(t), PORT: 0 };
    const first = await start(t, { env });
    await first.client.append('kept');
    await assert.rejects(startLog({ env }), /node master did not start: .*in use/s);
    const node = await first.master();
    await node.kill();
    await node.start();
    assert.equal((await first.client.get(1)).message, 'kept', 'the restart keeps the port');
    await first.stop();
    const second = await start(t, { env });
    assert.equal((await second.client.get(1)).message, 'kept');
    await second.stop();
  });

  it('rejects the running and the later calls of its client when it stops', async (t) => {
    const server = await start(t);
    const { client } = server;
    const [node = assert.fail()] = server.nodes;
    await node.kill();
    const calls = [client.tail().next(), client.append('x'), client.consume('a', {}, () => {})];
    const rejections = [...calls, server.master()].map((call) => assert.rejects(call, STOPPED));
    // These two must not become unhandled rejections.
    client.append('y');
    client.consume('b', {}, () => {});
    await Promise.all([server.stop(), server.stop(), ...rejections]);
    await assert.rejects(client.read(), STOPPED);
    await assert.rejects(node.start(), STOPPED);
    await node.kill();
  });

  it('returns the log of a node, also after it has stopped', async (t) => {
    const server = await start(t);
    await server.stop();
    const lines = server.nodes[0]?.logs().trimEnd().split('\n') ?? [];
    const listening = lines.find((line) => line.includes('"listening"')) ?? assert.fail();
    assert.equal(JSON.parse(listening).url, server.url);
  });

  it('names the nodes that are down when master() times out', async (t) => {
    const server = await start(t);
    await server.nodes[0]?.kill();
    speedUpClock(t);
    await assert.rejects(server.master(), /waited 60000 ms for a master .*; master is down$/);
  });

  it('rejects with the last failure if its health requests are blocked', async (t) => {
    const get = t.mock.method(http, 'get', () => assert.fail('blocked by a mock'));
    syncBuiltinESMExports();
    t.after(() => {
      get.mock.restore();
      syncBuiltinESMExports();
    });
    speedUpClock(t);
    await assert.rejects(startLog(), /; the health request to master failed: blocked by a mock$/);
  });

  it('warns once if its client keeps failing, but not while a node is down', async (t) => {
    const { client, nodes } = await start(t);
    const [node = assert.fail()] = nodes;
    await node.kill();
    const warn = t.mock.method(process, 'emitWarning', () => {}).mock;
    const fetches = t.mock.method(globalThis, 'fetch', async () => assert.fail('stubbed')).mock;
    const waitForRetries = (count: number) => {
      const target = fetches.callCount() + count;
      return waitFor('retries', () => fetches.callCount() >= target);
    };
    const clock = process.uptime;
    t.mock.method(process, 'uptime', () => clock() + fetches.callCount() * 4);
    client.append('x');
    await waitForRetries(3);
    assert.equal(warn.callCount(), 0);
    await node.start();
    await waitFor('the warning', () => warn.callCount() > 0);
    await waitForRetries(2);
    assert.equal(warn.callCount(), 1);
    assert.match(`${warn.calls[0]?.arguments[0]}`, /although all nodes are running.*stubbed/);
  });

  it('rejects with the logged reason if its PORT is in use', async (t) => {
    const { port } = new URL((await start(t)).url);
    await assert.rejects(startLog({ env: { PORT: port } }), /exited with 1: .*EADDRINUSE/);
  });

  it('rejects a HOST at which its URL would not reach the node', async (t) => {
    const listLeftovers = watchLeftovers(t);
    await assert.rejects(startLog({ env: { HOST: '127.0.0.2' } }), /remove HOST/);
    assert.deepEqual(listLeftovers(), []);
  });
});

describe('a test cluster', () => {
  it('survives the kill of two masters in turn, with tokens, and cleans up', async (t) => {
    const listLeftovers = watchLeftovers(t);
    const env = { API_TOKEN: 'secret', CLUSTER_TOKEN: 'a-secret-of-the-nodes' };
    const cluster = await start(t, { nodes: 3, env });
    assert.equal((await fetch(`${cluster.url}/messages`)).status, 401);
    assert.equal(listLeftovers().length, 4);
    for (const seq of [1, 2]) {
      const master = await cluster.master();
      assert.equal((await cluster.client.health(master.url)).role, 'master');
      // The calls take effect in order, although they are not awaited.
      master.kill();
      master.kill();
      assert.notEqual(await cluster.master(), master);
      assert.equal((await cluster.client.append('x')).seq, seq);
      await Promise.all([master.start(), master.start()]);
      assert.equal(listLeftovers().length, 4);
    }
    const [node = assert.fail()] = cluster.nodes;
    await node.kill();
    const restart = assert.rejects(node.start(), STOPPED);
    await new Promise(setImmediate);
    await cluster.stop();
    await restart;
    assert.deepEqual(listLeftovers(), []);
  });

  it('keeps a directory per node in DATA_DIR', async (t) => {
    const env = { DATA_DIR: join(newDirectory(t), 'data') };
    const first = await start(t, { nodes: 3, env });
    await first.client.append('kept');
    await first.stop();
    assert.deepEqual(fs.readdirSync(env.DATA_DIR), ['a', 'b', 'c']);
    const second = await start(t, { nodes: 3, env });
    assert.equal((await second.client.get(1)).message, 'kept');
    await second.stop();
  });

  it('leaves nothing behind if its nodes cannot start', async (t) => {
    const listLeftovers = watchLeftovers(t);
    const reason = /node [abc] did not start: it exited with 78: .*RETAIN_MS must be/;
    await assert.rejects(startLog({ nodes: 3, env: { RETAIN_MS: 'soon' } }), reason);
    assert.deepEqual(listLeftovers(), []);
  });
});
