/** The cost of an append beside a consumer that has as many snoozed messages as it may. */
import { OPEN_MAX } from '../../src/lib/consumers/limits.ts';
import { keyTag } from '../consumers/log-queue.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { Comparison, type Contender, type Part } from '../tags/compare.ts';
import { DelayCluster, LONG_DELAY_MS, NAME, requireDelayed } from './cluster.ts';

const APPENDS = settings.isQuick ? 50 : 500;
const WARM_UP_APPENDS = settings.isQuick ? 50 : 3000;
const TAG = 'reminder';
const OPTIONS = { tags: [TAG] };
const PULL = `/consumers/${NAME}/pull`;

export async function measureSnoozed(): Promise<Part> {
  const acked = await startSettled((ids) => ({ ack: ids }));
  const snoozed = await startSettled((ids) => ({
    snooze: ids.map((id, index) => ({ id, retryMs: LONG_DELAY_MS + index })),
  }));
  const without = createContender('without snoozed messages', acked);
  const beside = createContender(`beside ${numberText(OPEN_MAX)} snoozed messages`, snoozed);
  const compare = async () => {
    for (let i = 0; i < WARM_UP_APPENDS; i += 1) await Promise.all([without.step(), beside.step()]);
    return Comparison.run([without, beside], APPENDS);
  };
  const stopping = new AbortController();
  const workers = [acked, snoozed].map(({ log }) =>
    log.consume(NAME, { ...OPTIONS, signal: stopping.signal }, () => {}),
  );
  const [result] = await Promise.all([compare().finally(() => stopping.abort()), ...workers]);
  requireDelayed(await acked.log.consumer(NAME), 0);
  requireDelayed(await snoozed.log.consumer(NAME), OPEN_MAX);
  const aim = `server CPU of an append ${beside.name}, to one without`;
  return {
    aims: [[aim, result.ratio(beside, without), 'at most 1.1']],
    tables: [result.table('one append at a time at majority; the CPU time of three servers')],
  };
}

/** Starts a cluster whose consumer has delivered `OPEN_MAX` messages, and settles them all alike. */
async function startSettled(settle: (ids: string[]) => object): Promise<DelayCluster> {
  const cluster = await DelayCluster.start();
  await cluster.fill(OPEN_MAX, TAG);
  await cluster.log.createConsumer(NAME, OPTIONS);
  for (let ids: string[] = []; ; ) {
    const body = { ...settle(ids), max: 1000 };
    const { messages } = await cluster.post<{ messages: { id: string }[] }>(PULL, body);
    if (messages.length === 0) return cluster;
    ids = messages.map(({ id }) => id);
  }
}

function createContender(name: string, { log, pids }: DelayCluster): Contender {
  let appends = 0;
  const step = () => log.append(MESSAGE, { w: 'majority', tags: [keyTag(appends++)] });
  return { name, pid: pids, step };
}
