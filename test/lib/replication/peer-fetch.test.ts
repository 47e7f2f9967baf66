import assert from 'node:assert/strict';
import dns from 'node:dns';
import http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { StreamFailure } from '../../../src/lib/core/replication/cluster.ts';
import { LOOKUP_PAUSE_MS } from '../../../src/lib/http/limits.ts';
import { fetchLog } from '../../../src/lib/replication/fetch-client.ts';
import { askHeartbeat } from '../../../src/lib/replication/heartbeat-client.ts';
import {
  fetchPeer,
  leaveConnection,
  PEER_NAMES,
  unresolved,
} from '../../../src/lib/replication/peer-fetch.ts';
import { ReplicationStream } from '../../../src/lib/replication/stream-client.ts';
import { DEADLINE_MS } from '../../support/wait.ts';
import { listen } from '../http/listen.ts';

const HEARTBEAT = { nodeId: 'n', bootId: 'b', logId: null, epoch: 0, length: 0 };

/** Mocks the OS lookup with addresses by name. A name that is not listed never resolves. */
function mockNames(t: TestContext, names: Record<string, readonly string[] | undefined>) {
  const asked: string[] = [];
  t.mock.method(dns.promises, 'lookup', (name: string) => {
    asked.push(name);
    const addresses = names[name];
    if (addresses === undefined) return new Promise(() => {});
    const family = (address: string) => (address.includes(':') ? 6 : 4);
    return Promise.resolve(addresses.map((address) => ({ address, family: family(address) })));
  });
  return asked;
}

/** Starts a server, and returns its port. */
const serve = (t: TestContext, onCall: http.RequestListener) =>
  listen(t, http.createServer(onCall));

function answerHeartbeat(nodeId: string): http.RequestListener {
  return (_, res) => {
    res.end(JSON.stringify({ ...HEARTBEAT, nodeId }));
  };
}

const POLL = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
const ask = (url: string, timeoutMs = DEADLINE_MS) => askHeartbeat(url, null, POLL, timeoutMs);
const nodeIdOf = (answer: object | string) => (answer as { nodeId?: string }).nodeId;

