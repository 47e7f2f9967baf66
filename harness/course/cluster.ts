/** A cluster of any implementation, which a test sees only through HTTP and the nodes' logs. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { Incarnation, Runtime } from '../../src/lib/launcher/node.ts';
import type { Environment } from '../../src/lib/launcher/topology.ts';
import { freePorts } from '../support/nodes/port.ts';
import { FAST } from '../support/nodes/timeouts.ts';
import { NEVER_MS } from '../support/time.ts';
import { explainWith, waitFor } from '../support/wait.ts';

export interface Implementation<Node extends Incarnation = Incarnation> extends Runtime<Node> {
  readonly name: string;
  urlAt(port: number): string;
}

/** No attempt times out unless a test shortens the timeout, and retries follow quickly. */
const SETTINGS = {
  ...FAST,
  REPLICATION_TIMEOUT_MS: NEVER_MS,
  BACKOFF_BASE_MS: 5,
  BACKOFF_MAX_MS: 80,
  FAULT_INJECTION: 'true',
  LOG_LEVEL: 'debug',
};

/** The fields of responses that both implementations have. */
interface Body {
  readonly seq?: number;
  readonly w?: number;
  readonly acked?: string[];
  readonly pending?: string[];
  readonly type?: string;
  readonly detail?: string;
  readonly status?: string | number;
  readonly held?: number;
  readonly secondaries?: { id: string; status: string }[];
}

interface Options {
  /** Default: s1 and s2. */
  readonly secondaries?: readonly string[];
  /** A secondary that is configured, but not started. */
  readonly without?: string;
  readonly settings?: Environment;
}

export class Cluster {
  readonly #implementation: Implementation;
  /** The master is first. The nodes have consecutive ports, in this order. */
  readonly #ids: readonly string[];
  readonly #firstPort: number;
  readonly #settings: Environment;
  readonly #processes = new Map<string, Incarnation>();

  constructor(implementation: Implementation, ids: string[], port: number, settings: Environment) {
    this.#implementation = implementation;
    this.#ids = ids;
    this.#firstPort = port;
    this.#settings = { ...SETTINGS, ...settings };
  }

  #port(id: string): number {
    return this.#firstPort + this.#ids.indexOf(id);
  }

  url(id: string): string {
    return this.#implementation.urlAt(this.#port(id));
  }

  process(id: string): Incarnation {
    return this.#processes.get(id) ?? assert.fail(`${id} was never started`);
  }

  async start(id: string): Promise<void> {
    const role = id === 'master' ? 'master' : 'secondary';
    const list = this.#ids.slice(1).map((name) => `${name}=${this.url(name)}`);
    const own = role === 'master' ? { SECONDARIES: list.join(',') } : { NODE_ID: id };
    const environment = { ...this.#settings, ...own, PORT: this.#port(id) };
    this.#processes.set(id, this.#implementation.spawn(role, environment));
    await this.process(id).listening();
  }

  async kill(...ids: string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#processes.get(id)?.stop('SIGKILL')));
  }

  /** Sends a request such as `GET /health`. `body` is the JSON text, or its bytes. */
  async request(id: string, route: string, body: string | Buffer | null = null, headers = {}) {
    const [method = '', path = ''] = route.split(' ');
    const init = { method, body, headers: { 'content-type': 'application/json', ...headers } };
    const response = await fetch(this.url(id) + path, init);
    return { status: response.status, body: (await response.json()) as Body };
  }

  post(message: string, w?: number, headers = {}) {
    return this.request('master', 'POST /messages', JSON.stringify({ message, w }), headers);
  }

  /** Appends a message, and fails unless the response is 201. */
  async append(message: string, w?: number): Promise<Body> {
    const { status, body } = await this.post(message, w);
    assert.equal(status, 201, JSON.stringify(body));
    return body;
  }

  /** Starts an append that is expected to block, and resolves once the master lists its message. */
  async startAppend(message: string, w?: number) {
    const append = { hasEnded: false, response: this.append(message, w) };
    const end = () => {
      append.hasEnded = true;
    };
    append.response.then(end, end);
    await waitFor(`${message} on the master`, async () =>
      (await this.list('master')).includes(message),
    );
    return append;
  }

  async list(id: string): Promise<string[]> {
    return (await this.request(id, 'GET /messages')).body as string[];
  }

  async health(id: string): Promise<Body> {
    return (await this.request(id, 'GET /health')).body;
  }

  async setFaults(id: string, faults: object): Promise<void> {
    assert.equal((await this.request(id, 'PUT /faults', JSON.stringify(faults))).status, 200);
  }

  async untilLists(id: string, messages: string[]): Promise<void> {
    await waitFor(`${id} to list ${messages}`, async () =>
      isDeepStrictEqual(await this.list(id), messages),
    ).catch(explainWith(() => this.list(id)));
  }

  /** Resolves when the master reports this status of its own, and these of its secondaries. */
  async untilHealth(status: string, secondaries: string[]): Promise<void> {
    await waitFor(`a master that is ${status}, with ${secondaries}`, async () => {
      const health = await this.health('master');
      const statuses = health.secondaries?.map((secondary) => secondary.status);
      return health.status === status && isDeepStrictEqual(statuses, secondaries);
    }).catch(explainWith(() => this.health('master')));
  }
}

/** Resolves when the master accepts appends. The nodes are killed when the test ends. */
export async function startCluster(
  t: TestContext,
  implementation: Implementation,
  { secondaries = ['s1', 's2'], without, settings = {} }: Options = {},
): Promise<Cluster> {
  const ids = ['master', ...secondaries];
  const cluster = new Cluster(implementation, ids, await freePorts(ids.length), settings);
  t.after(() => cluster.kill(...ids));
  await Promise.all(ids.filter((id) => id !== without).map((id) => cluster.start(id)));
  const statuses = secondaries.map((id) => (id === without ? 'Unhealthy' : 'Healthy'));
  await cluster.untilHealth(without === undefined ? 'ok' : 'degraded', statuses);
  return cluster;
}
