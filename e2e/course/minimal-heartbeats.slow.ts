/** In `examples/minimal/`, heartbeats pause and wake the retries, and a failure logs its reason. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import type { Environment } from '../../harness/support/nodes/node-process.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { LONG_TIMEOUTS } from '../../harness/support/nodes/timeouts.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { MINIMAL } from './implementations.ts';

const OPTIONS = { concurrency: 2, timeout: 10 * DEADLINE_MS };
/** The waits are random, up to 24 days. */
const ENDLESS_BACKOFF = { BACKOFF_BASE_MS: 2 ** 31 - 1, BACKOFF_MAX_MS: 2 ** 31 - 1 };
const SHORT_BACKOFF = { BACKOFF_BASE_MS: 1, BACKOFF_MAX_MS: 5 };

type Responder = (response: ServerResponse) => void;

function respondWith(status: number, body: string): Responder {
  return (response) => response.writeHead(status).end(body);
}

const EMPTY_LOG = respondWith(200, '{"length":0}');
const FAIL = respondWith(500, '{"detail":"out of order"}');
const HANG: Responder = () => {};

/** A secondary that stores nothing. A test sets its responses, and sees its requests. */
async function startFake(t: TestContext, onHeartbeat = EMPTY_LOG) {
  const port = await freePort();
  const fake = {
    url: MINIMAL.urlAt(port),
    onHeartbeat,
    onAttempt: FAIL,
    heartbeats: 0,
    attempts: [] as { seq: number; response: ServerResponse }[],
    async untilMoreHeartbeats(count: number) {
      const total = fake.heartbeats + count;
      await waitFor(`${count} more heartbeats`, () => fake.heartbeats >= total);
    },
    untilAttempts: (count: number) =>
      waitFor(`${count} attempts`, () => fake.attempts.length >= count),
  };
  const server = createServer(async (request, response) => {
    if (request.url === '/health') {
      fake.heartbeats += 1;
      fake.onHeartbeat(response);
      return;
    }
    const body = (await json(request).catch(() => null)) as { seq: number } | null;
    if (body === null) return;
    fake.attempts.push({ seq: body.seq, response });
    fake.onAttempt(response);
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return fake;
}

/** Starts a master whose first secondary is s1. */
async function startMaster(t: TestContext, urls: string[], settings: Environment = {}) {
  const master = MINIMAL.spawn('master', {
    ...LONG_TIMEOUTS,
    HEARTBEAT_INTERVAL_MS: 10,
    REPLICATION_TIMEOUT_MS: NEVER_MS,
    PORT: 0,
    SECONDARIES: urls.map((url, at) => `s${at + 1}=${url}`).join(','),
    ...settings,
  });
  t.after(() => master.kill());
  await master.listening();
  return {
    process: master,
    listEvents: (event: string) => master.events(event).filter((line) => line.secondary === 's1'),
    async append() {
      const headers = { 'content-type': 'application/json' };
      const init = { method: 'POST', headers, body: '{"message":"a","w":1}' };
      assert.equal((await fetch(`${master.url}/messages`, init)).status, 201);
    },
    untilStatus: (status: string, id = 's1') =>
      waitFor(`${id} to be ${status}`, () => {
        const changes = master.events('secondary-status');
        return changes.findLast((line) => line.secondary === id)?.to === status;
      }),
  };
}

/** Resolves when s1 is Healthy. s2 only keeps the quorum. */
async function startWithFakes(t: TestContext, settings: Environment = {}) {
  const s1 = await startFake(t);
  const s2 = await startFake(t);
  s2.onAttempt = HANG;
  const master = await startMaster(t, [s1.url, s2.url], settings);
  for (const id of ['s1', 's2']) await master.untilStatus('Healthy', id);
  async function setStatus(status: string): Promise<void> {
    s1.onHeartbeat = status === 'Healthy' ? EMPTY_LOG : FAIL;
    await master.untilStatus(status);
  }
  return { master, s1, setStatus };
}

describe('the retries of the minimal example', OPTIONS, () => {
  it('pause while a secondary is Unhealthy, also for new appends, and then resume', async (t) => {
    const { master, s1, setStatus } = await startWithFakes(t, SHORT_BACKOFF);
    await master.append();
    await s1.untilAttempts(2);
    await setStatus('Unhealthy');
    // An attempt that started earlier may still arrive.
    await s1.untilMoreHeartbeats(5);
    s1.attempts.length = 0;
    await master.append();
    await s1.untilMoreHeartbeats(20);
    assert.equal(s1.attempts.length, 0);

    await setStatus('Healthy');
    await waitFor('both messages', () => new Set(s1.attempts.map(({ seq }) => seq)).size === 2);
  });

  it('continue while a secondary is Suspected', async (t) => {
    const settings = { ...SHORT_BACKOFF, UNHEALTHY_AFTER_MISSES: 1_000_000 };
    const { master, s1, setStatus } = await startWithFakes(t, settings);
    await setStatus('Suspected');
    await master.append();
    await s1.untilAttempts(50);
  });

  for (const [status, misses] of Object.entries({ Suspected: 1_000_000, Unhealthy: 3 })) {
    it(`leave their backoff, and reset it, each time that a secondary returns from ${status}`, async (t) => {
      const settings = { ...ENDLESS_BACKOFF, UNHEALTHY_AFTER_MISSES: misses };
      const { master, setStatus } = await startWithFakes(t, settings);
      const failures = () => master.listEvents('replication-failed').map((line) => line.failures);
      await master.append();
      await master.append();
      for (const count of [2, 4]) {
        await waitFor(`${count} failures`, () => failures().length === count);
        await setStatus(status);
        await setStatus('Healthy');
      }
      await waitFor('6 failures', () => failures().length === 6);
      assert.deepEqual(failures(), Array(6).fill(1));
    });
  }

  it('skip the backoff of an attempt that was pending when the secondary returned', async (t) => {
    const { master, s1, setStatus } = await startWithFakes(t, ENDLESS_BACKOFF);
    s1.onAttempt = HANG;
    await master.append();
    await s1.untilAttempts(1);
    await setStatus('Unhealthy');
    await setStatus('Healthy');
    for (const { response } of s1.attempts) FAIL(response);
    await s1.untilAttempts(2);
  });

  it('keep their backoff while a secondary is Healthy but returns errors', async (t) => {
    const { master, s1 } = await startWithFakes(t, ENDLESS_BACKOFF);
    for (let count = 0; count < 20; count += 1) await master.append();
    await s1.untilAttempts(16);
    await s1.untilMoreHeartbeats(20);
    assert.equal(s1.attempts.length, 16);
    assert.doesNotMatch(master.process.stderr, /MaxListenersExceededWarning/);
  });
});

/** The settings of a master whose DNS lookup of s1 calls back with these JavaScript arguments. */
function mockLookup(result: string): Environment {
  const source = `import dns from 'node:dns';
    const { lookup } = dns;
    dns.lookup = (host, ...rest) => host === 's1' ? rest.at(-1)(${result}) : lookup(host, ...rest);`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(source)}` };
}

describe('the log of the minimal example', OPTIONS, () => {
  async function assertFirstMiss(t: TestContext, url: string, reason: RegExp, settings = {}) {
    const master = await startMaster(t, [url], settings);
    const line = await master.process.waitForEvent('heartbeat-missed');
    assert.deepEqual([line.secondary, line.url], ['s1', url]);
    assert.match(String(line.reason), reason);
  }

  it('names a refused connection', async (t) => {
    await assertFirstMiss(t, MINIMAL.urlAt(await freePort()), /ECONNREFUSED/);
  });

  it('names a port that fetch rejects', async (t) => {
    await assertFirstMiss(t, MINIMAL.urlAt(6000), /bad port/);
  });

  it('names a failed DNS lookup', async (t) => {
    const settings = mockLookup(`new Error('getaddrinfo ENOTFOUND s1')`);
    await assertFirstMiss(t, 'http://s1:8081', /ENOTFOUND s1/, settings);
  });

  it('names the error of each address of a host', async (t) => {
    const addresses = `[{ address: '127.0.0.1', family: 4 }, { address: '::1', family: 6 }]`;
    const settings = mockLookup(`null, ${addresses}`);
    const url = `http://s1:${await freePort()}`;
    await assertFirstMiss(t, url, /127\.0\.0\.1:\d+.*; .*::1/, settings);
  });

  it('names a timeout', async (t) => {
    const { url } = await startFake(t, HANG);
    await assertFirstMiss(t, url, /timeout/, { HEARTBEAT_TIMEOUT_MS: 50 });
  });

  const BAD_RESPONSES: Record<string, [Responder, RegExp]> = {
    'an error of the secondary': [FAIL, /HTTP 500: .*out of order/],
    'an error page of a proxy': [respondWith(502, '<html>'), /HTTP 502/],
    'an error that has a length': [respondWith(503, '{"length":0}'), /HTTP 503/],
    'a response that is not JSON': [respondWith(200, '<html>'), /not valid JSON/],
    'JSON that is not an object': [respondWith(200, '"ok"'), /no length/],
    'a closed connection': [(response) => response.destroy(), /closed|ECONNRESET/],
  };
  for (const [name, [respond, reason]] of Object.entries(BAD_RESPONSES)) {
    it(`names ${name}, for an attempt and for a heartbeat`, async (t) => {
      const { master, s1 } = await startWithFakes(t, ENDLESS_BACKOFF);
      s1.onAttempt = respond;
      await master.append();
      assert.match(`${(await master.process.waitForEvent('replication-failed')).reason}`, reason);
      s1.onHeartbeat = respond;
      assert.match(`${(await master.process.waitForEvent('heartbeat-missed')).reason}`, reason);
    });
  }

  it('has each reason once per outage', async (t) => {
    const { master, s1, setStatus } = await startWithFakes(t);
    s1.onHeartbeat = (response) => respondWith(502 + (s1.heartbeats % 2), '')(response);
    await s1.untilMoreHeartbeats(20);
    await setStatus('Healthy');
    assert.equal(master.listEvents('heartbeat-missed').length, 2);

    s1.onHeartbeat = respondWith(502, '');
    await master.untilStatus('Unhealthy');
    assert.equal(master.listEvents('heartbeat-missed').length, 3);
  });

  it('has at most 10 reasons per outage', async (t) => {
    const { master, s1, setStatus } = await startWithFakes(t);
    s1.onHeartbeat = (response) => respondWith(502, `request ${s1.heartbeats}`)(response);
    await s1.untilMoreHeartbeats(20);
    await setStatus('Healthy');
    assert.equal(master.listEvents('heartbeat-missed').length, 10);
  });
});
