/** The master's CPU time per delivery under `maxPerKeyPerMinute`, with few keys and with many. */
import { KEY_PREFIX, LogQueue } from '../consumers/log-queue.ts';
import { drain, draining } from '../consumers/queue.ts';
import { Comparison, type Contender } from '../measure/compare.ts';
import { median } from '../measure/statistics.ts';
import { numberText } from '../report/table.ts';
import type { Scenario } from './scenario.ts';

/** The messages of one slice. */
const MESSAGES = 10_000;
/** The sum of all keys' limits. It is far below the rate without limits, so the keys have to wait. */
const TOTAL_PER_MINUTE = 600_000;

export const rateLimits: Scenario = {
  name: 'rate-limits',
  shows: 'a backlog with a rate limit per key, on three nodes in memory',
  async run() {
    const few = await startLimited(1000);
    const many = await startLimited(10_000);
    const result = await Comparison.run([few, many], 1, MESSAGES);
    const rows = [few, many].map((contender) => [
      contender.name,
      1e6 / median(result.values(contender, 'elapsedUs')),
      median(result.values(contender, 'cpuUs')),
      result.ratio(contender, few),
    ]);
    const columns = ['maxPerKeyPerMinute', 'messages/s', 'master CPU µs', 'ratio'];
    return { tables: [{ title: rateLimits.shows, columns, rows }] };
  },
};

async function startLimited(keys: number): Promise<Contender> {
  const maxPerKeyPerMinute = TOTAL_PER_MINUTE / keys;
  const queue = await LogQueue.start({ orderBy: KEY_PREFIX, maxPerKeyPerMinute }, keys);
  const name = `${maxPerKeyPerMinute}, with ${numberText(keys)} keys`;
  const slice = draining(name, queue, MESSAGES);
  return {
    ...slice,
    pid: queue.masterPid,
    async prepare() {
      // The first message of an idle key does not wait, so it is delivered before the measurement.
      await queue.add(keys);
      const finish = await drain(queue, keys);
      await finish();
      return slice.prepare();
    },
  };
}
