/**
 * The time until a new master has recovered a large log from its secondaries and accepts appends.
 */
import { fill, health, startCluster, startMaster } from '../measure/cluster.ts';
import { computeSpread } from '../measure/statistics.ts';
import { listFigures, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;

export const recovery: Scenario = {
  name: 'recovery',
  shows: `recovery of a new master from two secondaries with ${messages.toLocaleString('en-US')} messages of 100 bytes`,
  async run() {
    const { master, secondaries } = await startCluster(2);
    await fill(master, messages, 3);
    const ports = secondaries.map(({ port }) => port);
    const times: number[] = [];
    let current = master;
    for (let repetition = 0; repetition < settings.repeats; repetition += 1) {
      await current.kill();
      current = await startMaster(ports);
      const listening = await current.waitForEvent('listening');
      const recovered = await current.waitForEvent('recovered');
      times.push(recovered.at - listening.at);
      const { length } = await health(current);
      if (length !== messages) throw new Error(`the new master has ${length} messages`);
    }
    const label = `a new master recovers ${numberText(messages)} messages from its secondaries, ms`;
    return { tables: [listFigures(recovery.shows, { [label]: computeSpread(times) })] };
  },
};
