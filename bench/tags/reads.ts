/** Filtered reads of a log on disk, compared with unfiltered reads. */
import { onDisk } from '../large-log/master.ts';
import { Comparison } from '../measure/compare.ts';
import type { Table } from '../report/table.ts';
import { entityTag, type Layout, MATCHES, scatteredEntities } from './layout.ts';
import { Master } from './master.ts';

/** Few enough that no entity is read twice in a run. */
const STEPS = 50;

export async function measureReads(layout: Layout): Promise<Table> {
  const env = onDisk();
  const writer = await Master.start(env);
  await writer.fillTo(layout.messages, (seq) => [layout.tagOf(seq)]);
  await writer.stop();

  const master = await Master.start(env);
  const nextEntity = scatteredEntities();
  const single = {
    name: 'one request for each, by seq',
    pid: master.pid,
    async step() {
      for (const seq of layout.seqsOf(nextEntity())) await master.send(`/messages/${seq}`);
    },
  };
  const filtered = {
    name: 'one request, by their tag',
    pid: master.pid,
    step: () => master.read(`tags=${entityTag(nextEntity())}`, MATCHES),
  };
  const result = await Comparison.run([single, filtered], STEPS);
  await master.stop();
  return result.table(`reading ${MATCHES} scattered messages from disk`);
}
