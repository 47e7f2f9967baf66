/** Redis: a primary and its replicas, a stream, and an append as `XADD` with `WAIT`. */
import { freePort } from '../../harness/support/nodes/port.ts';
import { RedisProtocol, redisCommand } from '../load/redis.ts';
import { sendOnce } from '../load/send-once.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import type { Target } from '../measure/targets.ts';
import { createPeerDirectory, type PeerStorage } from './peers.ts';

const STREAM = 'log';

export interface Redis {
  readonly primary: MeasuredProcess;
  readonly port: number;
  readonly pids: Readonly<Record<string, number>>;
}

/** Starts an empty server. */
export async function startRedisServer(storage: PeerStorage = 'memory'): Promise<MeasuredProcess> {
  const port = await freePort();
  const options = ['--port', `${port}`, '--bind', '127.0.0.1', '--daemonize', 'no'];
  const noSnapshots = ['--save', '', '--repl-diskless-sync-delay', '0'];
  const aof = ['--appendonly', storage === 'disk' ? 'yes' : 'no', '--appendfsync', 'always'];
  // A replica always writes its first synchronisation to a file.
  const files = [...noSnapshots, ...aof, '--dir', createPeerDirectory(storage)];
  const started = new MeasuredProcess('redis-server', [...options, ...files]);
  started.port = port;
  await until('redis', () => redis(port, 'PING'));
  return started;
}

export async function startRedis(
  replicaCount: number,
  storage: PeerStorage = 'memory',
): Promise<Redis> {
  const start = () => startRedisServer(storage);
  const primary = await start();
  const replicas = await Promise.all(Array.from({ length: replicaCount }, start));
  for (const replica of replicas) await follow(replica, primary.port);
  const names = replicas.map(({ pid }, i) => [`replica ${i + 1}`, pid]);
  const pids = { primary: primary.pid, ...Object.fromEntries(names) };
  return { primary, port: primary.port, pids };
}

/** Makes an empty server a replica and waits until it is in sync. */
export async function follow(replica: MeasuredProcess, primaryPort: number): Promise<void> {
  await redis(replica.port, 'REPLICAOF', '127.0.0.1', `${primaryPort}`);
  const isLinked = async () =>
    (await redis(replica.port, 'INFO', 'replication')).includes('master_link_status:up');
  await until('the Redis replica', isLinked, { everyMs: 2 });
}

/** Adds entries to a stream, one for each message. */
export async function fillRedis({ port }: MeasuredProcess, messages: number): Promise<void> {
  const BATCH = 1000;
  const batch = new RedisProtocol(addition(100).repeat(BATCH), BATCH);
  for (let added = 0; added < messages; added += BATCH) await sendOnce(port, batch);
}

export async function clearRedis(port: number): Promise<void> {
  await redis(port, 'FLUSHALL');
}

/** Appends that wait for both replicas. */
export function redisAppending(
  { port, pids }: Redis,
  options: { variant?: string; bytes?: number; messages?: number; connections?: number } = {},
): Target {
  const { variant = '', bytes = 100, messages = 1, connections = 64 } = options;
  const text = addition(bytes).repeat(messages) + redisCommand('WAIT', '2', '0');
  const request = { protocol: 'redis', text, replies: messages + 1 } as const;
  return { kind: 'redis', variant, port, request, connections, messages, pids };
}

function addition(bytes: number): string {
  return redisCommand('XADD', STREAM, '*', 'm', 'x'.repeat(bytes));
}

async function redis(port: number, ...words: readonly string[]): Promise<string> {
  return (await sendOnce(port, new RedisProtocol(redisCommand(...words), 1))).toString();
}
