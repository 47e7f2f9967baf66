/** Runs a scenario on a fresh cluster and exits, with 1 if a guarantee is violated. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { type ClusterKind, ELECTED } from '../chaos/clusters/cluster-kinds.ts';
import { DockerCluster } from '../chaos/clusters/docker-cluster.ts';
import { LocalCluster } from '../chaos/clusters/local-cluster.ts';
import { choiceIn } from '../support/settings.ts';
import { Harness } from './harness.ts';

/** Deadline for a check in ms, including the image build. */
const CHECK_MS_MAX = 600_000;

/** The cluster of `make chaos`, with default timeouts. Nodes d and e join when they are started. */
const DEFAULT_TIMEOUTS: ClusterKind = { ...ELECTED, settings: () => ({}) };

/** Seeds the proxies of a local cluster, so that every run is the same. */
const SEED = 1;

const PLACES = ['docker', 'local'] as const;
type Place = (typeof PLACES)[number];

/** `docker` if an engine and Compose are available, otherwise `local`. */
export function dockerIfAvailable(): Place {
  const probe = 'docker info && { docker compose version || docker-compose version; }';
  return spawnSync('sh', ['-c', probe]).status === 0 ? 'docker' : 'local';
}

/**
 * Runs a scenario and exits the process.
 * @param defaultPlace where the cluster runs if `WHERE` is not set
 */
export async function check(
  title: string,
  defaultPlace: Place,
  scenario: (harness: Harness) => Promise<void>,
): Promise<never> {
  const where = choiceIn('WHERE', PLACES, defaultPlace);
  const Cluster = where === 'docker' ? DockerCluster : LocalCluster;
  const cluster = await new Cluster(DEFAULT_TIMEOUTS, 'disk', 3).open(seededRandom(SEED));
  // Nodes and containers are removed by exit handlers, which do not run on an unhandled signal.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(130));
  setTimeout(() => {
    console.error(`not ok: timed out after ${CHECK_MS_MAX} ms`);
    process.exit(1);
  }, CHECK_MS_MAX).unref();

  console.log(`${title} (WHERE=${where}).
A client appends one message at a time and waits until a majority has it on disk. Each step
reports what happens, which node is then the master, and how long writes were unavailable. A busy
machine is allowed twice the stated bound.
`);
  try {
    await scenario(new Harness(cluster));
    assert.deepEqual(cluster.findings(), [], 'a node logged a defect or exited unexpectedly');
    console.log('\npassed: no acknowledged message was lost');
    process.exit(0);
  } catch (error) {
    const { message, stderr = '' } = error as Error & { stderr?: string };
    console.error(`not ok: ${message}${stderr}`);
    process.exit(1);
  }
}
