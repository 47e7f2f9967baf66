/** The longest event loop pause of a master that searches with the worst filter, and when idle. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MESSAGE } from '../large-log/disk-log.ts';
import { FINE_PAUSES, longestPauseDuring, MEASURING_PAUSES } from '../measure/pauses.ts';
import type { Part } from './compare.ts';
import { frequentTagsOf, WORST_FILTER } from './layout.ts';
import { Master } from './master.ts';

const AIM = 'longest stall under the worst filter, ms';

export async function measureStalls(messages: number): Promise<Part> {
  if (MEASURING_PAUSES.length === 0) return { aims: [[AIM, 'needs Node', '10']], tables: [] };
  const master = await Master.start(FINE_PAUSES, MEASURING_PAUSES);
  await master.fillTo(messages, frequentTagsOf);
  const measure = async (name: string, work: () => Promise<unknown>) => {
    const start = performance.now();
    const pause = await longestPauseDuring(master.process, work);
    return { name, elapsedMs: performance.now() - start, ...pause };
  };
  const query = WORST_FILTER.map((tags) => `tags=${tags.join(',')}`).join('&');
  const append = { message: MESSAGE, unless: { tags: WORST_FILTER }, w: 1 };
  const searches = [
    await measure('the first read, which builds the index', () => master.read(query, 0)),
    await measure('a second read', () => master.read(query, 0)),
    await measure('a conditional append', () => master.send('/messages', append)),
  ];
  const longestMs = Math.max(...searches.map(({ elapsedMs }) => elapsedMs));
  const idle = await measure('idle (the noise floor)', () => sleep(longestMs));
  await master.stop();

  const stalls = { searching: Math.max(...searches.map(({ total }) => total)), idle: idle.total };
  const table = {
    title: 'a filter of 32 alternatives with 16 frequent tags each, which matches no message',
    columns: ['', 'elapsed ms', 'longest stall ms', 'without waiting for a core'],
    rows: [...searches, idle].map((each) => [each.name, each.elapsedMs, each.total, each.onCpu]),
  };
  return { aims: [[AIM, stalls, '10']], tables: [table] };
}
