/** The time of a relay's pass in Postgres, with two outboxes of which one is ten times as large. */
import pg from 'pg';
import { createClient } from '../consumers/log-queue.ts';
import { startCluster } from '../measure/cluster.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import { startPostgres } from '../peers/postgres.ts';
import { type Cell, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { LargeOutbox } from '../transactions/large-outbox.ts';
import type { Scenario } from './scenario.ts';

/** A slice is one pass. */
const REPETITIONS = settings.isQuick ? 5 : 50;
/** The due rows of each kind of pass. */
const PASSES = { 'nothing is due': 0, 'sending 100 rows, and deleting 100': 100 };

export const outboxGrowth: Scenario = {
  name: 'outbox-growth',
  shows: "the time of a relay's pass in Postgres, by the size of its table; needs PEERS=1",
  async run({ peers }) {
    if (!peers.has('postgres')) return { tables: [] };
    const pool = new pg.Pool({ connectionString: await startPostgres() });
    const log = createClient((await startCluster(0)).master.port);
    const outboxes = [
      await LargeOutbox.create(pool, log, settings.messages / 10),
      await LargeOutbox.create(pool, log, settings.messages),
    ];
    await pool.query('CHECKPOINT');
    const rows: Cell[][] = [];
    for (const [name, count] of Object.entries(PASSES)) {
      const times = await interleave(outboxes, REPETITIONS, (outbox) => outbox.measurePass(count));
      const [small = [], large = []] = times.values();
      rows.push([name, median(small), median(large), computeRatios(large, small)]);
    }
    for (const outbox of outboxes) await outbox.verify();
    const sizes = outboxes.map(({ size }) => `${numberText(size)} of each`);
    return {
      tables: [{ title: outboxGrowth.shows, columns: ['a pass, ms', ...sizes, 'ratio'], rows }],
    };
  },
};
