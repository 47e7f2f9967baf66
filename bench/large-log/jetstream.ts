/**
 * The NATS side of the `large-log` scenario: a file stream with one replica. Its server is one of a
 * cluster of three, because only a clustered stream can gain a replica; the other two are idle
 * until then.
 */
import { freePort } from '../../harness/support/nodes/port.ts';
import { NatsConnection } from '../load/nats-connection.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import { settings } from '../settings.ts';
import { type CatchUp, type DiskLog, MESSAGE, SLOW_POLL } from './disk-log.ts';

export const DAY_NS = 24 * 3600 * 1e9;
const PULL_MESSAGES = 50_000;
const STREAM = {
  name: 'log',
  subjects: ['log'],
  storage: 'file',
  num_replicas: 1,
  allow_direct: true,
  duplicate_window: DAY_NS,
};

interface Server {
  readonly name: string;
  readonly port: number;
  readonly monitorPort: number;
  readonly args: readonly string[];
  process: MeasuredProcess;
}

/** The fields that are read from responses of the JetStream API. */
interface ApiResponse {
  readonly error?: { readonly description: string };
  readonly name?: string;
  readonly duplicate?: boolean;
  readonly cluster?: { readonly leader?: string };
}

export class JetStreamLog implements DiskLog {
  readonly #leader: Server;
  readonly #others: readonly Server[];
  #connection: NatsConnection;

  static async start(): Promise<JetStreamLog> {
    const servers = await startServers();
    const leader = await until('a NATS stream', async () => {
      const { cluster } = await callOnce((servers[0] as Server).port, 'STREAM.CREATE.log', STREAM);
      return servers.find(({ name }) => name === cluster?.leader) ?? null;
    });
    return new JetStreamLog(leader, servers);
  }

  private constructor(leader: Server, servers: readonly Server[]) {
    this.#leader = leader;
    this.#others = servers.filter((server) => server !== leader);
    this.#connection = new NatsConnection(leader.port);
  }

  get pid(): number {
    return this.#leader.process.pid;
  }

  async restart(): Promise<void> {
    const leader = this.#leader;
    this.#connection.close();
    await leader.process.stop('SIGTERM');
    leader.process = new MeasuredProcess('nats-server', leader.args);
    const isReady = async () =>
      (await callOnce(leader.port, 'STREAM.INFO.log', {})).cluster?.leader === leader.name;
    await until('the NATS stream to restart', isReady, SLOW_POLL);
    this.#connection = new NatsConnection(leader.port);
  }

  async append(key: string): Promise<boolean> {
    return parse(await this.#connection.request('log', MESSAGE, key)).duplicate === true;
  }

  get(seq: number): Promise<string> {
    return this.#connection.request('$JS.API.DIRECT.GET.log', JSON.stringify({ seq }));
  }

  async read(count: number): Promise<void> {
    const config = { ack_policy: 'none', deliver_policy: 'all', mem_storage: true };
    const body = JSON.stringify({ stream_name: 'log', config });
    const { name } = parse(await this.#connection.request('$JS.API.CONSUMER.CREATE.log', body));
    const next = `$JS.API.CONSUMER.MSG.NEXT.log.${name}`;
    for (let left = count; left > 0; left -= PULL_MESSAGES) {
      await this.#connection.pull(next, Math.min(left, PULL_MESSAGES));
    }
    parse(await this.#connection.request(`$JS.API.CONSUMER.DELETE.log.${name}`, ''));
  }

  async prepareSecondary(): Promise<CatchUp> {
    const run = async (count: number) => {
      const scaled = { ...STREAM, num_replicas: 2 };
      // NATS rejects the update until the cluster has a leader that knows the other servers.
      await until('a second replica', () =>
        callOnce(this.#leader.port, 'STREAM.UPDATE.log', scaled),
      );
      const findComplete = async () => {
        const lengths = await Promise.all(this.#others.map(storedMessages));
        return this.#others[lengths.findIndex((length) => length >= count)]?.process.pid ?? null;
      };
      return until('the NATS replica to catch up', findComplete, SLOW_POLL);
    };
    return { pids: [this.pid, ...this.#others.map(({ process }) => process.pid)], run };
  }
}

async function startServers(): Promise<Server[]> {
  const names = ['n1', 'n2', 'n3'];
  const freePorts = () => Promise.all(names.map(freePort));
  const [ports, monitorPorts, routePorts] = await Promise.all([
    freePorts(),
    freePorts(),
    freePorts(),
  ]);
  const routes = routePorts.map((port) => `nats://127.0.0.1:${port}`);
  return names.map((name, i) => {
    const port = ports[i] as number;
    const monitorPort = monitorPorts[i] as number;
    const args = [
      ...['-n', name, '-a', '127.0.0.1', '-p', `${port}`, '-m', `${monitorPort}`],
      ...['--cluster_name', 'bench', '--cluster', `${routes[i]}`, '--routes', routes.join(',')],
      ...['-js', '-sd', temporaryDirectory(settings.diskDirectory)],
    ];
    return { name, port, monitorPort, args, process: new MeasuredProcess('nats-server', args) };
  });
}

async function storedMessages({ monitorPort }: Server): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${monitorPort}/jsz`);
  return ((await response.json()) as { messages: number }).messages;
}

/** Calls the JetStream API on a new connection. A server that is not ready may never respond. */
export async function callOnce(port: number, route: string, body: object): Promise<ApiResponse> {
  const connection = new NatsConnection(port, 1000);
  try {
    return parse(await connection.request(`$JS.API.${route}`, JSON.stringify(body)));
  } finally {
    connection.close();
  }
}

/** Parses a response of the JetStream API, and throws if it is an error. */
export function parse(text: string): ApiResponse {
  const response = JSON.parse(text) as ApiResponse;
  if (response.error !== undefined) throw new Error(`nats: ${response.error.description}`);
  return response;
}