describe('a request to a peer by name', () => {
  it('goes to the cached address with the name in Host, after a single lookup', async (t) => {
    const asked = mockNames(t, { 'one.test': ['127.0.0.1'] });
    const hosts: (string | undefined)[] = [];
    const port = await serve(t, ({ headers }, res) => {
      hosts.push(headers.host);
      res.end('{}');
    });
    for (const _ of 'abc') {
      const signal = AbortSignal.timeout(DEADLINE_MS);
      await (await fetchPeer(`http://one.test:${port}/x`, { signal })).text();
    }
    assert.deepEqual(hosts, Array(3).fill(`one.test:${port}`));
    assert.deepEqual(asked, ['one.test']);
    await (await fetchPeer(`http://127.0.0.1:${port}/x`, {})).text();
    assert.equal(hosts[3], `127.0.0.1:${port}`);
    assert.equal(asked.length, 1, 'an IP address needs no lookup');
  });

  it('fails quickly if the name never resolves, without blocking other names', async (t) => {
    mockNames(t, { 'well.test': ['127.0.0.1'] });
    const port = await serve(t, answerHeartbeat('well'));
    const hanging = Array.from({ length: 20 }, (_, i) => `http://hangs-${i}.test:${port}`);
    const lost = Promise.all(hanging.map((url) => ask(url, 200)));
    assert.equal(nodeIdOf(await ask(`http://well.test:${port}`)), 'well');
    for (const [i, answer] of (await lost).entries()) {
      const reason = `the name hangs-${i}.test did not resolve in time`;
      assert.deepEqual(answer, { reason, isDown: false }, 'the peer may be running');
    }
    const url = hanging[0] as string;
    assert.equal(unresolved(url)?.code, 'EAI_AGAIN');
    assert.equal(unresolved(`http://well.test:${port}`), null);
    assert.equal(unresolved(`http://127.0.0.1:${port}`), null);
    const failure = await new Promise<StreamFailure>((resolve) => {
      new ReplicationStream(url, null, { onAck: () => {}, onTaken: () => {}, onFailed: resolve });
    });
    assert.equal(failure.reason, 'the name hangs-0.test did not resolve in time');
    const fetched = await fetchLog(url, null, 1, DEADLINE_MS, () => true);
    assert.equal(fetched, 'the name hangs-0.test did not resolve in time');
  });

  it('falls back to the next address when the first refuses the connection', async (t) => {
    mockNames(t, { 'two.test': ['::1', '127.0.0.1'] });
    const port = await serve(t, answerHeartbeat('two'));
    assert.equal(nodeIdOf(await ask(`http://two.test:${port}`)), 'two');
  });

  it('follows an address change, even if the old address is unresponsive', {
    skip: process.platform !== 'linux',
  }, async (t) => {
    const names: Record<string, string[]> = { 'moves.test': ['127.0.0.1'] };
    mockNames(t, names);
    let isSilent = false;
    const port = await serve(t, (req, res) => {
      if (!isSilent) answerHeartbeat('old')(req, res);
    });
    const url = `http://moves.test:${port}`;
    assert.equal(nodeIdOf(await ask(url)), 'old');
    isSilent = true;
    await listen(t, http.createServer(answerHeartbeat('new')), port, '127.0.0.2');
    names['moves.test'] = ['127.0.0.2'];
    // The first failure may come too soon after the last lookup to trigger another.
    const end = performance.now() + DEADLINE_MS;
    let answer = await ask(url, 300);
    while ('reason' in answer && performance.now() < end) {
      assert.equal(answer.isDown, false, 'the old address accepts requests and never responds');
      answer = await ask(url, 300);
    }
    assert.equal(nodeIdOf(answer), 'new');
  });

  it('discards the connection and resolves the name again after a response from another server', async (t) => {
    const asked = mockNames(t, { 'passed.test': ['127.0.0.1'] });
    const url = 'http://passed.test:';
    const connections = new Set<unknown>();
    const port = await serve(t, ({ socket }, res) => {
      connections.add(socket);
      res.writeHead(connections.size === 1 ? 404 : 200).end(JSON.stringify(HEARTBEAT));
    });
    const answers = [];
    for (let i = 0; i < 10; i += 1) answers.push(nodeIdOf(await ask(url + port)));
    assert(connections.size > 1, `${answers}`);
    assert.equal(answers.at(-1), 'n');
    const before = asked.length;
    await sleep(LOOKUP_PAUSE_MS + 1);
    leaveConnection(url + port);
    assert.equal(asked.length, before + 1);
  });

  it('leaves lookups of other names and address families to the OS', async (t) => {
    mockNames(t, { 'six.test': ['127.0.0.1', '::1'] });
    await PEER_NAMES.find('six.test');
    await fetchPeer('http://six.test:9999/', { signal: AbortSignal.abort() }).catch(() => {});
    const lookup = promisify(
      (name: string, options: dns.LookupOptions, done: (...all: never[]) => void) =>
        (dns.lookup as (...args: unknown[]) => void)(name, options, done),
    );
    assert.equal(await lookup('six.test', {}), PEER_NAMES.known('six.test')[0]?.address);
    assert.equal(await lookup('six.test', { family: 6 }), '::1');
    assert.deepEqual(await lookup('six.test', { all: true, family: 4 }), [
      { address: '127.0.0.1', family: 4 },
    ]);
    assert.equal(await lookup('127.0.0.9', {}), '127.0.0.9');
    const [address] = await new Promise<unknown[]>((resolve, reject) => {
      dns.lookup('127.0.0.9', (error, ...found) => (error ? reject(error) : resolve(found)));
    });
    assert.equal(address, '127.0.0.9');
  });
});
