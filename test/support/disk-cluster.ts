/** Nodes with their logs on disk, which can be restarted with the same directory and port. */

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type At, untilHealth } from './client.ts';
import { type Environment, FAST, NodeProcess } from './cluster.ts';
import { stopAll } from './node-process.ts';
import { freePort } from './port.ts';
import { urlAt } from './transport.ts';
import { waitFor } from './wait.ts';

/** Starts a node whose files may not grow beyond some hundred kilobytes. */
export const SMALL_DISK = ['sh', '-c', 'ulimit -f 512; exec "$@"', 'sh'] as const;
/** Turns off what writes other files, for which there is no room either. */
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

  /** The names of the files in a node's directory, without those that every one has. */
  files(id: string): string[] {
    const names = fs.readdirSync(this.directory(id)).sort();
    return names.filter((name) => !/^(lock-|owner-|reserve$)/.test(name));
  }

  /** A file in a node's directory; without a name the one to which its log grows. */
  file(id: string, name = this.logFiles(id).at(-1) ?? ''): string {
    return join(this.directory(id), name);
  }

  /** The names of the files of a node's log, in their order. */
  logFiles(id: string): string[] {
    return this.files(id).filter((name) => /^log.*\.ndjson(\.unsynced)?$/.test(name));
  }

  /** Starts a secondary, at the same address every time; it may still end before it listens. */
  async spawnSecondary(id: string, under: readonly string[] = []): Promise<NodeProcess> {
    const port = this.#ports.get(id) ?? (await freePort());
    this.#ports.set(id, port);
    return this.#spawn('secondary', id, { PORT: port }, under);
  }

  async secondary(id: string, under: readonly string[] = []): Promise<NodeProcess> {
    return (await this.spawnSecondary(id, under)).listening();
  }

  /** Starts a master for all secondaries that were started. */
  spawnMaster(environment: Environment = {}, under: readonly string[] = []): NodeProcess {
    const list = [...this.#ports].map(([id, port]) => `${id}=${urlAt(port)}`);
    const all = { PORT: 0, SECONDARIES: list.join(','), ...FAST, ...environment };
    return this.#spawn('master', 'master', all, under);
  }

  /** The same, when it has recovered. */
  async master(environment: Environment = {}, under: readonly string[] = []): Promise<NodeProcess> {
    const node = await this.spawnMaster(environment, under).listening();
    await waitFor('the master to recover', () => node.events('recovered')[0]);
    return node;
  }

  #spawn(
    entry: 'master' | 'secondary',
    id: string,
    environment: Environment,
    under: readonly string[],
  ): NodeProcess {
    const own = { NODE_ID: id, DATA_DIR: this.directory(id), ...(under.length > 0 ? QUIET : {}) };
    const node = new NodeProcess(entry, { ...own, ...environment, ...this.#environment }, under);
    this.#nodes.push(node);
    return node;
  }
}

/** Kills nodes with SIGKILL, all in the same moment. */
export async function kill(...nodes: NodeProcess[]): Promise<void> {
  for (const node of nodes) node.signal('SIGKILL');
  await Promise.all(nodes.map((node) => node.exited()));
}

/** Waits until each of these nodes shows this many messages. */
export async function allShow(nodes: readonly At[], length: number): Promise<void> {
  for (const node of nodes) await untilHealth(node, { length });
}
