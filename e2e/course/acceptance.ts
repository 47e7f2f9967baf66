/**
 * The self-check, on a fresh cluster: start M + S1; (Msg1, w=1) ok; (Msg2, w=2) ok; (Msg3, w=3)
 * waits; (Msg4, w=1) ok; start S2; S2 shows all four, in order.
 *
 *   WHERE=docker|local  where the cluster runs; default: Docker if an engine is available
 *   MINIMAL=1           checks `examples/minimal/` instead of the product
 *   RUNTIME="bun"       the runtime for local nodes; default: node
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compose } from '../../harness/chaos/clusters/engine.ts';
import { Cluster as CourseCluster } from '../../harness/course/cluster.ts';
import { dockerIfAvailable } from '../../harness/failover/check.ts';
import { TestCluster } from '../../harness/support/nodes/checked-cluster.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { choiceIn, isOn } from '../../harness/support/settings.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { MINIMAL } from './implementations.ts';
import { connectToMinimal, connectToProduct, type NodeClient } from './node-clients.ts';

type Name = 'master' | 's1' | 's2';

const NAMES: Name[] = ['master', 's1', 's2'];
const LOCAL = `local processes, run by ${process.env.RUNTIME ?? `node ${process.version}`}`;
const isMinimal = isOn('MINIMAL');

interface Cluster {
  readonly kind: string;
  /** Resolves with the node's address. */
  start(name: Name): Promise<string>;
  cleanUp(): unknown;
}

/** Runs the nodes as local processes. */
async function localCluster(): Promise<Cluster> {
  const environment = { CLUSTER_TOKEN: 'acceptance-token' };
  const cluster = new TestCluster(null, { runtime: PROCESSES, environment });
  await cluster.addAll(NAMES);
  return {
    kind: LOCAL,
    start: async (name) => (await cluster.start(name)).url,
    cleanUp: () => cluster.close(),
  };
}

async function localMinimalCluster(): Promise<Cluster> {
  const cluster = new CourseCluster(MINIMAL, NAMES, await freePorts(NAMES.length), {});
  return {
    kind: LOCAL,
    start: (name) => cluster.start(name).then(() => cluster.url(name)),
    cleanUp: () => cluster.kill(...NAMES),
  };
}

/** Runs the nodes as containers in a separate Compose project, on ports that Docker picks. */
function dockerCluster(): Cluster {
  const project = `replicated-log-acceptance-${process.pid}`;
  const CLUSTER_TOKEN = randomBytes(16).toString('hex');
  const env = { ...process.env, CLUSTER_TOKEN, MASTER_PORT: '0', S1_PORT: '0', S2_PORT: '0' };
  const directory = mkdtempSync(join(tmpdir(), 'acceptance-'));
  const file = join(directory, 'docker-compose.yml');
  if (isMinimal) {
    // The example must work in a copy of its folder alone.
    cpSync('examples/minimal', directory, { recursive: true });
  } else {
    // Without a name, the master's image belongs to this project. The tag `replicated-log` is the user's.
    writeFileSync(file, readFileSync('docker-compose.yml', 'utf8').replace(/^ *image: .*\n/gm, ''));
  }
  const options = ['-p', project, '-f', file, '--project-directory', isMinimal ? directory : '.'];
  const run = (...args: string[]) =>
    execFileSync(...compose(...options, ...args), { env, encoding: 'utf8', stdio: 'pipe' });
  return {
    kind: 'Docker containers',
    async start(name) {
      run('up', '-d', '--build', '--no-deps', name);
      const port = { master: '8080', s1: '8081', s2: '8082' }[name];
      return `http://${run('port', name, port).trim()}`;
    },
    cleanUp() {
      run('down', '--volumes', '--remove-orphans', '--rmi', 'local', '--timeout', '5');
      rmSync(directory, { recursive: true });
    },
  };
}

function step(text: string): void {
  console.log(`ok  ${text}`);
}

/**
 * Deadline for the whole check in ms, including image builds. Without it an append would be retried
 * forever.
 */
const CHECK_MS_MAX = 600_000;
const deadline = new AbortController();

/** Starts a node and, once it is serving, resolves with a client for that node only. */
async function start(cluster: Cluster, name: Name): Promise<NodeClient> {
  const connect = isMinimal ? connectToMinimal : connectToProduct;
  const client = connect(await cluster.start(name), deadline.signal);
  await waitFor(`${name} to serve`, () => client.health().catch(() => null));
  return client;
}

async function selfCheck(cluster: Cluster): Promise<void> {
  const s1 = await start(cluster, 's1');
  const master = await start(cluster, 'master');
  await waitFor('the master to be writable', async () =>
    ['ok', 'degraded'].includes((await master.health()).status),
  );
  step('M + S1 started');

  await master.append('Msg1', 1);
  step('(Msg1, w=1) ok');

  assert.deepEqual(await master.append('Msg2', 2), ['master', 's1']);
  step('(Msg2, w=2) ok');

  let isThirdSettled = false;
  const third = master.append('Msg3', 3).finally(() => {
    isThirdSettled = true;
  });
  third.catch(() => {}); // A failure is reported where it is awaited.
  await waitFor('(Msg3, w=3) to wait', async () => (await master.health()).waiting === 1);
  step('(Msg3, w=3) waits');

  await master.append('Msg4', 1);
  assert.equal(isThirdSettled, false, 'Msg3 returned although S2 is down');
  step('(Msg4, w=1) ok, and Msg3 still waits');

  const s2 = await start(cluster, 's2');
  assert.deepEqual(await third, NAMES);
  step('S2 started, and (Msg3, w=3) ok');

  const all = ['Msg1', 'Msg2', 'Msg3', 'Msg4'];
  assert.deepEqual(await s2.list(all.length), all);
  step(`S2 shows [${all.join(', ')}]`);
  assert.deepEqual(await s1.list(all.length), all);
  assert.deepEqual(await master.list(all.length), all);
  step('so do S1 and M');
}

const where = choiceIn('WHERE', ['docker', 'local'], dockerIfAvailable());
const createLocalCluster = isMinimal ? localMinimalCluster : localCluster;
const cluster = where === 'docker' ? dockerCluster() : await createLocalCluster();
console.log(`The self-check${isMinimal ? ` of ${MINIMAL.name}` : ''}, on ${cluster.kind}`);
const timer = setTimeout(() => {
  deadline.abort(new Error(`timed out after ${CHECK_MS_MAX} ms`));
}, CHECK_MS_MAX);
try {
  await selfCheck(cluster);
  console.log('passed');
} catch (error) {
  const { message, stderr } = error as Error & { stderr?: string };
  console.error(`not ok  ${message}${stderr ?? ''}`);
  process.exitCode = 1;
} finally {
  clearTimeout(timer);
  await cluster.cleanUp();
}
