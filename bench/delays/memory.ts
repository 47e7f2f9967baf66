/** The memory of a master whose messages all wait for `delayMs`, and of one without the consumer. */

import { createClient } from '../consumers/log-queue.ts';
import { MEBIBYTE } from '../large-log/phases.ts';
import { restingBytes } from '../measure/memory.ts';
import { computeSpread, type Spread } from '../measure/statistics.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Aim, Part } from '../tags/compare.ts';
import { Master } from '../tags/master.ts';
import { LONG_DELAY_MS, NAME, requireDelayed } from './cluster.ts';

const TAG = 'placed';
const REST_MS = 300;
/** The heap monitor works only on Node.js. */
const hasMonitor = settings.runtime[0]?.endsWith('node') ?? false;
const MONITOR = hasMonitor ? ['--expose-gc', '--import', './bench/targets/heap-monitor.ts'] : [];
/** Memory varies little between runs. */
const REPEATS = settings.isQuick ? 1 : 3;

interface Variant {
  readonly name: string;
  /** Null for no consumer. A consumer with `delayMs` has a waiting worker. */
  readonly options: { readonly tags?: string[]; readonly delayMs?: number } | null;
}

const WITHOUT: Variant = { name: 'without a consumer', options: null };
const DELAYED: readonly Variant[] = [
  { name: 'delayMs', options: { delayMs: LONG_DELAY_MS } },
  { name: 'delayMs and a filter', options: { tags: [TAG], delayMs: LONG_DELAY_MS } },
];
/** Shows what a filter costs by itself. */
const FILTERED: Variant = { name: 'a filter, no delay and no worker', options: { tags: [TAG] } };

/** In MiB. */
interface Usage {
  readonly resident: number;
  /** The heap and the buffers after a garbage collection, without the log's shared memory; NaN on Bun. */
  readonly live: number;
}

export async function measureMemory(): Promise<Part> {
  const variants = [WITHOUT, ...DELAYED, FILTERED];
  const rounds: ReadonlyMap<Variant, Usage>[] = [];
  while (rounds.length < REPEATS) {
    const round = new Map<Variant, Usage>();
    for (const variant of variants) round.set(variant, await measureMaster(variant));
    rounds.push(round);
  }
  const summarize = (variant: Variant, compute: (usage: Usage, base: Usage) => number): Spread =>
    computeSpread(
      rounds.map((round) => compute(round.get(variant) as Usage, round.get(WITHOUT) as Usage)),
    );
  const messages = `${numberText(settings.messages)} messages`;
  const aims = DELAYED.map(
    (variant): Aim => [
      `resident memory for ${messages} with ${variant.name}, to without the consumer`,
      summarize(variant, (usage, base) => usage.resident / base.resident),
      'at most 1',
    ],
  );
  const table = {
    title: `a master without secondaries whose ${messages} are all unfinished`,
    columns: ['', 'resident MiB', 'added MiB after a garbage collection'],
    rows: variants.map((variant) => [
      variant.name,
      summarize(variant, ({ resident }) => resident),
      summarize(variant, (usage, base) => usage.live - base.live),
    ]),
  };
  return { aims, tables: [table] };
}

async function measureMaster({ options }: Variant): Promise<Usage> {
  const master = await Master.start({}, MONITOR);
  const log = createClient(master.process.port);
  const isDelayed = options?.delayMs !== undefined;
  const stopping = new AbortController();
  if (options !== null) await log.createConsumer(NAME, options);
  const worker = isDelayed && log.consume(NAME, { ...options, signal: stopping.signal }, () => {});
  const fillAndMeasure = async () => {
    await master.fillTo(settings.messages, () => [TAG]);
    if (isDelayed) requireDelayed(await log.consumer(NAME), settings.messages);
    const live = (await readLiveBytes(master)) / MEBIBYTE;
    return { live, resident: (await restingBytes(master.pid, REST_MS)) / MEBIBYTE };
  };
  const [usage] = await Promise.all([fillAndMeasure().finally(() => stopping.abort()), worker]);
  await master.stop();
  return usage;
}

async function readLiveBytes({ process: node }: Master): Promise<number> {
  if (!hasMonitor) return Number.NaN;
  node.signal('SIGUSR2');
  return (await node.waitForEvent('heap')).liveBytes as number;
}
