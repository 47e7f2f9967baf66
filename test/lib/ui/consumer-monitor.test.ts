/** The history of a consumer that its charts show. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';
import type { ConsumerSample } from '../../../src/lib/ui/data/consumer-monitor.js';
import type { ConsumerStatus } from '../../../src/lib/ui/data/responses.d.ts';

type Poll = [second: number, acked: number];

async function record(polls: Poll[]): Promise<ConsumerSample[]> {
  const { addSample } = await openPage({})('data/consumer-monitor.js');
  const history: ConsumerSample[] = [];
  for (const [second, acked] of polls)
    addSample(history, { backlog: 0, acked } as ConsumerStatus, second * 1000);
  return history;
}

describe('the throughput of a consumer', () => {
  // biome-ignore format: one case per line
  const table: [what: string, polls: Poll[], expected: number | undefined][] = [
    ['is the average of the last five seconds', [[0, 0], [1, 100], [5, 100], [6, 150]], 10],
    ['is unknown after a gap in the polls', [[0, 0], [60, 600]], undefined],
    ['is unknown when the count has fallen', [[0, 50], [1, 40]], undefined],
  ];
  for (const [what, polls, expected] of table)
    it(what, async () => assert.equal((await record(polls)).at(-1)?.ackedPerSecond, expected));

  it('is kept for ten minutes', async () => {
    const history = await record(Array.from({ length: 1000 }, (_, second) => [second, 0]));
    assert.equal(history.length, 601);
  });
});
