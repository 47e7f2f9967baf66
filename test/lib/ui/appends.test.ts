/** How the web UI tracks its appends across failovers and membership changes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { HERE, healthOf, openPage } from '../../../harness/ui/page.ts';

/** Loads the appends module with a `fetch` that returns the given responses. */
async function open(respond: () => { status: number; body: object }, kind = 'fixed') {
  const requests: string[] = [];
  const fetch = async (url: string, { headers }: { headers: Record<string, string> }) => {
    // A request that only stays open, so that other browsers see the wait.
    if (headers.prefer === 'wait=25') return new Promise(() => {});
    requests.push(url.replace(HERE, ''));
    const { status, body } = respond();
    return Response.json(body, { status });
  };
  const load = openPage({ cluster: kind }, { fetch });
  const [cluster, appends] = await Promise.all([load('data/cluster.js'), load('data/appends.js')]);
  const reportHealth = async (epoch: number, role = 'master', more = {}) => {
    cluster.applyHealth(healthOf({ ...HEALTH, epoch, role, ...more }));
    appends.refreshAppends();
    await turn();
  };
  await reportHealth(1);
  const append = (
    messages: string[],
    w: 'all' | 'majority' | number,
    waitS: number | null,
    canTakeBack = () => true,
  ) => appends.append({ messages, w, expectedLength: null }, waitS, canTakeBack);
  const { retryAppend } = appends;
  return { requests, reportHealth, append, retryAppend, tracked: () => appends.trackedAppends };
}

const SECONDARIES = ['s1', 's2'].map((id) => ({ id, length: 3 }));
const QUORUM = { required: 2, available: 3, nodes: 3 };
const HEALTH = {
  ...{ nodeId: 'master', logId: 'L', start: 1, length: 3, status: 'ok' },
  ...{ quorum: QUORUM, secondaries: SECONDARIES },
};

const receipt = (epoch: number) => ({ seq: 3, epoch, acked: ['master', 's1', 's2'], pending: [] });

describe('an append tracked by the web UI', () => {
  const outcomes: [what: string, status: number, body: object, problem: RegExp | null][] = [
    ['stays acknowledged if it survived', 200, receipt(1), null],
    ['fails if it was overwritten', 200, receipt(2), /^lost .*does not have it/],
    [
      'fails if it no longer exists',
      404,
      { type: '/problems/not-found', title: 'There is no such message' },
      /^lost .*does not have it/,
    ],
  ];
  for (const [what, status, body, problem] of outcomes) {
    it(`${what} after a failover, with one check`, async () => {
      let response = { status: 201, body: receipt(1) as object };
      const { requests, reportHealth, append, tracked } = await open(() => response);
      await append(['x'], 'all', null);
      await reportHealth(1);
      assert.deepEqual([tracked()[0]?.state, requests], ['acked', ['/messages']]);
      response = { status, body };
      for (let i = 0; i < 3; i += 1) await reportHealth(2);
      assert.deepEqual(requests.slice(1), ['/messages/3?w=all']);
      const [first] = tracked();
      assert.equal(first?.state, problem === null ? 'acked' : 'failed');
      if (problem !== null) assert.match(first?.problem ?? '', problem);
      assert.equal(first?.acked.length, problem === null ? 3 : 0);
    });
  }

  it('keeps the nodes of its receipt, although an older health report has fewer', async () => {
    const { reportHealth, append, tracked } = await open(() => ({ status: 201, body: receipt(1) }));
    await append(['x'], 'all', null);
    await reportHealth(1, 'master', { secondaries: [{ id: 's1', length: 2 }] });
    assert.deepEqual(tracked()[0]?.acked, ['master', 's1', 's2']);
  });

  it('follows the current membership, and gives up if w exceeds the number of members', async () => {
    const { requests, reportHealth, append, tracked } = await open(() => ({
      status: 202,
      body: receipt(1),
    }));
    const withNodes = (nodes: number) => ({ quorum: { ...QUORUM, nodes }, secondaries: [] });
    for (const w of [3, 'majority'] as const) await append(['x'], w, null);
    const states = () => tracked().map(({ state, needed }) => `${state} ${needed}`);
    await reportHealth(1, 'master', withNodes(5));
    assert.deepEqual(states(), ['waiting 3', 'waiting 3']);
    await reportHealth(1, 'master', withNodes(2));
    assert.deepEqual(states(), ['waiting 2', 'given-up 3']);
    const sent = requests.length;
    // The web UI can still check that the entry exists, with w=1.
    await reportHealth(2, 'master', withNodes(2));
    assert.deepEqual(requests.slice(sent), ['/messages/3?w=1', '/messages/3?w=majority']);
  });

  it('is not checked while a fixed-cluster endpoint is a secondary, but again once it is the master', async () => {
    const { requests, reportHealth, append, tracked } = await open(() => ({
      status: 202,
      body: receipt(1),
    }));
    await append(['x'], 'all', null);
    await turn();
    const sent = requests.length;
    await reportHealth(2, 'secondary');
    assert.deepEqual([requests.length, tracked()[0]?.state], [sent, 'waiting']);
    await reportHealth(3);
    assert.equal(requests[sent], '/messages/3?w=all');
  });

  it('is checked through any member of a cluster with elections', async () => {
    let response = {
      status: 202,
      body: { ...receipt(1), acked: ['b'], pending: ['a', 'c'] } as object,
    };
    const { requests, reportHealth, append, tracked } = await open(() => response, 'elected');
    await reportHealth(1, 'secondary');
    await append(['x'], 'all', null);
    await turn();
    assert.deepEqual([requests.at(-1), tracked()[0]?.acked], ['/messages/3?w=all', ['b']]);
    response = { status: 200, body: receipt(1) };
    await reportHealth(1, 'secondary');
    assert.deepEqual([tracked()[0]?.state, tracked()[0]?.acked.length], ['acked', 3]);
  });
});

