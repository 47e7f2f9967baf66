/** Resident memory per message on every node, and the behaviour of a very large log. */
import { fill, startCluster, startMaster } from '../measure/cluster.ts';
import { LoadGenerator } from '../measure/load.ts';
import { restingBytes } from '../measure/memory.ts';
import { MEASURING_PAUSES, stopAndReadPauses } from '../measure/pauses.ts';
import { getRequest } from '../measure/requests.ts';
import { readResidentBytes } from '../measure/usage.ts';
import type { Cell, Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;
const MANY = 10_000_000;
const REST_MS = settings.isQuick ? 1000 : 5000;
const PROBE_EVERY_MS = 5;

export const memory: Scenario = {
  name: 'memory',
  shows: `resident bytes per message, with ${messages.toLocaleString('en-US')} messages of 100 bytes`,
  async run() {
    const each = await bytesPerMessage();
    return { tables: settings.isQuick ? [each] : [each, await manyMessages()] };
  },
};

async function bytesPerMessage(): Promise<Table> {
  const { master, pids } = await startCluster(2);
  const fresh = Object.values(pids).map(readResidentBytes);
  await fill(master, messages, 3);
  const full = await Promise.all(Object.values(pids).map((pid) => restingBytes(pid, REST_MS)));
  const MEBIBYTE = 2 ** 20;
  const rows = Object.keys(pids).map((name, i): Cell[] => {
    const before = fresh[i] ?? 0;
    const after = full[i] ?? 0;
    return [name, before / MEBIBYTE, after / MEBIBYTE, (after - before) / messages];
  });
  const columns = ['node', 'fresh MiB', 'full MiB', 'bytes a message'];
  return { title: memory.shows, columns, rows };
}

/** The longest event loop pause and probe latency of a standalone master with the default heap. */
async function manyMessages(): Promise<Table> {
  const master = await startMaster([], { execArgv: MEASURING_PAUSES });
  const fresh = readResidentBytes(master.pid);
  const probe = new LoadGenerator();
  const livez = { port: master.port, request: getRequest('/livez'), connections: 1 };
  const paced = { everyMs: PROBE_EVERY_MS, warmUpMs: 0, measureMs: null };
  const probing = await probe.begin({ ...livez, ...paced }, {});
  const start = performance.now();
  await fill(master, MANY, 1);
  const seconds = (performance.now() - start) / 1000;
  const { max, p999 } = await probing.end();
  const full = await restingBytes(master.pid, REST_MS);
  const pause = await stopAndReadPauses(master);
  return {
    title: `a standalone master with the default heap, filled with ${MANY.toLocaleString('en-US')} messages in batches of 1000 and probed every ${PROBE_EVERY_MS} ms`,
    columns: ['filled in s', 'bytes a message', 'probe p99.9 ms', 'probe max ms', 'loop max ms'],
    rows: [[seconds, (full - fresh) / MANY, p999, max, pause.total]],
  };
}
