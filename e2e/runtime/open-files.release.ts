/** Nodes under `ulimit -n`, with more connections than they have file descriptors. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  type HasUrl,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import type { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { kill, NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';

const OPEN_FILES = 160;

const FEW_FILES: typeof PROCESSES = {
  spawn(entry, environment) {
    const { command, env } = programOf(entry);
    const limited = ['sh', '-c', `ulimit -n ${OPEN_FILES} && exec "$@"`, 'sh', ...command];
    return new NodeProcess({ command: limited, env }, environment);
  },
};

/** Opens connections that stay open if the node lets them. Returns how many were served. */
async function openConnections(t: TestContext, node: HasUrl, count: number): Promise<number> {
  let served = 0;
  for (let i = 0; i < count; i += 1) {
    const connection = openRaw(t, node).send('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n');
    const response = await connection.until('\r\n\r\n');
    if (response.startsWith('HTTP/1.1 200')) served += 1;
    else assert.match(response, /^HTTP\/1.1 503/);
  }
  return served;
}

describe('a node with few file descriptors', () => {
  it('rejects further clients, but serves probes and its master, and creates its log', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const secondary = await cluster.start('s1', {}, FEW_FILES);
    assert.equal(await openConnections(t, secondary, OPEN_FILES), OPEN_FILES / 4);
    assert.equal((await request(`${secondary.url}/livez`)).status, 200);
    const master = await cluster.startRecovered();
    await untilHealth(master, { status: 'ok' });
    await mustAppend(master, { message: 'Hello', w: 2 });
    const [warning] = secondary.events('connection-limit');
    assert.deepEqual([warning?.level, warning?.limit], ['warn', OPEN_FILES / 4]);
    await kill(master, secondary);
  });

  it('reserves none without a disk', async (t) => {
    const secondary = await processes.newDiskCluster(t).start('s1', { DATA_DIR: '' }, FEW_FILES);
    assert.equal(await openConnections(t, secondary, OPEN_FILES / 2), OPEN_FILES / 2);
    await kill(secondary);
  });
});
