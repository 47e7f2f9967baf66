/**
 * A cluster of containers. Each pair of nodes shares a private network, so
 * `docker network disconnect` partitions exactly that pair, in both directions. Clients use a
 * separate network and can still reach a fully partitioned node.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../../src/lib/launcher/ports.ts';
import type { LogLine } from '../../../src/lib/launcher/server-process.ts';
import { configureNode } from '../../../src/lib/launcher/topology.ts';
import { ROOT } from '../../manual/pages.ts';
import { waitFor } from '../../support/wait.ts';
import { call } from '../http.ts';
import { Cluster, type Link } from './cluster.ts';
import { compose, docker, retryUntilEffective, run } from './engine.ts';

const PORT = 8080;
/** The name of the image, and the prefix of all containers and networks. */
const PROJECT = `replicated-log-chaos-${process.pid}`;

export class DockerCluster extends Cluster {
  readonly linkFaults = ['cut'];
  /** Contains the Compose file and the data directories. */
  readonly #directory = mkdtempSync(join(tmpdir(), 'replicated-log-chaos-'));
  readonly #file = join(this.#directory, 'compose.json');
  /** The port that each node publishes on this machine. */
  readonly #ports = new Map<string, number>();
  readonly #incarnations = new Map<string, number>();
  readonly #logs = new Map<string, LogLine[]>();

