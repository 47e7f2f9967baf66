/** The time of a rebuild, beside Emmett's projector. Ours is the mean of two rebuilds, and Emmett's is measured once. */
import { prepareRebuilds } from '../read-models/systems.ts';
import { type Cell, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const EVENTS = settings.isQuick ? 2000 : 100_000;
const HISTORY_LENGTH = 100;
/** The first is the default of both systems. */
const BATCH_SIZES = [100, 1000];

export const readModelRebuild: Scenario = {
  name: 'read-model-rebuild',
  shows: 'a rebuild of a table in Postgres, with one statement per event; needs PEERS=1',
  async run({ peers }) {
    if (!peers.has('postgres')) return { tables: [] };
    const runOurs = await prepareRebuilds('replicated-log', EVENTS, HISTORY_LENGTH);
    const runEmmett = await prepareRebuilds('Emmett', EVENTS, HISTORY_LENGTH);
    const rows: Cell[][] = [];
    for (const size of BATCH_SIZES) {
      const timeOurs = () =>
        runOurs((application) => application.call('timeRebuild', size, 'each', 'project'));
      // This order cancels a steady drift of the machine's speed.
      const first = await timeOurs();
      const emmett = await runEmmett((application) =>
        application.call('timeRebuild', size, 'each'),
      );
      const project = (first + (await timeOurs())) / 2;
      rows.push([`${numberText(size)} per transaction`, project, emmett, emmett / project]);
    }
    const columns = [
      `a rebuild of ${numberText(EVENTS)} events, s`,
      '`project`',
      'Emmett',
      'to Emmett',
    ];
    return { tables: [{ title: readModelRebuild.shows, columns, rows }] };
  },
};
