/** Write downtime seen by a client when the master is killed, hangs or transfers leadership. */
import { ReplicatedLogClient } from '../../src/client.ts';
import { type Member, type Members, startMembers } from '../measure/cluster.ts';
import { median } from '../measure/statistics.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 1 : 3;
/** How many appends must have succeeded after the fault. */
const APPENDS_AFTER = 10;

/** A fault of the master, and how to undo it. */
interface Fault {
  readonly name: string;
  inject(master: Member): Promise<unknown>;
  heal(master: Member): Promise<unknown>;
}

const FAULTS: readonly Fault[] = [
  {
    name: 'killed (SIGKILL)',
    inject: (master) => master.kill(),
    heal: (master) => master.start(),
  },
  {
    name: 'hung (SIGSTOP)',
    inject: async (master) => master.pause(),
    heal: async (master) => master.resume(),
  },
  {
    name: 'handed over',
    inject: ({ url }) => new ReplicatedLogClient({ nodes: [url] }).handOver(),
    heal: async () => {},
  },
];

export const failover: Scenario = {
  name: 'failover',
  shows: `the longest append at w=majority during a failover of three members, ${REPETITIONS} repetitions per fault`,
  async run() {
    const members = await startMembers(3);
    const rows: Cell[][] = [];
    for (const fault of FAULTS) {
      const times: number[] = [];
      for (let repetition = 0; repetition < REPETITIONS; repetition += 1)
        times.push(await longestAppend(members, fault));
      rows.push([fault.name, median(times), Math.max(...times)]);
    }
    const columns = ['the master is', 'median ms', 'worst ms'];
    return { tables: [{ title: failover.shows, columns, rows }] };
  },
};

/** Injects the fault while a client appends sequentially. Returns the longest append, in ms. */
async function longestAppend(members: Members, { inject, heal }: Fault): Promise<number> {
  const master = await members.waitUntilHealthy();
  const client = new ReplicatedLogClient({ nodes: members.urls });
  const append = () => client.append('x'.repeat(100), { w: 'majority' });
  await append();
  let isInjected = false;
  let longestMs = 0;
  const keepAppending = async () => {
    for (let left = APPENDS_AFTER; left > 0; left -= isInjected ? 1 : 0) {
      const start = performance.now();
      await append();
      longestMs = Math.max(longestMs, performance.now() - start);
    }
  };
  const injecting = inject(master).finally(() => {
    isInjected = true;
  });
  await Promise.all([injecting, keepAppending()]);
  await heal(master);
  return longestMs;
}
