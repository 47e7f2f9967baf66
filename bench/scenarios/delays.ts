/** The time from when a message is due until the handler of an idle worker runs. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Snooze } from '../../src/client.ts';
import { createClient } from '../consumers/log-queue.ts';
import { runUntilStopped } from '../consumers/queue.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { Latencies } from '../load/latencies.ts';
import { startCluster } from '../measure/cluster.ts';
import { until } from '../measure/processes.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const NAME = 'bench';
const SAMPLES = settings.isQuick ? 30 : 150;
const DELAY_MS = 250;
/** The pauses between appends cycle through 1 to this many ms, so that due times are close and far apart. */
const PAUSE_MS_MAX = 50;

export const delays: Scenario = {
  name: 'delays',
  shows: `how late ${SAMPLES} delayed or snoozed messages reach an idle worker, on three nodes in memory`,
  async run() {
    const { master } = await startCluster(2);
    const results = {
      'after delayMs': await sample(master.port, false),
      'after a snooze': await sample(master.port, true),
    };
    const rows = Object.entries(results).map(([name, { p50, p99 }]) => [name, p50, p99]);
    const columns = ['from the due time to the handler', 'p50 ms', 'p99 ms'];
    return { tables: [{ title: delays.shows, columns, rows }] };
  },
};

/** Rejects if a message arrives early. The servers and the worker share one wall clock. */
async function sample(port: number, isSnoozed: boolean) {
  const log = createClient(port);
  const options = { from: 'end', delayMs: isSnoozed ? 0 : DELAY_MS } as const;
  await log.createConsumer(NAME, options);
  const latencies = new Latencies();
  const snoozedUntil = new Map<number, number>();
  let leastMs = 0;
  const worker = runUntilStopped((signal) =>
    createClient(port).consume(NAME, { ...options, signal }, ({ seq, time }) => {
      if (isSnoozed && !snoozedUntil.has(seq)) {
        snoozedUntil.set(seq, Date.now() + DELAY_MS);
        throw new Snooze(DELAY_MS);
      }
      const lateMs =
        Date.now() - (snoozedUntil.get(seq) ?? new Date(time ?? 0).getTime() + DELAY_MS);
      leastMs = Math.min(leastMs, lateMs);
      latencies.add(lateMs);
    }),
  );
  const appendAll = async () => {
    for (let i = 0; i < SAMPLES; i += 1) {
      await log.append(MESSAGE, { w: 'majority' });
      await sleep(1 + ((17 * i) % PAUSE_MS_MAX));
    }
    await until('the last delayed message', async () => latencies.count >= SAMPLES);
  };
  await Promise.all([appendAll().finally(worker.stop), worker.running]);
  await log.deleteConsumer(NAME);
  if (leastMs < 0) throw new Error(`a message was delivered ${-leastMs} ms before it was due`);
  return latencies.percentiles();
}
