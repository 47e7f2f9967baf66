/** Plays a story on a new cluster, and ends the process: with 1 if the cluster breaks a promise. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { DockerCluster } from '../chaos/docker-cluster.ts';
import { ELECTED, type Kind } from '../chaos/kinds.ts';
import { LocalCluster } from '../chaos/local-cluster.ts';
import { choiceIn } from '../support/settings.ts';
import { Stage } from './stage.ts';

/** How long a check may take, in ms, with building the image. */
const CHECK_MS_MAX = 600_000;

/** The members of `make chaos`, but with the times that nodes have by default. d and e join when they are started. */
const UNHURRIED: Kind = {
  ...ELECTED,
  launch(node, members, urlOf) {
    const { entry, environment } = ELECTED.launch(node, members, urlOf);
    const { MEMBERS = '', JOIN = '', ADVERTISE_URL = '' } = environment;
    return { entry, environment: { MEMBERS, JOIN, ADVERTISE_URL } };
  },
};

const PLACES = ['docker', 'local'] as const;
type Place = (typeof PLACES)[number];

/** In Docker where an engine answers and Compose is there. */
export function dockerIfThere(): Place {
  const look = 'docker info && { docker compose version || docker-compose version; }';
  return spawnSync('sh', ['-c', look]).status === 0 ? 'docker' : 'local';
}

/** @param otherwise where the cluster runs if `WHERE` does not say */
export async function check(
  title: string,
  otherwise: Place,
  play: (stage: Stage) => Promise<void>,
): Promise<never> {
  const where = choiceIn('WHERE', PLACES, otherwise);
  const Cluster = where === 'docker' ? DockerCluster : LocalCluster;
  const cluster = await new Cluster(UNHURRIED, 'disk', 3).open(Math.random);
  // Nodes and containers are removed when the process exits; a signal must let it.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(130));
  setTimeout(() => {
    console.error(`not ok: it took longer than ${CHECK_MS_MAX} ms`);
    process.exit(1);
  }, CHECK_MS_MAX).unref();

  console.log(`${title} (WHERE=${where}).
A client appends one message after the other, and waits until most members have it on disk. Each
step tells what happens, who is the master then, and how long the client had to wait. A busy
machine may take twice as long as the bound.
`);
  try {
    await play(new Stage(cluster));
    assert.deepEqual(cluster.findings(), [], 'a node has failed');
    console.log('\npassed: nothing that the client was told is lost');
    process.exit(0);
  } catch (error) {
    const { message, stderr = '' } = error as Error & { stderr?: string };
    console.error(`not ok: ${message}${stderr}`);
    process.exit(1);
  }
}
