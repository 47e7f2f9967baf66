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

/** Many short slices, because the difference is smaller than the machine's variation from one second to the next. */
const REPETITIONS = settings.isQuick ? 10 : 200;

interface Workload {
  readonly name: string;
  readonly atOnce: number;
  readonly steps: number;
  readonly hasTags: boolean;
}

const WORKLOADS: readonly Workload[] = [
  { name: 'one at a time', atOnce: 1, steps: 20, hasTags: false },
  { name: '64 at once', atOnce: 64, steps: 10, hasTags: false },
  { name: '2,000 at once', atOnce: 2000, steps: 1, hasTags: false },
  { name: '2,000 at once, with 3 tags', atOnce: 2000, steps: 1, hasTags: true },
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
      const shared = createContender(clusters[0], 'shared', workload);
      const named = createContender(clusters[1], 'billing', workload);
      const { name, steps, atOnce } = workload;
      const result = await Comparison.run([shared, named], steps, atOnce, REPETITIONS);
      rows.push([
        name,
        median(result.values(shared, 'cpuUs')),
        result.ratio(named, shared).median,
        result.ratio(named, shared, 'elapsedUs').median,
      ]);
    }
    const columns = [
      'appends',
      'shared token: CPU µs',
      'named ÷ shared: CPU',
      'named ÷ shared: time',
    ];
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
