/** The time and the client's memory for the first load of an entity with a long history or a large state. */

import { connectCarts } from '../entities/carts.ts';
import { type System, startSystem } from '../entities/systems.ts';
import type { Calls } from '../entities/worker.ts';
import { Application } from '../measure/application.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { readPeakResidentBytes, readResidentBytes } from '../measure/usage.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MIB = 2 ** 20;
/** Each is also the id of its wallet. */
const HISTORY_LENGTHS = [settings.messages / 10, settings.messages];
const CART_EVENTS = settings.isQuick ? 5000 : 10_000;
const CART_SHAPES = [200, 5000].flatMap((items) =>
  (['Map', 'object'] as const).map((collection) => ({ collection, items, events: CART_EVENTS })),
);

/** A row of the table. `load` also verifies the state. */
interface Subject {
  readonly label: string;
  load(application: Application<Calls>): Promise<void>;
}

export const entityLoad: Scenario = {
  name: 'entity-load',
  shows: 'the first load of an entity in a new process, from one node on disk',
  async run() {
    const system = await startSystem('entities');
    for (const length of HISTORY_LENGTHS) await system.wallets.create(`${length}`, length);
    for (const shape of CART_SHAPES) await connectCarts(system.url).create(shape);
    const wallets = HISTORY_LENGTHS.map(
      (length): Subject => ({
        label: `${numberText(length)} events`,
        load: (application) => application.call('verifyBalance', system.name, `${length}`, length),
      }),
    );
    const carts = CART_SHAPES.map(
      (shape): Subject => ({
        label: `${numberText(shape.events)} events, ${numberText(shape.items)} items in one ${shape.collection}`,
        load: (application) => application.call('verifyCart', system.url, shape),
      }),
    );
    const samples = await interleave([...wallets, ...carts], settings.repeats, (subject) =>
      measureLoad(system, subject),
    );
    const rows = [...samples].map(([{ label }, loads]) => [
      label,
      computeSpread(loads.map(({ elapsedMs }) => elapsedMs)),
      median(loads.map(({ beforeBytes }) => beforeBytes / MIB)),
      median(loads.map(({ peakBytes }) => peakBytes / MIB)),
    ]);
    const columns = ['first load', 'ms', "client's resident MiB before", 'its peak, MiB'];
    return { tables: [{ title: entityLoad.shows, columns, rows }] };
  },
};

async function measureLoad({ name, url }: System, { load }: Subject) {
  const application = new Application<Calls>('entities/worker.ts');
  await application.call('connect', name, url);
  const beforeBytes = readResidentBytes(application.pid);
  const start = performance.now();
  await load(application);
  const elapsedMs = performance.now() - start;
  const peakBytes = readPeakResidentBytes(application.pid);
  await application.stop();
  return { elapsedMs, beforeBytes, peakBytes };
}
