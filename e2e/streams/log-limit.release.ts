/** Streams in a log that has `MAX_LOG_BYTES`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { senderTo, startGateway, untilLogged } from '../../harness/streams/gateway.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

const MIB = 1024 * 1024;

it('streams of 30 MiB stay writable within a MAX_LOG_BYTES of 64 MiB, through a compaction', async (t) => {
  const master = await processes.startRecovered(t, [], { MAX_LOG_BYTES: 64 * MIB });
  const gateway = await startGateway(t, [master]);
  const send = senderTo(gateway);
  const write = (method: string, path: string, body?: string) =>
    waitFor('a response other than 503', async () => {
      const { summary } = await send(method, path, body);
      return summary !== '503 overloaded' && summary;
    });
  const text = 'x'.repeat(MIB);
  for (const number of range(1, 30)) assert.equal(await write('PUT', `/${number}`, text), '201');
  for (const _ of range(1, 12)) {
    assert.equal(await write('PUT', '/draft', text.slice(0, MIB / 4)), '201');
    assert.equal(await write('DELETE', '/draft'), '204');
  }
  await untilLogged(gateway, 'streams-compacted');
  assert.equal(await write('POST', '/1', 'more'), '204');
  assert.equal(await write('PUT', '/large', text + text), '507 streams-full');
});

it('a gateway warns at its start if the streams leave no room for writes and a snapshot', async (t) => {
  const settings = { PORT: await freePort(), DATA_DIR: newDirectory(t) };
  const unlimited = await processes.startRecovered(t, [], settings);
  const first = await startGateway(t, [unlimited]);
  for (const number of range(1, 7)) await senderTo(first)('PUT', `/${number}`, 'x'.repeat(MIB));
  first.run.child.kill('SIGTERM');
  await first.run.succeeded();
  await unlimited.stop();
  const master = await processes.startRecovered(t, [], { ...settings, MAX_LOG_BYTES: 16 * MIB });
  const gateway = await startGateway(t, [master]);
  await untilLogged(gateway, 'streams-log-full');
  const send = senderTo(gateway);
  assert.equal((await send('POST', '/1', 'more')).summary, '507 streams-full');
  assert.equal((await send('DELETE', '/7')).summary, '204');
  assert.equal((await send('POST', '/1', 'more')).summary, '204');
});
