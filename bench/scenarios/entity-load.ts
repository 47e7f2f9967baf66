/** The time and the client's memory for the first load of an entity with a long history. */

import { type System, startSystem } from '../entities/systems.ts';
import type { Calls } from '../entities/worker.ts';
import { Application } from '../measure/application.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { readPeakResidentBytes, readResidentBytes } from '../measure/usage.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MIB = 2 ** 20;
/** Each is also the id of its wallet. */
const HISTORY_LENGTHS = [settings.messages / 10, settings.messages];

export const entityLoad: Scenario = {
  name: 'entity-load',
  shows: 'the first load of an entity in a new process, from one node on disk',
  async run() {
    const system = await startSystem('entities');
    for (const length of HISTORY_LENGTHS) await system.wallets.create(`${length}`, length);
    const samples = await interleave(HISTORY_LENGTHS, settings.repeats, (length) =>
      measureLoad(system, length),
    );
    const rows = [...samples].map(([length, loads]) => [
      `${numberText(length)} events`,
      computeSpread(loads.map(({ elapsedMs }) => elapsedMs)),
      median(loads.map(({ beforeBytes }) => beforeBytes / MIB)),
      median(loads.map(({ peakBytes }) => peakBytes / MIB)),
    ]);
    const columns = ['first load', 'ms', "client's resident MiB before", 'its peak, MiB'];
    return { tables: [{ title: entityLoad.shows, columns, rows }] };
  },
};

async function measureLoad({ name, url }: System, historyLength: number) {
  const application = new Application<Calls>('entities/worker.ts');
  await application.call('connect', name, url);
  const beforeBytes = readResidentBytes(application.pid);
  const start = performance.now();
  await application.call('verifyBalance', name, `${historyLength}`, historyLength);
  const elapsedMs = performance.now() - start;
  const peakBytes = readPeakResidentBytes(application.pid);
  await application.stop();
  return { elapsedMs, beforeBytes, peakBytes };
}
