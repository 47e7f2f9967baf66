/** The log's size under fast writers, `MAX_LOG_BYTES` and `RETAIN_*`, and trims across a restart. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { senderTo, startGateway, untilLogged } from '../../harness/streams/gateway.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { startCluster, startMembers } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ProblemError } from '../../src/client.ts';

const KIB = 1024;

describe('a trim that names its log', () => {
  it('gets 412 for another log, also when it is forwarded', async (t) => {
    const members = await startMembers(t);
    const master = await members.master();
    await mustAppend(master, { message: 'kept' });
    const secondary = members.nodes.find((member) => member !== master) ?? master;
    const request = { method: 'DELETE', headers: { 'log-id': 'other' } };
    assert.equal((await fetch(`${secondary.url}/messages?before=2`, request)).status, 412);
    const client = clientOf(members.nodes);
    await assert.rejects(client.trim(2, { logId: 'other' }), ProblemError);
    const { start, logId } = await client.read({ readConcern: 'linearizable' });
    assert.deepEqual([start, await client.trim(2, { logId })], [1, 2]);
  });
});

describe('a gateway', () => {
  for (const [name, byte] of [
    ['text', '"'],
    ['binary data', 0xff],
  ] as const)
    it(`keeps the log within three times --max-bytes under 16 writers of ${name}`, async (t) => {
      // The node returns 507 if the log ever exceeds the bound.
      const limit = { MAX_LOG_BYTES: (3 * 4096 + 2048) * KIB };
      const { master } = await startCluster(t, { count: 1, master: limit });
      const send = senderTo(await startGateway(t, [master], ['--max-bytes', `${4096 * KIB}`]));
      await send('PUT', '/kept', Buffer.alloc(2560 * KIB, byte));
      const body = Buffer.alloc(64 * KIB, byte);
      const write = async (writer: number) => {
        for (const _ of range(1, 8)) {
          const summary = await waitFor('a response other than 503', async () => {
            const { summary } = await send('PUT', `/${writer}`, body);
            return summary !== '503 overloaded' && summary;
          });
          assert.equal(summary, '201');
          assert.equal((await send('DELETE', `/${writer}`)).summary, '204');
        }
      };
      await Promise.all(range(1, 16).map(write));
      assert.equal(
        (await senderTo(await startGateway(t, [master]))('HEAD', '/kept')).summary,
        '200',
      );
    });

  it('limits the streams to a third of a small MAX_LOG_BYTES, and accepts writes again after a delete', async (t) => {
    const { master } = await startCluster(t, { count: 1, master: { MAX_LOG_BYTES: 4096 * KIB } });
    assert.deepEqual((await health(master)).limits, { maxLogBytes: 4096 * KIB });
    const send = senderTo(await startGateway(t, [master]));
    const body = 'x'.repeat(100 * KIB);
    const statuses = [];
    for (const number of range(1, 60))
      statuses.push((await send('PUT', `/${number}`, body)).summary.slice(0, 3));
    assert.deepEqual(statuses, [...Array(11).fill('201'), ...Array(49).fill('507')]);
    assert.equal((await send('DELETE', '/1')).summary, '204');
    assert.equal((await send('PUT', '/new', body)).summary, '201');
  });

  it('warns about RETAIN_*, and writes a snapshot when the log is trimmed past the last one', async (t) => {
    const { master } = await startCluster(t, {
      count: 1,
      master: { RETAIN_MESSAGES: 20, RETAIN_MS: 0 },
    });
    const gateway = await startGateway(t, [master]);
    const send = senderTo(gateway);
    await untilLogged(gateway, 'streams-retention-set');
    assert.match((await send('GET', '/readyz')).text, /"status":"degraded".*RETAIN_/);
    await send('PUT', '/chat');
    await waitFor('the first entry to be trimmed', async () => {
      await send('PUT', '/other');
      return (await health(master)).start > 1;
    });
    await untilLogged(gateway, 'streams-snapshot-trimmed');
    await untilLogged(gateway, 'streams-compacted');
    for (const _ of range(1, 30)) await send('POST', '/chat', 'x');
    await waitFor('retention to pass the snapshot', async () => {
      const { start, length } = await health(master);
      return length - start < 20;
    });
    gateway.run.child.kill('SIGTERM');
    await gateway.run.succeeded();
    const restarted = senderTo(await startGateway(t, [master]));
    assert.equal((await restarted('GET', '/chat')).text, 'x'.repeat(30));
  });

  it('keeps streams that exceed RETAIN_BYTES, and writes their snapshot once it is removed', async (t) => {
    const settings = { PORT: await freePort(), DATA_DIR: newDirectory(t) };
    const first = await processes.startMaster(t, [], settings);
    const gateway = await startGateway(t, [first]);
    const text = 'x'.repeat(600 * KIB);
    await senderTo(gateway)('PUT', '/chat', text);
    await first.stop();
    const mistaken = await processes.startMaster(t, [], {
      ...settings,
      RETAIN_BYTES: '10KiB',
      RETAIN_MS: 0,
    });
    await untilLogged(gateway, 'streams-snapshot-trimmed');
    await mistaken.stop();
    const corrected = await processes.startMaster(t, [], settings);
    await untilLogged(gateway, 'streams-compacted');
    const send = senderTo(await startGateway(t, [corrected]));
    assert((await send('GET', '/chat')).text === text, 'wrong data');
  });
});
