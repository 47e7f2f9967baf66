/** A master and two secondaries in memory with one consumer, as the `delays` scenario uses them. */

import type { ConsumerInfo, ReplicatedLogClient } from '../../src/client.ts';
import { BACKLOG_MAX } from '../../src/lib/consumers/limits.ts';
import { createClient } from '../consumers/log-queue.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { startCluster } from '../measure/cluster.ts';

export const NAME = 'bench';
/** No message that waits this long becomes due during a run, in ms. */
export const LONG_DELAY_MS = 3_600_000;
const BATCH = 1000;

export class DelayCluster {
  readonly port: number;
  readonly pids: readonly number[];
  readonly log: ReplicatedLogClient;

  static async start(): Promise<DelayCluster> {
    const { master, pids } = await startCluster(2);
    return new DelayCluster(master.port, Object.values(pids));
  }

  private constructor(port: number, pids: readonly number[]) {
    this.port = port;
    this.pids = pids;
    this.log = createClient(port);
  }

  /** Waits for both secondaries, so that no replication is left for the measurement. */
  async fill(count: number, tag: string): Promise<void> {
    const messages: string[] = new Array(BATCH).fill(MESSAGE);
    const tags = messages.map(() => [tag]);
    for (let done = 0; done < count; done += BATCH)
      await this.post('/messages', { messages, tags, w: 3 });
  }

  /** The typed client has no single pulls, and its appends carry idempotency keys. */
  async post<Body>(path: string, body: object): Promise<Body> {
    const response = await fetch(`http://127.0.0.1:${this.port}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    if (response.ok) return (await response.json()) as Body;
    throw new Error(`${path} returned ${response.status}: ${await response.text()}`);
  }
}

/** Throws unless exactly `count` messages are unfinished, and none of them is due. */
export function requireDelayed(
  { backlog, delayed, inFlight }: Pick<ConsumerInfo, 'backlog' | 'delayed' | 'inFlight'>,
  count: number,
): void {
  const expected = Math.min(count, BACKLOG_MAX);
  if (backlog === expected && delayed === expected && inFlight === 0) return;
  throw new Error(
    `expected ${expected} delayed messages; got ${delayed} of a backlog of ${backlog}, and ${inFlight} in flight`,
  );
}
