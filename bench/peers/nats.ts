/**
 * NATS JetStream: three servers and a stream with three replicas. The load goes to the
 * stream leader.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../harness/support/nodes/port.ts';
import { NatsProtocol } from '../load/nats.ts';
import { sendOnce } from '../load/send-once.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import type { Target } from '../measure/targets.ts';
import { createPeerDirectory, type PeerStorage } from './peers.ts';

const STREAM = 'log';
/** A new cluster usually has its stream after 3 s, but rarely never gets it. It is then replaced. */
const START = { deadlineMs: 12_000, attempts: 3 };

/** Publishes of 100 bytes, each acknowledged by the stream. Storage on disk needs NATS 2.10. */
export async function startNats(storage: PeerStorage = 'memory'): Promise<Target> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await startServers(storage);
    } catch (error) {
      if (attempt === START.attempts) throw error;
    }
  }
}

async function startServers(storage: PeerStorage): Promise<Target> {
  const names = ['n1', 'n2', 'n3'];
  const ports = await Promise.all(names.map(freePort));
  const routePorts = await Promise.all(names.map(freePort));
  const routes = routePorts.map((port) => `nats://127.0.0.1:${port}`).join(',');
  const started = names.map((name, i) => {
    const server = ['-n', name, '-a', '127.0.0.1', '-p', `${ports[i]}`];
    const cluster = ['--cluster_name', 'bench', '--cluster', `nats://127.0.0.1:${routePorts[i]}`];
    const directory = createPeerDirectory(storage);
    const config = join(directory, 'nats.conf');
    const sync = storage === 'disk' ? 'sync_interval: always' : '';
    writeFileSync(config, `jetstream {\nstore_dir: ${JSON.stringify(directory)}\n${sync}\n}\n`);
    const store = ['-c', config];
    return new MeasuredProcess('nats-server', [
      ...server,
      ...cluster,
      '--routes',
      routes,
      ...store,
    ]);
  });
  const create = () => createStream(ports[0] as number, storage);
  const leader = await until('a NATS stream', create, START).catch(async (error) => {
    await Promise.all(started.map((server) => server.kill()));
    throw error;
  });
  return {
    kind: 'nats',
    variant: '',
    port: ports[names.indexOf(leader)] as number,
    request: { protocol: 'nats', subject: STREAM, text: 'x'.repeat(100) },
    connections: 64,
    messages: 1,
    pids: Object.fromEntries(started.map(({ pid }, i) => [names[i] as string, pid])),
  };
}

/** Creates the stream if it does not exist, and returns its leader. */
async function createStream(port: number, storage: PeerStorage): Promise<string | null> {
  const type = storage === 'disk' ? 'file' : 'memory';
  const stream = { name: STREAM, subjects: [STREAM], num_replicas: 3, storage: type };
  const bounded = { ...stream, max_bytes: 2 ** 30, discard: 'old' };
  const subject = `$JS.API.STREAM.CREATE.${STREAM}`;
  const protocol = new NatsProtocol(subject, JSON.stringify(bounded), '"leader"');
  const response = (await sendOnce(port, protocol, 2000)).toString();
  return /"leader":\s*"(n\d)"/.exec(response)?.[1] ?? null;
}