const problemOf = (status: number, name: string, more = {}) => ({
  status,
  body: { type: `/problems/${name}`, title: name, ...more },
});
const PROXY_ERROR = { status: 502, body: {} };
const MAYBE_APPENDED = problemOf(504, 'maybe-appended', { appended: 'unknown' });
const NO_MASTER = problemOf(503, 'no-master');
const FULL = problemOf(507, 'log-full');

describe('the attempts of an append', () => {
  const openWith = (responses: { status: number; body: object }[], kind = 'elected') =>
    open(() => responses.shift() ?? assert.fail('one request too many'), kind);

  for (const [what, responses, state] of [
    [
      'continue across a failover',
      [MAYBE_APPENDED, NO_MASTER, { status: 201, body: receipt(1) }],
      'acked',
    ],
    [
      'continue after a master that has lost its quorum',
      [problemOf(503, 'read-only'), { status: 201, body: receipt(1) }],
      'acked',
    ],
    ['stay unknown if a later one is rejected', [MAYBE_APPENDED, FULL], 'unknown'],
    ['end unknown with JSON that is no receipt', [{ status: 200, body: {} }], 'unknown'],
  ] as const) {
    it(what, async () => {
      const { append, tracked } = await openWith([...responses]);
      await append(['x'], 'all', null);
      assert.deepEqual(
        tracked().map((one) => one.state),
        [state],
      );
    });
  }

  it('stay listed if all are rejected, and the caller cannot take the append back', async () => {
    const { append, tracked } = await openWith([NO_MASTER, FULL]);
    await append(['x'], 'all', null, () => false);
    assert.equal(tracked()[0]?.problem, 'not appended. log-full.');
  });

  it("end with the user's limit on the wait", async () => {
    const { append, requests } = await openWith([NO_MASTER]);
    await assert.rejects(append(['x'], 'all', 0), /no master/);
    assert.equal(requests.length, 1);
  });

  it('end at once if too few members are up for an election', async () => {
    const { append, reportHealth } = await openWith([problemOf(503, 'read-only')]);
    const members = ['master', 's1', 's2'].map((id) => ({ id, url: HERE }));
    const secondaries = SECONDARIES.map((node) => ({ ...node, status: 'Unhealthy' }));
    await reportHealth(1, 'master', { members, secondaries });
    await assert.rejects(append(['x'], 'all', null), /read-only/);
  });

  it('stay unknown if the retry by the user is rejected', async () => {
    const { append, retryAppend } = await openWith([PROXY_ERROR, FULL], 'fixed');
    const tracked = await append(['x'], 'all', null);
    await retryAppend(tracked);
    assert.equal(tracked.state, 'unknown');
    assert.match(tracked.problem, /may be in the log/);
    assert.equal(tracked.retryOutcome, 'The retry was rejected. log-full');
  });

  it('do not overtake an earlier append that waits for a master', async () => {
    const stored = (seq: number) => ({ status: 201, body: { ...receipt(1), seq } });
    const { append } = await openWith([NO_MASTER, stored(1), stored(2)]);
    const first = append(['first'], 'all', null);
    await turn();
    const both = await Promise.all([first, append(['second'], 'all', null)]);
    assert.deepEqual(
      both.map(({ seq }) => seq),
      [1, 2],
    );
  });
});
