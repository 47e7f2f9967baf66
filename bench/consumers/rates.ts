/** Measures workers in interleaved repetitions, and compares their rates with that of ioredis. */
import { Comparison, type Contender } from '../measure/compare.ts';
import { median } from '../measure/statistics.ts';
import type { Table } from '../report/table.ts';

/** @param messages the number of messages in one step of a contender */
export async function compareRates(
  workload: string,
  contenders: readonly Contender[],
  messages: number,
): Promise<Table> {
  const result = await Comparison.run(contenders, 1, messages);
  const redis = contenders.find(({ name }) => name === 'ioredis');
  return {
    title: 'three servers in memory; their CPU time is added, and is per message',
    columns: [workload, 'messages/s', 'to ioredis', 'server CPU µs'],
    rows: contenders.map((contender) => [
      contender.name,
      1e6 / median(result.values(contender, 'elapsedUs')),
      redis === undefined ? null : result.ratio(redis, contender, 'elapsedUs'),
      median(result.values(contender, 'cpuUs')),
    ]),
  };
}
