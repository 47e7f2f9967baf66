/** The nodes behind a test's client: a single master, or a cluster whose first listed node lags. */
import type { TestContext } from 'node:test';
import { type HasUrl, setFaults } from '../../support/http/client.ts';
import {
  type Environment,
  startCluster,
  startElected,
  startRecovered,
} from '../../support/nodes/local.ts';

export const MASTER_KINDS = ['fixed', 'elected'] as const;
/** Much longer than a request, and short enough for tests that wait for it at each step. */
const SHORT_LAG_MS = 25;

/** Three nodes. `nodes` lists the master last, and first a secondary that applies each frame after `delayMs`. */
export async function startWithLag(
  t: TestContext,
  kind: (typeof MASTER_KINDS)[number],
  delayMs: number,
  environment: Environment = {},
) {
  const { master, s1, s2 } =
    kind === 'fixed'
      ? await startCluster(t, { master: { DEFAULT_W: 'majority', ...environment } })
      : await startElected(t, environment).then(([, master, s1, s2]) => ({ master, s1, s2 }));
  await setFaults(s1, { delayMs });
  return { master, lagging: s1, inSync: s2, nodes: [s1, s2, master] };
}

let isLaggingFirst = false;

/** Changes the result of `startNodes` for the rest of the process. */
export function useLaggingSecondary(): void {
  isLaggingFirst = true;
}

/** For tests that `lagging-secondary.release.ts` repeats. By default, an append waits for all nodes. */
export async function startNodes(
  t: TestContext,
  environment: Environment = {},
): Promise<{ master: HasUrl; nodes: HasUrl[] }> {
  // A client would leave a fixed master's secondary at its first linearizable read.
  if (isLaggingFirst)
    return startWithLag(t, 'elected', SHORT_LAG_MS, { DEFAULT_W: 'all', ...environment });
  const master = await startRecovered(t, [], environment);
  return { master, nodes: [master] };
}
