/** Gateways with a new `--lifetime`, with and without `--renew-lifetimes`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  daysLater,
  listEvents,
  readReadiness,
  runStreams,
  senderTo,
  startGateway,
  stopGateway,
  untilLogged,
} from '../../harness/streams/gateway.ts';
import { messages } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** A node with two streams of this lifetime, one stream with a TTL of a day, and no gateway. */
async function storeStreams(t: TestContext, lifetime: string) {
  const { master } = await startCluster(t, { count: 0 });
  const gateway = await startGateway(t, [master], ['--lifetime', lifetime]);
  const send = senderTo(gateway);
  for (const path of ['/a', '/b']) await send('PUT', path, `text of ${path}`);
  await send('PUT', '/ttl', null, { 'stream-ttl': '86400' });
  await stopGateway(gateway);
  return master;
}

describe('a gateway without --renew-lifetimes', { concurrency: 2 }, () => {
  it('is degraded while streams expire sooner than its --lifetime says', async (t) => {
    const master = await storeStreams(t, '7d');
    const gateway = await startGateway(t, [master], ['--lifetime', '0']);
    await untilLogged(gateway, 'streams-shorter-lifetime');
    const [warning] = listEvents(gateway, 'streams-shorter-lifetime');
    assert.deepEqual([warning?.level, warning?.streams], ['warn', 2]);
    assert.match((await readReadiness(gateway)).reason, /--renew-lifetimes/);
    assert.doesNotMatch((await messages(master)).join('\n'), /"op":"renew"/);

    await startGateway(t, [master], ['--lifetime', '0', '--renew-lifetimes']);
    await waitFor('the warning to end', async () => (await readReadiness(gateway)).status === 'ok');
  });

  it('logs how many streams expire, but not those that expired before its start', async (t) => {
    const master = await storeStreams(t, '7d');
    const first = await startGateway(t, [master], ['--lifetime', '1']);
    for (const path of ['/c', '/d', '/e']) await senderTo(first)('PUT', path);
    const countExpired = () =>
      listEvents(first, 'streams-expired').reduce((sum, { streams }) => sum + streams, 0);
    await waitFor('three expiries', () => countExpired() >= 3);
    const second = await startGateway(t, [master]);
    assert.deepEqual((await readReadiness(second)).status, 'ok');
    await Promise.all([first, second].map(stopGateway));
    assert.equal(countExpired(), 3);
    assert.doesNotMatch(second.run.output, /streams-expired|streams-overdue/);
  });

  it('is degraded if streams have expired while no gateway was running', async (t) => {
    const master = await storeStreams(t, '7d');
    const gateway = await startGateway(t, [master], [], daysLater(8));
    const [warning] = listEvents(gateway, 'streams-overdue');
    assert.deepEqual([warning?.level, warning?.streams], ['warn', 2]);
    assert.match((await readReadiness(gateway)).reason, /restore it again.*--renew-lifetimes/);
  });

  it('does not warn about streams that have expired during its restart', async (t) => {
    const master = await storeStreams(t, '7d');
    const gateway = await startGateway(t, [master], [], daysLater(7.7 + 1 / 1440));
    assert.equal((await readReadiness(gateway)).status, 'ok');
  });
});

describe('a gateway with --renew-lifetimes', { concurrency: 2 }, () => {
  it('writes the renewal before the command of any request that arrives during its start', async (t) => {
    const master = await storeStreams(t, '7d');
    const stored = (await messages(master)).length;
    const port = await freePort();
    const send = senderTo({ url: `http://127.0.0.1:${port}` });
    runStreams(t, [master], ['--renew-lifetimes', '--port', `${port}`], daysLater(8));
    const sendSoon = (...request: Parameters<typeof send>) =>
      waitFor('the gateway', () => send(...request).catch(() => false as const));
    await Promise.all([sendSoon('GET', '/a'), sendSoon('POST', '/b', 'more')]);
    assert.match(`${(await messages(master))[stored]}`, /^streams\/4 .*\[\[\{"op":"renew"/);
  });

  it('is degraded if it has shortened lifetimes', async (t) => {
    const gateway = await startGateway(t, [await storeStreams(t, '0')], ['--renew-lifetimes']);
    const events = ['streams-renewed', 'streams-lifetimes-shortened'].flatMap((event) =>
      listEvents(gateway, event).map(({ level, streams }) => [level, streams]),
    );
    assert.deepEqual(events, [
      ['info', 2],
      ['warn', 2],
    ]);
    assert.equal((await readReadiness(gateway)).status, 'degraded');
  });
});
