/**
 * Commands on entities, beside `events.decide`, Emmett and plain SQL. `docs/internals/benchmark.md`
 * describes the method. `ENTITIES_ONLY=1` omits those three, for tuning.
 */
import { randomUUID } from 'node:crypto';
import { isOn } from '../../harness/support/settings.ts';
import type { SystemName } from '../entities/clients.ts';
import type { CommandCounts, CommandSlice } from '../entities/commands.ts';
import { ON_POSTGRES, type System, startSystem } from '../entities/systems.ts';
import { verifyBalance } from '../entities/wallets.ts';
import type { Calls } from '../entities/worker.ts';
import { Application } from '../measure/application.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 1 : 3;
const SLICE_MS = settings.isQuick ? 200 : 1000;
const PROCESSES = 3;
const RATIOS: readonly (readonly [SystemName, SystemName])[] = [
  ['entities', 'Emmett'],
  ['with ids', 'Emmett'],
  ['entities', 'plain SQL'],
];

/** `callers` and `limit` apply to each process. */
interface Workload extends Omit<CommandSlice, 'ids'> {
  readonly walletCount: number;
  readonly historyLength: number;
  readonly processes: number;
}

type Sample = Omit<CommandCounts, 'charges'>;

/** A fixed number of commands gives all systems the same histories, and the same share of first loads. */
const MANY = {
  walletCount: 200,
  historyLength: 10,
  processes: 1,
  limit: { commands: settings.isQuick ? 200 : 1000 },
};
const ONE = { walletCount: 1, historyLength: 10, processes: 1, limit: { ms: SLICE_MS } };

const ROWS: Record<string, Workload> = {
  '200 entities of 10 events, one at a time': { ...MANY, callers: 1 },
  'the same, 32 at once': { ...MANY, callers: 32 },
  'one entity of 10,000 events': { ...ONE, historyLength: 10_000, callers: 1 },
  'one entity, 30 at once': { ...ONE, callers: 30 },
  'the same from three processes': {
    ...ONE,
    processes: PROCESSES,
    callers: 30 / PROCESSES,
    // A whole cycle of the pauses with which entities yield to other processes.
    limit: { ms: 2 * SLICE_MS },
  },
};

export const entities: Scenario = {
  name: 'entities',
  shows: 'commands that check a balance and store an event, on one server that syncs each write',
  async run({ peers }) {
    const names = selectSystems(peers.has('postgres'));
    const applications = Array.from(
      { length: PROCESSES },
      () => new Application<Calls>('entities/worker.ts'),
    );
    const systems: System[] = [];
    for (const name of names) {
      const system = await startSystem(name);
      for (const application of applications) await application.call('connect', name, system.url);
      systems.push(system);
    }
    const compared = RATIOS.filter(([, peer]) => names.includes(peer));
    const rows: Cell[][] = [];
    for (const [label, workload] of Object.entries(ROWS)) {
      if (!settings.rows.test(label)) continue;
      const samples = await interleave(systems, REPETITIONS, (system) =>
        runSlice(system, applications, workload),
      );
      const list = (name: SystemName, field: keyof Sample) =>
        [...samples]
          .flatMap(([system, repetitions]) => (system.name === name ? repetitions : []))
          .map((sample) => sample[field]);
      const rates = names.map((name) => median(list(name, 'perSecond')));
      const ratios = compared.map(([name, peer]) =>
        computeRatios(list(name, 'perSecond'), list(peer, 'perSecond')),
      );
      rows.push([label, ...rates, ...ratios]);
      if (workload.processes > 1) {
        const waitsMs = names.map((name) => Math.max(...list(name, 'longestWaitMs')));
        rows.push(['their longest wait, ms', ...waitsMs, ...compared.map(() => null)]);
      }
    }
    const columns = ['commands/s', ...names, ...compared.map((pair) => pair.join(' to '))];
    return { tables: [{ title: entities.shows, columns, rows }] };
  },
};

function selectSystems(hasPostgres: boolean): SystemName[] {
  if (isOn('ENTITIES_ONLY')) return ['entities', 'with ids'];
  return ['entities', 'with ids', 'events.decide', ...(hasPostgres ? ON_POSTGRES : [])];
}

/** Each slice has new wallets, so it includes their first loads. Throws if a final balance is wrong. */
async function runSlice(
  { name, wallets }: System,
  applications: readonly Application<Calls>[],
  { walletCount, historyLength, processes, callers, limit }: Workload,
): Promise<Sample> {
  const ids = Array.from({ length: walletCount }, () => randomUUID());
  await Promise.all(ids.map((id) => wallets.create(id, historyLength)));
  await wallets.analyze?.();
  const counts = await Promise.all(
    applications
      .slice(0, processes)
      .map((each) => each.call('runCommands', name, { ids, callers, limit })),
  );
  for (const id of ids) {
    const expected = counts.reduce((sum, { charges }) => sum + (charges[id] ?? 0), historyLength);
    await verifyBalance(wallets, id, expected);
  }
  return {
    perSecond: counts.reduce((sum, { perSecond }) => sum + perSecond, 0),
    longestWaitMs: Math.max(...counts.map(({ longestWaitMs }) => longestWaitMs)),
  };
}
