/** The cost of a delivery with `delayMs`, while a million later messages are not due yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { startLogWorkers } from '../consumers/log-queue.ts';
import { drain, type OnMessage } from '../consumers/queue.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { Comparison, type Contender, type Part } from '../tags/compare.ts';
import { DelayCluster, NAME, requireDelayed } from './cluster.ts';

/** The messages of one slice. Every slice replays the same ones. */
const MESSAGES = settings.isQuick ? 5000 : 40_000;
/** One slice is too short for V8 to optimize a node's code. */
const WARM_UP_SLICES = settings.isQuick ? 0 : 3;
/** The time between the due messages and the waiting ones, in ms. A longer slice fails the scenario. */
const GAP_MS = settings.isQuick ? 4000 : 10_000;
const TAG = 'placed';

export async function measureDelivery(): Promise<Part> {
  const [plainCluster, delayedCluster] = [await DelayCluster.start(), await DelayCluster.start()];
  await delayedCluster.fill(MESSAGES, TAG);
  const dueTime = Date.now();
  await Promise.all([plainCluster.fill(MESSAGES, TAG), sleep(GAP_MS)]);
  await delayedCluster.fill(settings.messages, TAG);

  const plain = createContender('without a delay', plainCluster, 0, () => 0);
  const delayed = createContender(
    `with delayMs and ${numberText(settings.messages)} messages waiting`,
    delayedCluster,
    settings.messages,
    () => Date.now() - dueTime,
  );
  for (let slice = 0; slice < WARM_UP_SLICES; slice += 1) {
    for (const contender of [plain, delayed]) {
      const finish = await contender.prepare();
      await contender.step();
      await finish();
    }
  }
  const result = await Comparison.run([plain, delayed], 1, MESSAGES);
  const aim = `server CPU of a delivery ${delayed.name}, to one without a delay`;
  return {
    aims: [[aim, result.ratio(delayed, plain), 'at most 1.2']],
    tables: [
      result.table(`one of ${numberText(MESSAGES)} deliveries; the CPU time of three servers`),
    ],
  };
}

/** @param computeDelayMs returns the delay with which the first `MESSAGES` are due now, and no others */
function createContender(
  name: string,
  { log, port, pids }: DelayCluster,
  waiting: number,
  computeDelayMs: () => number,
): Required<Contender> {
  const options = { tags: [TAG] };
  const startWorkers = (onMessage: OnMessage) => startLogWorkers(port, NAME, options, onMessage);
  let stopWorkers = async () => {};
  return {
    name,
    pid: pids,
    async prepare() {
      await log.createConsumer(NAME, { ...options, delayMs: computeDelayMs() });
      await log.resetConsumer(NAME, { from: 1 });
      return async () => {
        await stopWorkers();
        requireDelayed(await log.consumer(NAME), waiting);
      };
    },
    async step() {
      stopWorkers = await drain({ startWorkers }, MESSAGES);
    },
  };
}
