/** A node without a master says that its reads may be out of date. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HasUrl,
  health,
  mustAppend,
  request,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_HEARTBEAT_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

async function staleMetric(node: HasUrl): Promise<string | undefined> {
  const { body } = await request(`${node.url}/metrics`);
  return /^replicated_log_stale (\d)$/m.exec(body)?.[1];
}

const readyStatus = async (node: HasUrl) => (await request(`${node.url}/readyz`)).status;

async function untilFresh(node: HasUrl): Promise<void> {
  await waitFor('the node not to be stale', async () => {
    return (await health(node)).stale === undefined && (await staleMetric(node)) === '0';
  });
}

describe('`stale` in /health, and its metric', () => {
  it('appear on a secondary that has lost its master, which stays ready', async (t) => {
    const { master, s1, s2 } = await processes.startCluster(t);
    await mustAppend(master, { message: 'kept', w: 3 });
    await untilFresh(s1);
    await master.stop('SIGKILL');
    const { reason } = await waitFor('s1 to be stale', async () => (await health(s1)).stale);
    assert.equal(reason, 'no contact with a master for more than 3000 ms');
    assert.equal(await staleMetric(s1), '1');
    assert.equal(await readyStatus(s1), 200);
    await processes.startRecovered(t, [s1.port, s2.port], FAST);
    await untilFresh(s1);
  });

  it('appear on a read replica that the master rejects, which is not ready', async (t) => {
    const master = await processes.startRecovered(t, [], {
      ...FAST,
      ...SHORT_HEARTBEAT_TIMEOUT,
      READER_GONE_MS: 1000,
    });
    await mustAppend(master, { message: 'one' });
    const startReplica = async () => {
      const replica = await processes.startSecondary(t, { NODE_ID: 'r', JOIN: master.url });
      await waitForMessages([replica], ['one']);
      return replica;
    };
    const first = await startReplica();
    first.pause();
    const second = await startReplica();
    first.resume();
    await waitFor('the first replica to report its rejection', async () =>
      /^the master rejects this node: HTTP 409 name-taken/.test(
        (await health(first)).stale?.reason,
      ),
    );
    assert.equal(await staleMetric(first), '1');
    assert.equal(await readyStatus(first), 503);
    await second.stop('SIGKILL');
    await untilFresh(first);
    assert.equal(await readyStatus(first), 200);
  });
});
