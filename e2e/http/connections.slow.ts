import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { health } from '../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../harness/support/http/raw.ts';
import { startDegraded, startMaster } from '../../harness/support/nodes/local.ts';
import { isBun } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { TCP_KEEP_ALIVE_MS } from '../../src/lib/server/http/limits.ts';

/** A connection's TCP timer from /proc/net/tcp: its kind (2: keep-alive) and the remaining ms. */
function timerOf(localPort: number, remotePort: number): { kind: number; leftMs: number } | null {
  const port = (address = '') => Number.parseInt(address.slice(-4), 16);
  for (const line of readFileSync('/proc/net/tcp', 'utf8').split('\n').slice(1)) {
    const [, local, remote, , , timer = ''] = line.trim().split(/\s+/);
    if (port(local) !== localPort || port(remote) !== remotePort) continue;
    const [kind = '', ticks = ''] = timer.split(':');
    return { kind: Number.parseInt(kind, 16), leftMs: Number.parseInt(ticks, 16) * 10 };
  }
  return null;
}

describe('an idle connection', () => {
  it('advertises KEEP_ALIVE_TIMEOUT_MS, for load balancers that reuse connections', async (t) => {
    const node = await startMaster(t, [], { KEEP_ALIVE_TIMEOUT_MS: 600_000 });
    const { headers } = await fetch(`${node.url}/livez`);
    assert.equal(headers.get('keep-alive'), 'timeout=600');
  });
});

describe('misbehaving connections', () => {
  it('get an HTTP response for any malformed request', async (t) => {
    const { master } = await startDegraded(t);
    const cases: [string, RegExp][] = [
      ['garbage\r\n\r\n', /^HTTP\/1.1 400 .*application\/problem\+json/s],
      ['GET /livez HTTP/1.1\r\n\r\n', /^HTTP\/1.1 400 .*Host header/s],
      ['GET http://x/livez HTTP/1.1\r\nHost: x\r\n\r\n', /^HTTP\/1.1 200 /],
      ['GET /livez HTTP/1.1\r\nHost: x\r\nExpect: more\r\n\r\n', /^HTTP\/1.1 417 /],
      ['CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n', /^HTTP\/1.1 405 .*Allow/s],
      ['GET /livez HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n', /^HTTP\/1.1 400 .*given twice/s],
      ['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', /^HTTP\/1.1 400 /],
      ['\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03', /^HTTP\/1.1 400 /],
      ['GET /livez HTTP/1.1\r\nHost: x\r\n folded: y\r\n\r\n', /^HTTP\/1.1 (200|400) /],
      ['GET /liv\0ez HTTP/1.1\r\nHost: x\r\n\r\n', /^HTTP\/1.1 400 /],
      ['GET /livez HTTP/1.1\r\nHost: x\r\nX: a\0b\r\n\r\n', /^HTTP\/1.1 400 /],
    ];
    for (const [bytes, expected] of cases) {
      assert.match(await openRaw(t, master).send(bytes).until('\r\n\r\n{'), expected, bytes);
    }
  });

  it('are probed with TCP keep-alive while they wait', {
    skip: isBun || process.platform !== 'linux',
  }, async (t) => {
    const { master } = await startDegraded(t);
    const connection = openRaw(t, master).send(rawAppend({ message: 'a', w: 3 }));
    await waitFor('the append to wait', async () => (await health(master)).waiting === 1);
    const timer = await waitFor('TCP to acknowledge all sent data', () => {
      const current = timerOf(master.port, connection.localPort);
      return current?.kind === 1 ? null : current;
    });
    assert.equal(timer.kind, 2, 'the keep-alive timer is running');
    // Ten probes, one second apart.
    assert(timer.leftMs <= TCP_KEEP_ALIVE_MS && TCP_KEEP_ALIVE_MS + 10_000 < 180_000);
  });

  it('release each of their waiters exactly once on close, including pipelined requests', async (t) => {
    const { master } = await startDegraded(t);
    const connection = openRaw(t, master).send(rawAppend({ message: 'a', w: 1 }));
    await connection.until('"pending"');
    for (const message of ['b', 'c']) connection.send(rawAppend({ message, w: 3 }));
    const other = openRaw(t, master).send(rawAppend({ message: 'd', w: 3 }));
    await waitFor('three appends to wait', async () => (await health(master)).waiting === 3);
    connection.destroy();
    await waitFor('two waiters to be released', async () => (await health(master)).waiting < 2);
    assert.equal((await health(master)).waiting, 1, 'the other connection still waits');
    other.destroy();
    await waitFor('all waiters to be released', async () => (await health(master)).waiting === 0);
    assert.equal((await health(master)).length, 4, 'their messages stay in the log');
  });
});
