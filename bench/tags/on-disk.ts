/** Filtered reads of sealed segments, compared with one cold read per match. */
import { MESSAGE } from '../large-log/disk-log.ts';
import { onDisk } from '../large-log/master.ts';
import { numberText } from '../report/table.ts';
import { Comparison, type Part } from './compare.ts';
import { entityTag, type Layout, MATCHES, scatteredEntities } from './layout.ts';
import { Master } from './master.ts';

/** Few enough that no entity is read twice in a run. */
const STEPS = 50;

export async function measureOnDisk(layout: Layout): Promise<Part> {
  const env = onDisk();
  const writer = await Master.start(env);
  await writer.fillTo(layout.messages, (seq) => [layout.tagOf(seq)]);
  await writer.stop();

  const master = await Master.start(env);
  const nextEntity = scatteredEntities();
  const single = {
    name: 'one read per match',
    pid: master.pid,
    async step() {
      for (const seq of layout.seqsOf(nextEntity())) {
        const text = await master.send(`/messages/${seq}`);
        if (!text.includes(MESSAGE)) throw new Error(`message ${seq} has the wrong text`);
      }
    },
  };
  const filtered = {
    name: 'all matches of a tag',
    pid: master.pid,
    step: () => master.read(`tags=${entityTag(nextEntity())}`, MATCHES),
  };
  const start = performance.now();
  await filtered.step();
  const firstMs = performance.now() - start;
  const result = await Comparison.run([single, filtered], STEPS);
  await master.stop();

  const among = `among ${numberText(layout.messages)} on disk`;
  const table = result.table(`reading 10 cold messages ${among}`);
  const first = ['the first filtered read after the start', null, null, 1000 * firstMs, null];
  return {
    aims: [[`10 matches ${among}, to one cold read each`, result.ratio(filtered, single), '1.5']],
    tables: [{ ...table, rows: [...table.rows, first] }],
  };
}
