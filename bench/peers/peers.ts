/** Peers are the other systems that the log is compared with, if they are installed. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { settings } from '../settings.ts';
import { findCelery } from './python.ts';
import { canNatsSync, type Peer } from './versions.ts';

/** The command of each peer that is a program, and how to install it. */
const SERVERS = {
  redis: ['redis-server', 'apt install redis-server'],
  postgres: ['postgres', 'apt install postgresql'],
  nats: ['nats-server', 'apt install nats-server'],
  etcd: ['etcd', 'apt install etcd-server'],
  bun: [settings.bun, 'npm install -g bun'],
} as const satisfies Record<Exclude<Peer, 'celery'>, unknown>;

/** The versions of the peers that can run, and a hint for each other peer. */
export function findPeers(path = settings.path) {
  const versions: Record<string, string> = {};
  const hints: string[] = [];
  const skip = (name: string, reason: string) => hints.push(`skipping ${name}: ${reason}`);
  for (const [name, [command, install]] of Object.entries(SERVERS)) {
    const { stdout } = spawnSync(command, ['--version'], { encoding: 'utf8', env: { PATH: path } });
    const version = /\d+(\.\d+)+/.exec(stdout ?? '')?.[0];
    if (version === undefined) skip(name, `${command} is not in the PATH; try ${install}`);
    else versions[name] = version;
  }
  if (versions.nats !== undefined && !canNatsSync(versions.nats))
    skip('nats in durable', `${versions.nats} cannot sync each write; install 2.10 or later`);
  const celery = findCelery(path);
  if (celery === undefined) {
    const fix = 'try pip install celery redis hiredis, or set PYTHON to another interpreter';
    skip('celery', `${settings.python} cannot import celery and redis; ${fix}`);
  } else if (versions.redis === undefined) skip('celery', 'it needs redis-server');
  else Object.assign(versions, celery);
  return { versions, hints };
}

/** The directory for files that peers cannot avoid writing; a tmpfs if available. */
export const MEMORY_DIRECTORY = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();

/** Where a peer stores its log: in memory, or on disk with a sync before each acknowledgement. */
export type PeerStorage = 'memory' | 'disk';

export function createPeerDirectory(storage: PeerStorage): string {
  return temporaryDirectory(storage === 'disk' ? settings.diskDirectory : MEMORY_DIRECTORY);
}
