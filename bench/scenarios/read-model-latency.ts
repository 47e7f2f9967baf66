/** A command, `caughtUp` and a query, beside Emmett's command with an inline projection and the same query. */
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median, quantile } from '../measure/statistics.ts';
import { startSystem } from '../read-models/systems.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const WALLETS = settings.isQuick ? 5 : 60;
const HISTORY_LENGTH = 10;
const COMMANDS_PER_WALLET = 5;

/** `isProjecting` describes the process that sends the commands. The first row is the baseline. */
const ROWS = [
  { label: 'Emmett, inline', name: 'Emmett', isProjecting: true, hasOtherFollower: false },
  {
    label: 'a follower in the same process',
    name: 'replicated-log',
    isProjecting: true,
    hasOtherFollower: false,
  },
  {
    label: 'in another process',
    name: 'replicated-log',
    isProjecting: false,
    hasOtherFollower: true,
  },
  { label: 'in both', name: 'replicated-log', isProjecting: true, hasOtherFollower: true },
] as const;

export const readModelLatency: Scenario = {
  name: 'read-model-latency',
  shows: 'a command, and a query that returns its effect; needs PEERS=1',
  async run({ peers }) {
    if (!peers.has('postgres')) return { tables: [] };
    const subjects = [];
    for (const { label, name, isProjecting, hasOtherFollower } of ROWS) {
      const { startApplication } = await startSystem(name);
      if (hasOtherFollower) await startApplication({ isProjecting: true });
      subjects.push({ label, application: await startApplication({ isProjecting }) });
    }
    const samples = await interleave(
      subjects,
      settings.times.repetitions,
      async ({ application }) => {
        const ids = await application.call('createWallets', WALLETS, HISTORY_LENGTH);
        return application.call('timeCommands', ids, HISTORY_LENGTH, COMMANDS_PER_WALLET);
      },
    );
    const [baseline = []] = samples.values();
    const rows = [...samples].map(([{ label }, repetitions]) => [
      label,
      median(repetitions.flat()),
      quantile(repetitions.flat(), 0.99),
      repetitions === baseline
        ? null
        : computeRatios(baseline.map(median), repetitions.map(median)),
    ]);
    const columns = ['a command and its query', 'p50 ms', 'p99 ms', 'to Emmett'];
    return { tables: [{ title: readModelLatency.shows, columns, rows }] };
  },
};
