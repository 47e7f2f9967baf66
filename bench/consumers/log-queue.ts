/** Our side of the `consumers` scenario: a consumer with workers of the JavaScript client. */
import { type ConsumerOptions, ReplicatedLogClient } from '../../src/client.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { type Cluster, startCluster } from '../measure/cluster.ts';
import {
  CONCURRENCY,
  type OnMessage,
  type Queue,
  runUntilStopped,
  WORKERS,
  type Workers,
} from './queue.ts';

export const KEYS = 10_000;
export const KEY_PREFIX = 'order:';
const STUCK_TAG = `${KEY_PREFIX}stuck`;
const NAME = 'bench';
const BATCH = 1000;
/** The stuck message must stay in flight for the whole run. */
const LIMITS = { ackTimeoutMs: 3_600_000 } as const;

export function keyTag(index: number, keys = KEYS): string {
  return `${KEY_PREFIX}${index % keys}`;
}

export function createClient(port: number): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes: [`http://127.0.0.1:${port}`], timeoutMs: 60_000 });
}

/** A master and two secondaries in memory. The messages take turns among the keys. */
export class LogQueue implements Queue {
  readonly pids: readonly number[];
  readonly masterPid: number;
  readonly #port: number;
  readonly #options: ConsumerOptions;
  readonly #keys: number;
  /** The messages that no worker finishes. */
  #stuck = 0;

  static async start(settings: ConsumerOptions = {}, keys = KEYS): Promise<LogQueue> {
    const cluster = await startCluster(2);
    const options = { ...LIMITS, ...settings };
    await createClient(cluster.master.port).createConsumer(NAME, options);
    return new LogQueue(cluster, options, keys);
  }

  private constructor({ master, pids }: Cluster, options: ConsumerOptions, keys: number) {
    this.#port = master.port;
    this.pids = Object.values(pids);
    this.masterPid = master.pid;
    this.#options = options;
    this.#keys = keys;
  }

  /** Leaves one message in flight, with `count` of its key behind it. `add` then extends that key too. */
  async blockKey(count: number): Promise<void> {
    await this.#append(1 + count, () => STUCK_TAG);
    await this.#post(`/consumers/${NAME}/pull`, { max: 1 });
    this.#stuck = 1;
  }

  add(count: number): Promise<void> {
    const tagOf = (index: number) => keyTag(index, this.#keys);
    if (this.#stuck === 0) return this.#append(count, tagOf);
    return this.#append(2 * count, (index) => (index % 2 === 0 ? STUCK_TAG : tagOf(index >> 1)));
  }

  startWorkers(onMessage: OnMessage): Workers {
    const workers = runUntilStopped((signal) => {
      const options = { ...this.#options, concurrency: CONCURRENCY, signal };
      const consume = () =>
        createClient(this.#port).consume(NAME, options, async ({ seq }) => onMessage(seq));
      return Promise.all(Array.from({ length: WORKERS }, consume));
    });
    const stop = async () => {
      await workers.stop();
      const { inFlight, dead } = await createClient(this.#port).consumer(NAME);
      if (inFlight === this.#stuck && dead === 0) return;
      throw new Error(`the workers left ${inFlight} messages in flight and ${dead} dead letters`);
    };
    return { running: workers.running, stop };
  }

  /** Waits for both secondaries, so that no replication of messages is left for the measurement. */
  async #append(count: number, tagOf: (index: number) => string): Promise<void> {
    for (let done = 0; done < count; done += BATCH) {
      const length = Math.min(BATCH, count - done);
      const tags = Array.from({ length }, (_, i) => [tagOf(done + i)]);
      await this.#post('/messages', { messages: tags.map(() => MESSAGE), tags, w: 3 });
    }
  }

  async #post(path: string, body: object): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${this.#port}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (response.ok) return text;
    throw new Error(`${path} returned ${response.status}: ${text}`);
  }
}
