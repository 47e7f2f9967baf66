/** Our side of the `consumers` scenario: a consumer with workers of the typed client. */
import { type ConsumerOptions, ReplicatedLogClient } from '../../src/client.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { startCluster } from '../measure/cluster.ts';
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

export function keyTag(index: number): string {
  return `${KEY_PREFIX}${index % KEYS}`;
}

export function createClient(port: number): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes: [`http://127.0.0.1:${port}`], timeoutMs: 60_000 });
}

/** A master and two secondaries in memory. The messages take turns among `KEYS` keys. */
export class LogQueue implements Queue {
  readonly pids: readonly number[];
  readonly #port: number;
  readonly #options: ConsumerOptions;
  /** The messages that no worker finishes. */
  #stuck = 0;

  static async start(orderBy?: string): Promise<LogQueue> {
    const { master, pids } = await startCluster(2);
    const options = { ...LIMITS, orderBy };
    await createClient(master.port).createConsumer(NAME, options);
    return new LogQueue(master.port, Object.values(pids), options);
  }

  private constructor(port: number, pids: readonly number[], options: ConsumerOptions) {
    this.#port = port;
    this.pids = pids;
    this.#options = options;
  }

  /** Leaves one message in flight, with `count` of its key behind it. `add` then extends that key too. */
  async blockKey(count: number): Promise<void> {
    await this.#append(1 + count, () => STUCK_TAG);
    await this.#post(`/consumers/${NAME}/pull`, { max: 1 });
    this.#stuck = 1;
  }

  add(count: number): Promise<void> {
    if (this.#stuck === 0) return this.#append(count, keyTag);
    return this.#append(2 * count, (index) => (index % 2 === 0 ? STUCK_TAG : keyTag(index >> 1)));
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
