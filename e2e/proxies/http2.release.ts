/** The client behind real TLS proxies that offer HTTP/2. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { openNode, PINNED_NODE } from '../../harness/platforms/platforms.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import {
  DEFAULT_HAPROXY,
  DEFAULT_NGINX,
  type ProxySetup,
  skip,
  startRealProxy,
} from './proxies.ts';

const CLIENT = new URL('../../src/client.ts', import.meta.url);
/** Over HTTP/2, the `fetch` of 26.4 does not send a request body while a tail is open. */
const VERSIONS = ['26.0.0', '26.4.0', PINNED_NODE];

/** Starts a master, and the proxy with TLS. nginx renews each connection after five requests. */
async function start(t: TestContext, setup: ProxySetup) {
  const authority = new Authority(t);
  const { certFile, keyFile } = authority.issue();
  writeFileSync(`${certFile}.key`, readFileSync(keyFile)); // Where HAProxy looks for the key.
  const tls =
    setup.program === 'nginx'
      ? `ssl http2; ssl_certificate ${certFile}; ssl_certificate_key ${keyFile}; keepalive_requests 5`
      : `ssl crt ${certFile} alpn h2,http/1.1`;
  const config = setup.config.replace(':8000', `:8000 ${tls}`);
  const master = await processes.startRecovered(t, []);
  const proxy = await startRealProxy(t, { ...setup, config }, [master]);

  /** Runs a program that has a client `log` of this port. */
  const run = async (version: string, port: number, program: string) => {
    const [node = ''] = (await openNode(version)).command;
    const source = `import { ReplicatedLogClient } from '${CLIENT}';
const url = 'https://127.0.0.1:${port}';
const log = new ReplicatedLogClient({ nodes: [url], onRetry: ({ error }) => console.error(error.message) });
${program}`;
    const line = [node, '--input-type=module', '--eval', source];
    return new CommandRun(t, line, { NODE_EXTRA_CA_CERTS: authority.file });
  };
  return { master, port: Number(new URL(proxy.url).port), run };
}

/** A TCP relay. After `forget`, its open connections drop all data without a reset, as at a NAT. */
async function startRelay(t: TestContext, target: number) {
  const sockets: Socket[] = [];
  const server = createServer((client) => {
    const upstream = connect(target, '127.0.0.1');
    sockets.push(
      client.on('error', () => {}),
      upstream.on('error', () => {}),
    );
    client.pipe(upstream).pipe(client);
  });
  const port = await freePort();
  server.listen(port, '127.0.0.1');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const forget = () => {
    for (const socket of sockets) socket.unpipe().resume();
  };
  return { port, forget };
}

for (const setup of [DEFAULT_NGINX, DEFAULT_HAPROXY]) {
  describe(`${setup.program} with HTTP/2`, { skip, concurrency: true }, () => {
    for (const version of VERSIONS) {
      it(`needs no retry for appends beside a tail, on Node ${version}`, async (t) => {
        const { port, run } = await start(t, setup);
        const program = `import { connect } from 'node:tls';
const probe = connect({ host: '127.0.0.1', port: ${port}, ALPNProtocols: ['h2', 'http/1.1'] });
await new Promise((resolve) => probe.on('secureConnect', resolve));
await log.append('first');
await log.tail().next();
for (let round = 0; round < 10; round++) await Promise.all([log.append('a'), log.read(), log.health()]);
console.log(probe.alpnProtocol, (await log.health()).length);
process.exit();`;
        const { output, errors } = await (await run(version, port, program)).ended;
        assert.deepEqual([output, errors], ['h2 11\n', '']);
      });
    }

    it('a worker replaces connections that die without a reset', async (t) => {
      const { master, port, run } = await start(t, setup);
      const relay = await startRelay(t, port);
      const program = `await log.consume('jobs', { ackTimeoutMs: 1000 }, ({ message }) => console.log(message));`;
      const worker = await run(PINNED_NODE, relay.port, program);
      await clientOf([master]).append('first');
      await waitFor('the first job', () => worker.output.includes('first'));
      relay.forget();
      await clientOf([master]).append('second');
      await waitFor('the second job', () => worker.output.includes('second'));
    });
  });
}
