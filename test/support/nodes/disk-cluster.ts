/** Nodes with their logs on disk, which can be restarted with the same directory and port. */

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type HasUrl, untilHealth } from '../http/client.ts';
import { waitFor } from '../wait.ts';
import { type Environment, FAST, NodeProcess } from './cluster.ts';
import { stopAll } from './node-process.ts';
import { freePort } from './port.ts';
import { urlAt } from './transport.ts';

/** A wrapper command that limits a node's files to a few hundred kilobytes. */
export const SMALL_DISK = ['sh', '-c', 'ulimit -f 512; exec "$@"', 'sh'] as const;
/** Turns off coverage and the loader cache, whose files would exceed the limit too. */
const QUIET = { NODE_V8_COVERAGE: '', TSX_DISABLE_CACHE: 1 };

export class DiskCluster {
  readonly path = fs.mkdtempSync(join(tmpdir(), 'nodes-'));
  readonly #nodes: NodeProcess[] = [];
  readonly #ports = new Map<string, number>();
  readonly #environment: Environment;

  /** Its nodes are stopped and its directories removed after the test. */
  constructor(t: TestContext, environment: Environment = {}) {
    this.#environment = environment;
    t.after(() =>
      stopAll(this.#nodes).finally(() => fs.rmSync(this.path, { recursive: true, force: true })),
    );
  }

  directory(id: string): string {
    return join(this.path, id);
  }

  /** The file names in a node's directory, except the lock, owner and reserve files. */
  files(id: string): string[] {
    const names = fs.readdirSync(this.directory(id)).sort();
    return names.filter((name) => !/^(lock-|owner-|reserve$)/.test(name));
  }

  /** The path of a file in a node's directory; by default, of the active log segment. */
  file(id: string, name = this.logFiles(id).at(-1) ?? ''): string {
    return join(this.directory(id), name);
  }

  /** The names of a node's log segments, in order. */
  logFiles(id: string): string[] {
    return this.files(id).filter((name) => /^log.*\.ndjson(\.unsynced)?$/.test(name));
  }

  /** Spawns a secondary, always on the same port. It may still exit before it listens. */
  async spawnSecondary(id: string, wrapper: readonly string[] = []): Promise<NodeProcess> {
    const port = this.#ports.get(id) ?? (await freePort());
    this.#ports.set(id, port);
    return this.#spawn('secondary', id, { PORT: port }, wrapper);
  }

  async secondary(id: string, wrapper: readonly string[] = []): Promise<NodeProcess> {
    return (await this.spawnSecondary(id, wrapper)).listening();
  }

  /** Spawns a master for all secondaries started so far. */
  spawnMaster(environment: Environment = {}, wrapper: readonly string[] = []): NodeProcess {
    const list = [...this.#ports].map(([id, port]) => `${id}=${urlAt(port)}`);
    const all = { PORT: 0, SECONDARIES: list.join(','), ...FAST, ...environment };
    return this.#spawn('master', 'master', all, wrapper);
  }

  /** Starts a master and waits until it has recovered. */
  async master(
    environment: Environment = {},
    wrapper: readonly string[] = [],
  ): Promise<NodeProcess> {
    const node = await this.spawnMaster(environment, wrapper).listening();
    await waitFor('the master to recover', () => node.events('recovered')[0]);
    return node;
  }

  #spawn(
    entry: 'master' | 'secondary',
    id: string,
    environment: Environment,
    wrapper: readonly string[],
  ): NodeProcess {
    const identity = {
      NODE_ID: id,
      DATA_DIR: this.directory(id),
      ...(wrapper.length > 0 ? QUIET : {}),
    };
    const node = new NodeProcess(
      entry,
      { ...identity, ...environment, ...this.#environment },
      wrapper,
    );
    this.#nodes.push(node);
    return node;
  }
}

/** Kills these nodes at the same time with SIGKILL. */
export async function kill(...nodes: NodeProcess[]): Promise<void> {
  for (const node of nodes) node.signal('SIGKILL');
  await Promise.all(nodes.map((node) => node.exited()));
}

/** Waits until each node has this many messages. */
export async function waitForLength(nodes: readonly HasUrl[], length: number): Promise<void> {
  for (const node of nodes) await untilHealth(node, { length });
}
