/** Which streams a gateway keeps, renews and lets expire. */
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
import { create } from '../../harness/streams/support.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { type HasUrl, messages, mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { encode } from '../../src/lib/streams/commands.ts';

const WEEK = ['--lifetime', '7d'];

/** The lifetime of each renewal in the log, in ms. */
async function listRenewals(node: HasUrl): Promise<number[]> {
  const renewals = (await messages(node)).join().matchAll(/"op":"renew","lifetimeMs":(\d+)/g);
  return [...renewals].map(([, ms]) => Number(ms));
}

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

describe('a gateway without --lifetime', { concurrency: 2 }, () => {
  it('creates streams that do not expire', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await senderTo(await startGateway(t, [master]))('PUT', '/a');
    assert.match(`${(await messages(master))[0]}`, /"op":"create".*"lifetimeMs":0,/);
  });

  it('exits with 64 if the streams have a lifetime, and changes nothing', async (t) => {
    const master = await storeStreams(t, '7d');
    const stored = await messages(master);
    const run = runStreams(t, [master]);
    await run.ended;
    assert.equal(run.child.exitCode, 64);
    assert.match(run.errors, /streams have 7d; pass --lifetime 7d, or add --renew-lifetimes/);
    assert.deepEqual(await messages(master), stored);
  });

  it('returns 503 for a new stream once another gateway has created one with a lifetime', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const send = senderTo(await startGateway(t, [master]));
    await senderTo(await startGateway(t, [master], WEEK))('PUT', '/a');
    assert.equal((await send('GET', '/a')).summary, '200');
    assert.equal((await send('PUT', '/b')).summary, '503 other-lifetime');
    assert.equal((await send('PUT', '/a')).summary, '200');
    assert.equal((await send('PUT', '/ttl', null, { 'stream-ttl': '60' })).summary, '201');
    assert.deepEqual(await listRenewals(master), []);
  });
});

describe('a gateway with --lifetime', { concurrency: 2 }, () => {
  it('is degraded while streams expire sooner than its --lifetime says', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master], ['--lifetime', '30d']);
    await senderTo(await startGateway(t, [master], WEEK))('PUT', '/a');
    await untilLogged(gateway, 'streams-shorter-lifetime');
    const [warning] = listEvents(gateway, 'streams-shorter-lifetime');
    assert.deepEqual([warning?.level, warning?.streams], ['warn', 1]);
    assert.match((await readReadiness(gateway)).reason, /the same --lifetime/);
    assert.deepEqual(await listRenewals(master), []);

    await startGateway(t, [master], ['--lifetime', '30d', '--renew-lifetimes']);
    await waitFor('the warning to end', async () => (await readReadiness(gateway)).status === 'ok');
  });

  it('logs how many streams expire, but not those that expired before its start', async (t) => {
    const master = await storeStreams(t, '7d');
    const first = await startGateway(t, [master], WEEK);
    for (const path of ['/c', '/d', '/e'])
      await senderTo(first)('PUT', path, null, { 'stream-ttl': '1' });
    const countExpired = () =>
      listEvents(first, 'streams-expired').reduce((sum, { streams }) => sum + streams, 0);
    await waitFor('three expiries', () => countExpired() >= 3);
    const second = await startGateway(t, [master], WEEK);
    assert.deepEqual((await readReadiness(second)).status, 'ok');
    await Promise.all([first, second].map(stopGateway));
    assert.equal(countExpired(), 3);
    assert.doesNotMatch(second.run.output, /streams-expired|streams-renewed/);
  });

  it('serves overdue streams from a log that is too full for their renewal', async (t) => {
    const DATA_DIR = newDirectory(t);
    const before = await processes.startMaster(t, [], { DATA_DIR });
    const text = 'x'.repeat(3_000_000);
    const writer = await startGateway(t, [before], WEEK);
    await senderTo(writer)('PUT', '/a', text);
    await stopGateway(writer);
    await kill(before);
    const env = { DATA_DIR, MAX_LOG_BYTES: '2097152', ...daysLater(8) };
    const master = await processes.startMaster(t, [], env);
    const send = senderTo(await startGateway(t, [master], WEEK, daysLater(8)));
    assert.equal((await send('GET', '/a')).text.length, text.length);
    assert.equal((await send('POST', '/a', 'more')).summary, '507 log-full');
    assert.deepEqual(await listRenewals(master), []);
  });

  it('renews overdue streams before the command of any request that arrives during its start', async (t) => {
    const master = await storeStreams(t, '7d');
    const stored = (await messages(master)).length;
    const port = await freePort();
    const send = senderTo({ url: `http://127.0.0.1:${port}` });
    runStreams(t, [master], [...WEEK, '--port', `${port}`], daysLater(8));
    const sendSoon = (...request: Parameters<typeof send>) =>
      waitFor('the gateway', () => send(...request).catch(() => false as const));
    await Promise.all([sendSoon('GET', '/a'), sendSoon('POST', '/b', 'more')]);
    assert.match(`${(await messages(master))[stored]}`, /^streams\/4 .*\[\[\{"op":"renew"/);
  });

  it('serves streams with mixed lifetimes whole, once --renew-lifetimes has given them one', async (t) => {
    const master = await storeStreams(t, '0');
    const writes = [{ command: create('/c', { lifetimeMs: 86_400_000 }), data: Buffer.from('c') }];
    await mustAppend(master, { messages: [encode({ id: 'earlier', known: 3, writes })].flat() });
    const run = runStreams(t, [master]);
    await run.ended;
    assert.match(run.errors, /streams have 0 and 1d; add --renew-lifetimes/);
    await stopGateway(
      await startGateway(t, [master], [...WEEK, '--renew-lifetimes'], daysLater(2)),
    );
    const send = senderTo(await startGateway(t, [master], WEEK, daysLater(2)));
    assert.deepEqual(
      [(await send('GET', '/a')).text, (await send('GET', '/c')).text],
      ['text of /a', 'c'],
    );
  });

  it('is degraded if --renew-lifetimes has shortened lifetimes', async (t) => {
    const master = await storeStreams(t, '0');
    const gateway = await startGateway(t, [master], [...WEEK, '--renew-lifetimes']);
    await untilLogged(gateway, 'streams-lifetimes-shortened');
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
