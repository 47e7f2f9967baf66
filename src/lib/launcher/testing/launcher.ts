/** The launcher behind `startLog`. It uses neither the timers nor the `fetch` that a test may fake. */
import { rmSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { runInThisContext } from 'node:vm';
import { type Health, readHealth } from '../../sdk/client/admin/health.ts';
import { bypassProxy } from '../../server/http/outbound/no-proxy.ts';
import { Launcher, nameNodes } from '../launcher.ts';
import type { ClusterNode } from '../node.ts';
import { type ReservedPorts, reservePorts } from '../ports.ts';
import { withTimeout } from '../wait.ts';
import { TestProcess } from './child-node.ts';
import type { ParsedOptions } from './options.ts';
import { REAL_CLOCK } from './real-clock.ts';

/**
 * Frequent heartbeats notice a killed node soon, because its connections are refused. The timeouts
 * stay long, so that a busy machine does not cause an election.
 */
const CLUSTER_SETTINGS = { HEARTBEAT_INTERVAL_MS: 100 };
/** How long nodes may take to stop gracefully before they are killed, in ms. */
const STOP_MS_MAX = 15_000;
/** How long a node may take to report its health, in ms. */
const HEALTH_MS_MAX = 5000;

type Node = ClusterNode<TestProcess>;

/** The launchers that have not been closed. */
const unclosed = new Set<TestLauncher>();

function abandonAll(): void {
  for (const launcher of unclosed) launcher.abandon();
}

export class TestLauncher extends Launcher<TestProcess> {
  readonly #options: ParsedOptions;
  readonly #temporaryDirectory: string | null;
  /** Why the last health request to a node failed, by node id. */
  readonly #healthFailures = new Map<string, string>();
  #ports: ReservedPorts | null = null;
  /** Makes the waits of the launcher fail at once. */
  #failure: Error | null = null;

  constructor(options: ParsedOptions) {
    const { nodeCount, dataDirectory, settings } = options;
    const isCluster = nodeCount > 1;
    super({
      runtime: {
        spawn: (_, environment) => new TestProcess(environment, this.#temporaryDirectory),
      },
      clock: REAL_CLOCK,
      elections: isCluster,
      disks: isCluster && (dataDirectory ?? true),
      environment: {
        ...(isCluster ? CLUSTER_SETTINGS : { DATA_DIR: dataDirectory ?? '' }),
        ...settings,
        LOG_FORMAT: 'json',
      },
    });
    this.#options = options;
    this.#temporaryDirectory = isCluster && dataDirectory === null ? this.directory('') : null;
    if (unclosed.size === 0) process.on('exit', abandonAll);
    unclosed.add(this);
  }

  /** Whether all nodes listen. */
  get areNodesUp(): boolean {
    return this.nodes.every((node) => node.isRunning && node.process.port !== 0);
  }

  /** Starts all nodes, and waits until they accept appends and any one member may fail. */
  async open(): Promise<void> {
    const { nodeCount } = this.#options;
    // For every client of this process. In Jest, `process.env` is a copy that `fetch` does not read.
    for (const env of [process.env, runInThisContext('process.env')]) bypassProxy('127.0.0.1', env);
    this.#ports = await reservePorts(nodeCount);
    for (const [index, id] of nameNodes(nodeCount, nodeCount > 1).entries()) {
      await this.add(id, { port: this.#ports.first + index });
    }
    const starts = this.nodes.map((node) => this.start(node));
    // Node loads the code of `fetch` with this class. Meanwhile the nodes start, so the first append is sooner.
    void globalThis.Headers;
    await Promise.all(starts);
    let isOpening = true;
    for (const { id, process } of this.nodes) {
      process.exited().then(() => {
        if (isOpening)
          this.#failure ??= new Error(`node ${id} did not start: it ${process.exitReason}`);
      });
    }
    await this.#explainTimeout(this.waitUntilHealthy()).finally(() => {
      isOpening = false;
    });
  }

  /** Starts a node unless it is running, and waits until it listens. */
  async start(node: Node): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    if (node.isRunning) return;
    try {
      // `PORT` in the settings overrides the reserved port. If it is 0, a restart keeps the port.
      const { port } = await node.start(node.incarnations.length > 0 ? { PORT: node.port } : {});
      node.port = port;
    } catch (error) {
      if (node.incarnations.length > 0) await node.kill();
      throw (
        this.#failure ?? new Error(`node ${node.id} did not start: ${(error as Error).message}`)
      );
    }
  }

  /** Ends the nodes and removes temporary disks. Calls that are waiting reject with `reason`. */
  async closeWith(reason: Error): Promise<void> {
    this.#failure = reason;
    // Only a log that outlives the test is worth a graceful shutdown.
    if (this.#options.dataDirectory !== null)
      await withTimeout(this.stop(), STOP_MS_MAX, REAL_CLOCK);
    await Promise.all(this.awake.map((node) => node.kill()));
    this.#ports?.release();
    unclosed.delete(this);
    if (unclosed.size === 0) process.off('exit', abandonAll);
    await this.close();
  }

  /** Cleans up synchronously, for a process that exits without having called `stop`. */
  abandon(): void {
    for (const node of this.awake) node.process.signal('SIGKILL');
    if (this.#temporaryDirectory === null) return;
    rmSync(this.#temporaryDirectory, { recursive: true, force: true, maxRetries: 5 });
  }

  override master(): Promise<Node> {
    return this.#explainTimeout(super.master());
  }

  /** Adds the state of each node to the error of a wait that has timed out. */
  async #explainTimeout(wait: Promise<Node>): Promise<Node> {
    try {
      return await wait;
    } catch (error) {
      // This throws the failure that ended the wait, if there is one.
      const reports = await this.collectHealth();
      const states = reports.map(({ nodeId, status, reason }) =>
        [`${nodeId} is ${status}`, reason].filter(Boolean).join(': '),
      );
      const down = this.nodes
        .filter(({ isRunning }) => !isRunning)
        .map(({ id }) => `${id} is down`);
      const failures = this.awake
        .filter(({ id }) => this.#healthFailures.has(id))
        .map(({ id }) => `the health request to ${id} failed: ${this.#healthFailures.get(id)}`);
      throw new Error([(error as Error).message, ...down, ...states, ...failures].join('; '));
    }
  }

  protected override collectHealth(): Promise<Health[]> {
    if (this.#failure !== null) throw this.#failure;
    return super.collectHealth();
  }

  protected override async fetchHealth({ id, url }: Node): Promise<Health> {
    try {
      const health = await requestHealth(url);
      this.#healthFailures.delete(id);
      return health;
    } catch (error) {
      this.#healthFailures.set(id, (error as Error).message);
      throw error;
    }
  }
}

async function requestHealth(url: string): Promise<Health> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = get(`${url}/health`, { agent: false, timeout: HEALTH_MS_MAX }, resolve);
    request.on('error', reject).on('timeout', () => request.destroy());
  });
  return readHealth(await json(response));
}
