/** A real Pgpool-II on free loopback ports, which does not outlive this process. */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { freePort } from './nodes/port.ts';
import { formatUrl, skipWithoutPostgres } from './postgres.ts';
import { isInstalled, ServerDirectory } from './server-directory.ts';

export const skipWithoutPgpool =
  skipWithoutPostgres || (!isInstalled('pgpool') && 'Pgpool-II is not installed');

/** Returns its connection string. It has the default rules of load balancing, but always chooses the replica. */
export async function startPgpool(
  t: TestContext,
  primaryUrl: string,
  replicaUrl: string,
): Promise<string> {
  const port = await freePort();
  const directory = new ServerDirectory(tmpdir(), 'QUIT');
  t.after(() => directory.remove());
  const { path } = directory;
  const settings = {
    backend_clustering_mode: 'streaming_replication',
    listen_addresses: '127.0.0.1',
    port,
    pcp_listen_addresses: '127.0.0.1',
    pcp_port: await freePort(),
    socket_dir: path,
    pcp_socket_dir: path,
    logdir: path,
    pid_file_name: join(path, 'pid'),
    pool_passwd: '',
    num_init_children: 8,
    sr_check_user: 'postgres',
    backend_hostname0: '127.0.0.1',
    backend_port0: new URL(primaryUrl).port,
    backend_weight0: 0,
    backend_hostname1: '127.0.0.1',
    backend_port1: new URL(replicaUrl).port,
    backend_weight1: 1,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
  writeFileSync(join(path, 'pgpool.conf'), lines.join(''));
  writeFileSync(join(path, 'pcp.conf'), '');
  await directory.start(
    'pgpool',
    ['-n', '-f', 'pgpool.conf', '-F', 'pcp.conf'],
    /successfully started/,
  );
  return formatUrl(port);
}
