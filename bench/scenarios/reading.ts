/** The time to read a whole log in one response. */
import { readAll } from '../load/large-read.ts';
import { fill, startCluster } from '../measure/cluster.ts';
import { computeSpread } from '../measure/statistics.ts';
import { listFigures, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;

export const reading: Scenario = {
  name: 'reading',
  shows: `GET /messages of ${messages.toLocaleString('en-US')} messages of 100 bytes`,
  async run() {
    const { master } = await startCluster(0);
    await fill(master, messages, 1);
    const times: number[] = [];
    for (let repetition = 0; repetition < settings.repeats; repetition += 1)
      times.push((await readAll(master.port, `/messages?limit=${messages}`)).ms);
    const label = `reading ${numberText(messages)} messages in one response, ms`;
    return { tables: [listFigures(reading.shows, { [label]: computeSpread(times) })] };
  },
};