  /** Builds the image and creates the containers without starting them. */
  async open(): Promise<this> {
    for (const node of this.nodes) this.#ports.set(node, await freePort());
    const links = this.links.map(({ from, to }) => [networkName(from, to), { internal: true }]);
    const services = Object.fromEntries(
      this.nodes.map((node) => [node, this.#defineService(node)]),
    );
    const networks = { clients: {}, ...Object.fromEntries(links) };
    writeFileSync(this.#file, JSON.stringify({ services, networks }));
    for (const node of this.nodes) await this.wipe(node);
    process.once('exit', this.#remove);
    await run(...this.#compose('build', this.nodes[0] as string), { maxBuffer: 2 ** 30 });
    await run(...this.#compose('up', '--no-start'));
    return this;
  }

  url(node: string): string {
    return `http://127.0.0.1:${this.#ports.get(node)}`;
  }

  incarnation(node: string): number {
    return this.#incarnations.get(node) ?? 0;
  }

  async start(node: string): Promise<void> {
    this.#incarnations.set(node, this.incarnation(node) + 1);
    await ensureState(node, 'Running', true, 'start');
    const probe = () => call(`${this.url(node)}/livez`, { timeoutMs: 500 }).catch(() => null);
    await waitFor(`${node} to serve`, async () => (await probe())?.status === 200);
  }

  async stop(node: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (!(await inspect(node, 'State.Running'))) {
      this.recordBadExit(node, `exited on its own with ${await inspect(node, 'State.ExitCode')}`);
    } else if (signal === 'SIGKILL') {
      await ensureState(node, 'Running', false, 'kill');
      await docker('wait', containerName(node));
    } else {
      await ensureState(node, 'Running', false, 'stop', '--time', '15');
      const code = await inspect(node, 'State.ExitCode');
      if (code !== 0) this.recordBadExit(node, `exited with ${code} after SIGTERM`);
    }
  }

  freeze(node: string): Promise<void> {
    return ensureState(node, 'Paused', true, 'pause');
  }

  thaw(node: string): Promise<void> {
    return ensureState(node, 'Paused', false, 'unpause');
  }

  async wipe(node: string): Promise<void> {
    const directory = join(this.#directory, node);
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory);
  }

  breakLinks(links: readonly Link[]): Promise<void> {
    return connect(links, false);
  }

  heal(links: readonly Link[]): Promise<void> {
    return connect(links, true);
  }

  async close(): Promise<void> {
    try {
      for (const node of this.nodes)
        if (this.incarnation(node) > 0) await this.stop(node, 'SIGTERM');
      for (const node of this.nodes) this.#logs.set(node, await fetchContainerLog(node));
    } finally {
      process.off('exit', this.#remove);
      this.#remove();
    }
  }

  logLines(node: string): readonly LogLine[] {
    return this.#logs.get(node) ?? [];
  }

  /** Removes all containers, networks, files and the image, however the run ends. */
  readonly #remove = () => {
    // A paused container cannot be stopped.
    spawnSync('docker', ['unpause', ...this.nodes.map(containerName)], { stdio: 'ignore' });
    const down = this.#compose('down', '--volumes', '--remove-orphans', '--timeout', '1');
    spawnSync(...down, { stdio: 'ignore' });
    spawnSync('docker', ['rmi', PROJECT], { stdio: 'ignore' });
    rmSync(this.#directory, { recursive: true, force: true });
  };

  #compose(...command: string[]): [program: string, args: string[]] {
    return compose('-f', this.#file, '-p', PROJECT, ...command);
  }

  /** The Compose service definition of a node. */
  #defineService(node: string): object {
    const peerUrl = (other: string) => `http://${hostAlias(other)}:${PORT}`;
    const { hasElections, members } = this;
    const topology = { hasElections, members, directory: null, peerUrl };
    const { entry, environment } = configureNode(topology, node, PORT);
    const links = this.links.filter(({ from, to }) => from === node || to === node);
    return {
      build: ROOT,
      // The tag `replicated-log` is the user's.
      image: PROJECT,
      command: [entry],
      init: true,
      healthcheck: { disable: true },
      environment: {
        ...environment,
        ...(this.mode === 'disk' ? { DATA_DIR: '/data' } : {}),
        // The ports are published on loopback.
        ALLOW_ANONYMOUS: 'true',
        ...this.settings(node),
      },
      user: `${process.getuid?.() ?? 1000}:${process.getgid?.() ?? 1000}`,
      networks: Object.fromEntries([
        ['clients', {}],
        ...links.map(({ from, to }) => [networkName(from, to), { aliases: [hostAlias(node)] }]),
      ]),
      container_name: containerName(node),
      ports: [`127.0.0.1:${this.#ports.get(node)}:${PORT}`],
      volumes: [`${join(this.#directory, node)}:/data`],
    };
  }
}

/** One field of `docker inspect` for a node's container. */
async function inspect(node: string, field: string) {
  return JSON.parse(await docker('inspect', '--format', `{{json .${field}}}`, containerName(node)));
}

/** Retries a Docker command until the node's container is in the wanted state. */
function ensureState(
  node: string,
  state: 'Running' | 'Paused',
  wanted: boolean,
  ...command: string[]
) {
  const isInState = async () => (await inspect(node, `State.${state}`)) === wanted;
  return retryUntilEffective(() => docker(...command, containerName(node)), isInState);
}

/** Connects the first node of each pair to the pair's network, or disconnects it. */
async function connect(links: readonly Link[], wanted: boolean): Promise<void> {
  for (const pair of new Set(links.map(({ from, to }) => [from, to].sort().join()))) {
    const [node, other] = pair.split(',') as [string, string];
    const network = `${PROJECT}_${networkName(node, other)}`;
    const command = wanted ? ['connect', '--alias', hostAlias(node)] : ['disconnect'];
    await retryUntilEffective(
      () => docker('network', ...command, network, containerName(node)),
      async () =>
        Object.hasOwn(await inspect(node, 'NetworkSettings.Networks'), network) === wanted,
    );
  }
}

async function fetchContainerLog(node: string): Promise<LogLine[]> {
  return (await docker('logs', containerName(node))).split('\n').flatMap((line) => {
    try {
      return [JSON.parse(line)];
    } catch {
      return []; // The line was truncated by SIGKILL.
    }
  });
}

function containerName(node: string): string {
  return `${PROJECT}-${node}`;
}

function networkName(node: string, other: string): string {
  return `link-${[node, other].sort().join('-')}`;
}

/**
 * The host name that peers use for a node. Its plain name would resolve on the clients' network.
 */
function hostAlias(node: string): string {
  return `${node}.nodes`;
}
