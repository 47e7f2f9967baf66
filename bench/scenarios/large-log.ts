/**
 * A log on disk that is much larger than a node's cache: start, memory, appends, cold reads and
 * catch-up, compared with NATS JetStream. `docs/benchmark.md` describes the method.
 */
import { JetStreamLog } from '../large-log/jetstream.ts';
import { buildPackage, MasterLog, onDisk } from '../large-log/master.ts';
import {
  type Figures,
  MEBIBYTE,
  measureAppends,
  measureLog,
  measureStarts,
} from '../large-log/phases.ts';
import { requireDiskSpace } from '../large-log/plan.ts';
import { computeSpread } from '../measure/statistics.ts';
import { readResidentBytes } from '../measure/usage.ts';
import { type Cell, numberText, type Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Context, Scenario } from './scenario.ts';

/** Even a quick run must seal a segment. */
const MESSAGES = settings.isQuick ? 200_000 : 5_000_000;
const READER_ROUNDS = settings.isQuick ? 2 : 3;
const CONCURRENT_APPENDS = 16;

const ROWS: readonly [name: string, value: (figures: Figures) => number][] = [
  ['start when empty: CPU s', ({ emptyStart }) => emptyStart.cpuMs / 1000],
  ['start: CPU s', ({ start }) => start.cpuMs / 1000],
  ['start: CPU, to an empty node', ({ start, emptyStart }) => start.cpuMs / emptyStart.cpuMs],
  ['resident MiB after the start when empty', ({ emptyStart }) => emptyStart.residentMiB],
  ['resident MiB after the start', ({ start }) => start.residentMiB],
  ['peak MiB while appending', ({ append }) => append.peakMiB],
  ['peak MiB while reading everything', ({ sequentialRead }) => sequentialRead.peakMiB],
  ['peak MiB during catch-up: master', ({ catchUp }) => catchUp.peakMiB],
  ['peak MiB during catch-up: secondary', ({ catchUp }) => catchUp.secondaryPeakMiB],
  ['append: CPU µs', ({ append }) => append.cpuMs * 1000],
  ['cold sequential read: CPU µs per message', ({ sequentialRead }) => sequentialRead.cpuMs * 1000],
  ['cold sequential read: s', ({ sequentialRead }) => (sequentialRead.elapsedMs * MESSAGES) / 1000],
  ['cold random read: CPU ms', ({ randomRead }) => randomRead.cpuMs],
  ['cold random read: ms', ({ randomRead }) => randomRead.elapsedMs],
  ['filling an empty secondary: CPU s of both sides', ({ catchUp }) => catchUp.cpuMs / 1000],
  ['filling an empty secondary: s', ({ catchUp }) => catchUp.elapsedMs / 1000],
];

export const largeLog: Scenario = {
  name: 'large-log',
  shows: `a log on disk with ${numberText(MESSAGES)} messages of 100 bytes, each with an idempotency key`,
  // Restarts and NATS elections take as long in a quick run as in a full one.
  timeoutFactor: settings.withTenfold ? 5 : 3,
  async run({ load, peers }) {
    // Each system stores the log twice, and the latency rounds append up to one more log.
    const copies = 3 + (peers.has('nats') ? 2 : 0) + (settings.withTenfold ? 9 : 0);
    requireDiskSpace(settings.diskDirectory, copies * MESSAGES);
    buildPackage();

    const log = await MasterLog.start(onDisk());
    const ours = await measureLog(log, MESSAGES);
    await log.restart();
    const tables = [await appendLatency(load, log)];
    if (settings.withTenfold) tables.push(await tenfold(log, ours));
    await log.stop();
    tables.push(await withoutDisk());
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

/** Alternates between appends alone and appends that last for one read of the whole log. */
async function appendLatency(load: Context['load'], log: MasterLog): Promise<Table> {
  const { warmUpMs, firstMs } = settings.times;
  const request = { library: 'client', w: 1 } as const;
  const spec = { port: log.port, request, connections: CONCURRENT_APPENDS, warmUpMs };
  await load.run({ ...spec, measureMs: firstMs }, {});
  const alone: number[] = [];
  const withReader: number[] = [];
  for (let round = 0; round < READER_ROUNDS; round += 1) {
    alone.push((await load.run({ ...spec, measureMs: firstMs }, {})).p99);
    const appends = await load.begin({ ...spec, measureMs: null }, {});
    await log.read(MESSAGES);
    withReader.push((await appends.end()).p99);
  }
  const ratios = withReader.map((ms, round) => ms / (alone[round] as number));
  return {
    title: `${CONCURRENT_APPENDS} concurrent appends through the typed client, w=1`,
    columns: ['', 'p99 ms', 'to appends alone'],
    rows: [
      ['alone', computeSpread(alone), 1],
      [
        'while another client reads the whole cold log',
        computeSpread(withReader),
        computeSpread(ratios),
      ],
    ],
  };
}

async function tenfold(log: MasterLog, { start, firstKey }: Figures): Promise<Table> {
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

/** Figures to compare between versions: the storage code must not affect a node without a disk. */
async function withoutDisk(): Promise<Table> {
  const count = MESSAGES / 5;
  const log = await MasterLog.start({});
  const { cpuMs } = await measureAppends(log, count);
  const residentMiB = readResidentBytes(log.pid) / MEBIBYTE;
  await log.stop();
  return {
    title: `a master without a disk, ${numberText(count)} of the same appends`,
    columns: ['CPU µs per append', 'resident MiB'],
    rows: [[cpuMs * 1000, residentMiB]],
  };
}
