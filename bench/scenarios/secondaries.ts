/** The effect of more secondaries, and of a hung secondary. */
import { startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

export const secondaries: Scenario = {
  name: 'secondaries',
  shows: '100-byte appends, w=2, 64 connections: more secondaries, or one paused by SIGSTOP',
  async run({ load }) {
    const hung = await startCluster(2);
    hung.secondaries[1]?.pause();
    const clusters = {
      '2 secondaries': await startCluster(2),
      '4 secondaries': await startCluster(4),
      '2 secondaries, one hung': hung,
    };
    const targets = Object.entries(clusters).map(([variant, { master, pids }]) =>
      appending('w=2', { port: master.port, pids }, { w: 2, variant }),
    );
    const repetitions = await alternate(load, targets, settings.times);
    return {
      tables: [loadTable(secondaries.shows, repetitions, { ratio: variantOf('2 secondaries') })],
    };
  },
};
