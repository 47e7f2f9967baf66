/** The cost of a named token, whose name is stored with each message, compared with a shared one. */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ReplicatedLogClient } from '../../src/client.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { type Cluster, startCluster } from '../measure/cluster.ts';
import { Comparison, type Contender } from '../measure/compare.ts';
import { median } from '../measure/statistics.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const TOKENS = ['shared', 'billing'] as const;

interface Workload {
  readonly name: string;
  readonly atOnce: number;
  readonly steps: number;
  readonly hasTags: boolean;
}

const WORKLOADS: readonly Workload[] = [
  { name: 'one at a time', atOnce: 1, steps: 300, hasTags: false },
  { name: '64 at once', atOnce: 64, steps: 200, hasTags: false },
  { name: '2,000 at once', atOnce: 2000, steps: 30, hasTags: false },
  { name: '2,000 at once, with 3 tags', atOnce: 2000, steps: 30, hasTags: true },
];

export const tokens: Scenario = {
  name: 'tokens',
  shows: 'appends with a named token and with a shared one, on three nodes with FSYNC=never',
  async run() {
    const TOKENS_FILE = join(temporaryDirectory(settings.diskDirectory), 'tokens.json');
    const billing = { role: 'append', sha256: [hash('sha256', 'billing')] };
    writeFileSync(TOKENS_FILE, JSON.stringify({ billing }));
    const environment = { API_TOKEN: 'admin', APPEND_TOKEN: 'shared', TOKENS_FILE, FSYNC: 'never' };
    // Each token has its own cluster, because a log without any tag takes shortcuts.
    const start = () =>
      startCluster(2, { disks: temporaryDirectory(settings.diskDirectory), environment });
    const clusters = [await start(), await start()] as const;
    const rows: Cell[][] = [];
    for (const workload of WORKLOADS) {
      const shared = createContender(clusters[0], TOKENS[0], workload);
      const named = createContender(clusters[1], TOKENS[1], workload);
      const steps = settings.isQuick ? workload.steps / 10 : workload.steps;
      const result = await Comparison.run([shared, named], steps, workload.atOnce);
      rows.push([
        workload.name,
        ...[shared, named].map((contender) => median(result.values(contender, 'cpuUs'))),
        result.ratio(named, shared),
        result.ratio(named, shared, 'elapsedUs'),
      ]);
    }
    const columns = ['appends', 'shared: CPU µs', 'named: CPU µs', 'ratio of CPU', 'ratio of time'];
    return { tables: [{ title: tokens.shows, columns, rows }] };
  },
};

function createContender({ master, pids }: Cluster, token: string, workload: Workload): Contender {
  const log = new ReplicatedLogClient({ nodes: [master.url], token });
  let count = 0;
  const append = () =>
    log.append(MESSAGE, workload.hasTags ? { tags: ['paid', `order:${count++}`, 'shop'] } : {});
  return {
    name: token,
    pid: Object.values(pids),
    step: () => Promise.all(Array.from({ length: workload.atOnce }, append)),
  };
}
