/**
 * A log on disk that is much larger than a node's cache: start, memory, appends, cold reads and
 * catch-up, compared with NATS JetStream. `bench/README.md` describes the method.
 */
import { JetStreamLog } from '../large-log/jetstream.ts';
import { buildPackage, MasterLog, onDisk } from '../large-log/master.ts';
import { type Figures, measureLog, measureStarts } from '../large-log/phases.ts';
import { requireDiskSpace } from '../large-log/plan.ts';
import { type Cell, numberText, type Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** Even a quick run must seal a segment. */
const MESSAGES = settings.isQuick ? 200_000 : 500_000;

const ROWS: readonly [name: string, value: (figures: Figures) => number][] = [
  ['start when empty: CPU s', ({ emptyStart }) => emptyStart.cpuMs / 1000],
  ['start: CPU s', ({ start }) => start.cpuMs / 1000],
  ['resident MiB after the start when empty', ({ emptyStart }) => emptyStart.residentMiB],
  ['resident MiB after the start', ({ start }) => start.residentMiB],
  ['peak MiB while appending', ({ append }) => append.peakMiB],
  ['peak MiB while reading everything', ({ sequentialRead }) => sequentialRead.peakMiB],
  ['peak MiB during catch-up: master', ({ catchUp }) => catchUp.peakMiB],
  ['peak MiB during catch-up: secondary', ({ catchUp }) => catchUp.secondaryPeakMiB],
  ['append: CPU µs', ({ append }) => append.cpuMs * 1000],
  ['cold sequential read: CPU µs per message', ({ sequentialRead }) => sequentialRead.cpuMs * 1000],
  ['random read: CPU ms', ({ randomRead }) => randomRead.cpuMs],
  ['filling an empty secondary: CPU s of both sides', ({ catchUp }) => catchUp.cpuMs / 1000],
  ['filling an empty secondary: s', ({ catchUp }) => catchUp.elapsedMs / 1000],
];

export const largeLog: Scenario = {
  name: 'large-log',
  shows: `a log on disk with ${numberText(MESSAGES)} messages of 100 bytes, each with an idempotency key`,
  async run({ peers }) {
    // Each system stores the log twice.
    const copies = 2 + (peers.has('nats') ? 2 : 0) + (settings.withTenfold ? 9 : 0);
    requireDiskSpace(settings.diskDirectory, copies * MESSAGES);
    buildPackage();

    const log = await MasterLog.start(onDisk());
    const ours = await measureLog(log, MESSAGES);
    const tables = settings.withTenfold ? [await tenfold(log, ours)] : [];
    await log.stop();
    const nats = peers.has('nats') ? await measureLog(await JetStreamLog.start(), MESSAGES) : null;
    return { tables: [comparison(ours, nats), ...tables] };
  },
};

function comparison(ours: Figures, nats: Figures | null): Table {
  const natsColumns = nats === null ? [] : ['NATS', 'to NATS'];
  const rows = ROWS.map(([name, value]): Cell[] => {
    const natsCells = nats === null ? [] : [value(nats), value(ours) / value(nats)];
    return [name, value(ours), ...natsCells];
  });
  return { title: largeLog.shows, columns: ['', 'replicated-log', ...natsColumns], rows };
}

async function tenfold(log: MasterLog, { start, firstKey }: Figures): Promise<Table> {
  await log.restart();
  await log.fillTo(10 * MESSAGES);
  const { cpuMs, residentMiB } = await measureStarts(log, firstKey);
  return {
    title: 'the same log with ten times as many messages',
    columns: ['', `${numberText(10 * MESSAGES)} messages`, `to ${numberText(MESSAGES)}`],
    rows: [
      ['start: CPU s', cpuMs / 1000, cpuMs / start.cpuMs],
      ['resident MiB after the start', residentMiB, residentMiB / start.residentMiB],
    ],
  };
}
