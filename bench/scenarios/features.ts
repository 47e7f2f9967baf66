/** Every feature through each interface, on one node and on three members. `bench/README.md` describes the method. */
import { buildCliFeatures } from '../features/cli.ts';
import { type Deployment, LARGE_LOG_MESSAGES, startDeployments } from '../features/deployments.ts';
import { ETCD_FEATURE } from '../features/etcd.ts';
import type { Feature, Session } from '../features/feature.ts';
import { CLIENT_FEATURES } from '../features/javascript.ts';
import { startPostgresFeatures } from '../features/postgres.ts';
import { PYTHON_FEATURES } from '../features/python.ts';
import { listSecondaryFeatures } from '../features/secondary.ts';
import { STREAM_FEATURE } from '../features/stream.ts';
import { CALLER_COUNTS, COLUMNS, createRow } from '../features/table.ts';
import { WALLET_FEATURES } from '../features/wallets.ts';
import { interleave } from '../measure/repetitions.ts';
import { findPythonVersion } from '../peers/python.ts';
import { type Cell, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Context, Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 1 : 5;
/** The limit of calls keeps the small logs small. */
const SLICE = settings.isQuick
  ? { leadInMs: 0, ms: 30, callsMax: 128 }
  : { leadInMs: 200, ms: 100, callsMax: 1000 };
const WARM_UP = settings.isQuick ? SLICE : { ...SLICE, ms: 300, callsMax: 3000 };
/**
 * The nodes and the client need about 700 single calls to optimize a feature's code, which is seconds
 * for a job. The first row of each feature makes them, and the other rows share its nodes.
 */
const FIRST_WARM_UP = settings.isQuick ? SLICE : { ...SLICE, ms: 4000, callsMax: 700 };

/** A feature on one deployment. */
interface Run {
  readonly feature: Feature;
  readonly deployment: Deployment;
  readonly session: Session;
  readonly callerCounts: readonly number[];
  calls: number;
}

export const features: Scenario = {
  name: 'features',
  shows: `each feature on one node and on three members, with a small log and one of ${numberText(LARGE_LOG_MESSAGES)} messages`,
  async run({ peers }) {
    const all = (await listFeatures(peers)).filter(({ name, through }) =>
      settings.rows.test(`${name} ${through}`),
    );
    const deployments = await startDeployments();
    const rows: Cell[][] = [];
    for (const group of Map.groupBy(all, ({ name }) => name).values())
      rows.push(...(await measureRows(group, deployments)));
    return { tables: [{ title: features.shows, columns: COLUMNS, rows }] };
  },
};

async function listFeatures(peers: Context['peers']): Promise<Feature[]> {
  const hasPython = findPythonVersion() !== undefined;
  if (!hasPython)
    console.log(`skipping Python: cannot run ${settings.python}; set PYTHON to an interpreter`);
  const javascript = [...CLIENT_FEATURES, ...WALLET_FEATURES];
  return [
    ...javascript,
    ...listSecondaryFeatures(javascript),
    ...(peers.has('postgres') ? await startPostgresFeatures() : []),
    STREAM_FEATURE,
    ...(peers.has('etcd') ? [ETCD_FEATURE] : []),
    ...(hasPython ? PYTHON_FEATURES : []),
    ...buildCliFeatures(),
  ];
}

/** Interleaves all cells of these rows. Their workers end afterwards, so that they slow no other feature. */
async function measureRows(
  group: readonly Feature[],
  deployments: readonly Deployment[],
): Promise<Cell[][]> {
  const runs = await openRuns(group, deployments);
  // The cells of a ratio are neighbours.
  const cells = CALLER_COUNTS.flatMap((callers) =>
    runs.filter((run) => run.callerCounts.includes(callers)).map((run) => ({ run, callers })),
  );
  const samples = await interleave(cells, REPETITIONS, async ({ run, callers }, isWarmUp) => {
    const warmUp = run.feature === group[0] && callers === 1 ? FIRST_WARM_UP : WARM_UP;
    const slice = { callers, ...(isWarmUp ? warmUp : SLICE) };
    const { calls, meanMs } = await run.session.runSlice(slice);
    run.calls += calls;
    return meanMs;
  });
  await Promise.all(runs.map(({ session, calls }) => session.close?.(calls)));
  return group.map((feature) => {
    const measurements = [...samples]
      .filter(([{ run }]) => run.feature === feature)
      .map(([{ run, callers }, samplesMs]) => ({ ...run.deployment, callers, samplesMs }));
    return createRow(feature, measurements);
  });
}

async function openRuns(
  group: readonly Feature[],
  deployments: readonly Deployment[],
): Promise<Run[]> {
  const runs: Run[] = [];
  for (const feature of group) {
    for (const deployment of deployments) {
      const callerCounts = CALLER_COUNTS.filter(
        (callers) => feature.hasCell?.(deployment, callers) ?? true,
      );
      if (callerCounts.length === 0) continue;
      const session = await feature.open(deployment);
      runs.push({ feature, deployment, session, callerCounts, calls: 0 });
    }
  }
  return runs;
}
