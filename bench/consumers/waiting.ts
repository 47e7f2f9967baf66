/** Consumers without a backlog: their cost for appends, and the time until a waiting worker has a message. */

import { EventEmitter, once, setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReplicatedLogClient } from '../../src/client.ts';
import { CONSUMERS_MAX } from '../../src/lib/consumers/limits.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { startCluster } from '../measure/cluster.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { settings } from '../settings.ts';
import { Comparison, type Contender, type Part, ROUNDS } from '../tags/compare.ts';
import { createClient, keyTag } from './log-queue.ts';

const [APPENDS, SAMPLES] = settings.isQuick ? [50, 10] : [250, 40];
const WARM_UP_APPENDS = settings.isQuick ? 50 : 3000;
/** The time for new workers to open their long polls, in ms. No request reports open polls. */
const SETTLE_MS = 300;
/** Longer than the linger of replication, so that each sample finds an idle cluster. */
const PAUSE_MS = 12;

export async function measureWaiting(): Promise<Part[]> {
  const { master, pids } = await startCluster(2);
  const writer = createClient(master.port);
  for (let i = 0; i < WARM_UP_APPENDS; i += 1)
    await writer.append(MESSAGE, { w: 'majority', tags: [keyTag(i)] });
  return [await measureIdle(master.port, Object.values(pids)), await measureDelivery(master.port)];
}

async function measureIdle(port: number, pids: readonly number[]): Promise<Part> {
  const writer = createClient(port);
  const log = createClient(port);
  const names = Array.from({ length: CONSUMERS_MAX }, (_, i) => `idle-${i}`);
  const optionsOf = (name: string) => ({ tags: [name], from: 'end' as const });
  let appends = 0;
  const step = () => writer.append(MESSAGE, { w: 'majority', tags: [keyTag(appends++)] });
  const beside = (name: string, hasWorkers: boolean): Contender => ({
    name,
    pid: pids,
    step,
    async prepare() {
      await Promise.all(names.map((each) => log.createConsumer(each, optionsOf(each))));
      const stopping = new AbortController();
      const { signal } = stopping;
      setMaxListeners(0, signal);
      const workers = (hasWorkers ? names : []).map((each) =>
        log.consume(each, { ...optionsOf(each), signal }, () => {}),
      );
      await sleep(SETTLE_MS);
      return async () => {
        stopping.abort();
        await Promise.all(workers);
        await Promise.all(names.map((each) => log.deleteConsumer(each)));
      };
    },
  });
  // It pauses too, so that all slices begin on an idle cluster.
  const prepare = () => sleep(SETTLE_MS, async () => {});
  const alone = { name: 'without consumers', pid: pids, step, prepare };
  const idle = [
    beside(`beside ${CONSUMERS_MAX} idle consumers`, false),
    beside(`beside ${CONSUMERS_MAX} idle consumers with waiting workers`, true),
  ];
  const result = await Comparison.run([alone, ...idle], APPENDS);
  return {
    aims: idle.map((each) => [
      `server CPU of an append ${each.name}, to without`,
      result.ratio(each, alone),
      'at most 1.1',
    ]),
    tables: [result.table('one append at a time at majority; the CPU time of three servers')],
  };
}

/** Calls `onMessage` for each message from the seq `from` on, until the signal aborts. */
type Receiver = (
  log: ReplicatedLogClient,
  options: { readonly from: number; readonly signal: AbortSignal },
  onMessage: () => void,
) => Promise<void>;

const tail: Receiver = async (log, options, onMessage) => {
  try {
    for await (const _ of log.tail({ ...options, readConcern: 'majority' })) onMessage();
  } catch (error) {
    if (!options.signal.aborted) throw error;
  }
};

const worker: Receiver = async (log, options, onMessage) => {
  await log.consume('waiting', options, onMessage);
  await log.deleteConsumer('waiting');
};

async function measureDelivery(port: number): Promise<Part> {
  const [tailMs, workerMs]: [number[], number[]] = [[], []];
  for (let round = 0; round <= ROUNDS; round += 1) {
    for (const receiver of round % 2 === 0 ? [tail, worker] : [worker, tail]) {
      const ms = await medianDelayMs(port, receiver);
      if (round > 0) (receiver === tail ? tailMs : workerMs).push(ms);
    }
  }
  const ratio = computeSpread(workerMs.map((ms, round) => ms / (tailMs[round] as number)));
  const table = {
    title: 'the time from the call of append until another client has the message',
    columns: ['', 'median ms', 'ratio'],
    rows: [
      ['a tail at majority', computeSpread(tailMs), 1],
      ['the handler of a waiting worker', computeSpread(workerMs), ratio],
    ],
  };
  return {
    aims: [['time from an append to its handler, to a tail at majority', ratio, 'at most 2']],
    tables: [table],
  };
}

async function medianDelayMs(port: number, receiver: Receiver): Promise<number> {
  const writer = createClient(port);
  const from = (await writer.health()).length + 1;
  const stopping = new AbortController();
  const arrivals = new EventEmitter();
  const running = receiver(createClient(port), { from, signal: stopping.signal }, () => {
    arrivals.emit('message', performance.now());
  });
  const sample = async () => {
    await sleep(PAUSE_MS);
    const sentAt = performance.now();
    const arrival = once(arrivals, 'message');
    const [[arrivedAt]] = await Promise.all([arrival, writer.append(MESSAGE, { w: 'majority' })]);
    return arrivedAt - sentAt;
  };
  const delaysMs: number[] = [];
  const sampleAll = async () => {
    // The first message may arrive before the receiver is waiting.
    await sample();
    while (delaysMs.length < SAMPLES) delaysMs.push(await sample());
  };
  await Promise.all([running, sampleAll().finally(() => stopping.abort())]);
  return median(delaysMs);
}
