/** How the web UI tracks its appends across failovers and membership changes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { HERE, healthOf, openPage } from './page.ts';

/** Loads the appends module with a `fetch` that returns the given responses. */
async function open(answer: () => { status: number; body: object }, kind = 'fixed') {
  const asked: string[] = [];
  const fetch = async (url: string) => {
    asked.push(url.replace(HERE, ''));
    const { status, body } = answer();
    return { status, ok: status < 400, json: async () => body };
  };
  const load = openPage({ cluster: kind }, { fetch });
  const [cluster, appends] = await Promise.all([load('data/cluster.js'), load('data/appends.js')]);
  const hear = async (epoch: number, role = 'master', more = {}) => {
    cluster.applyHealth(healthOf({ ...HEALTH, epoch, role, ...more }));
    appends.refreshAppends();
    await turn();
  };
  await hear(1);
  const append = (messages: string[], w: 'all' | 'majority' | number, waitS: number | null) =>
    appends.append({ messages, w, expectedLength: null }, waitS);
  return { asked, hear, append, own: () => appends.trackedAppends };
}

const SECONDARIES = ['s1', 's2'].map((id) => ({ id, length: 3 }));
const QUORUM = { required: 2, available: 3, nodes: 3 };
const HEALTH = {
  ...{ nodeId: 'master', logId: 'L', start: 1, length: 3, status: 'ok' },
  ...{ quorum: QUORUM, secondaries: SECONDARIES },
};

const held = (epoch: number) => ({ seq: 3, epoch, acked: ['master', 's1', 's2'], pending: [] });

describe('an append tracked by the web UI', () => {
  const outcomes: [what: string, status: number, body: object, problem: RegExp | null][] = [
    ['stays acknowledged if it survived', 200, held(1), null],
    [
      'fails if it was overwritten',
      200,
      held(2),
      /truncated by a new master: seq 3 is now a different message/,
    ],
    ['fails if it no longer exists', 404, { title: 'There is no such message' }, /no such message/],
  ];
  for (const [what, status, body, problem] of outcomes) {
    it(`${what} after a failover, with one check`, async () => {
      let answer = { status: 201, body: held(1) as object };
      const { asked, hear, append, own } = await open(() => answer);
      await append(['x'], 'all', null);
      await hear(1);
      assert.deepEqual([own()[0]?.state, asked], ['acked', ['/messages']]);
      answer = { status, body };
      for (let i = 0; i < 3; i += 1) await hear(2);
      assert.deepEqual(asked.slice(1), ['/messages/3?w=all']);
      const [one] = own();
      assert.equal(one?.state, problem === null ? 'acked' : 'failed');
      if (problem !== null) assert.match(one?.problem ?? '', problem);
      assert.equal(one?.acked.length, problem === null ? 3 : 0);
    });
  }

  it('follows the current membership, and gives up if w exceeds the number of members', async () => {
    const { asked, hear, append, own } = await open(() => ({ status: 202, body: held(1) }));
    const of = (nodes: number) => ({ quorum: { ...QUORUM, nodes }, secondaries: [] });
    for (const w of [3, 'majority'] as const) await append(['x'], w, null);
    const states = () => own().map(({ state, needed }) => `${state} ${needed}`);
    await hear(1, 'master', of(5));
    assert.deepEqual(states(), ['waiting 3', 'waiting 3']);
    await hear(1, 'master', of(2));
    assert.deepEqual(states(), ['waiting 2', 'given-up 3']);
    const sent = asked.length;
    // The web UI can still check that the entry exists, with w=1.
    await hear(2, 'master', of(2));
    assert.deepEqual(asked.slice(sent), ['/messages/3?w=majority', '/messages/3?w=1']);
  });

  it('is not checked while a fixed-cluster endpoint is a secondary, but again once it is the master', async () => {
    const { asked, hear, append, own } = await open(() => ({ status: 202, body: held(1) }));
    await append(['x'], 'all', null);
    await turn();
    const sent = asked.length;
    await hear(2, 'secondary');
    assert.deepEqual([asked.length, own()[0]?.state], [sent, 'waiting']);
    await hear(3);
    assert.equal(asked[sent], '/messages/3?w=all');
  });

  it('is checked through any member of a cluster with elections', async () => {
    let answer = { status: 202, body: { ...held(1), acked: ['b'], pending: ['a', 'c'] } as object };
    const { asked, hear, append, own } = await open(() => answer, 'elected');
    await hear(1, 'secondary');
    await append(['x'], 'all', null);
    await turn();
    assert.deepEqual([asked.at(-1), own()[0]?.acked], ['/messages/3?w=all', ['b']]);
    answer = { status: 200, body: held(1) };
    await hear(1, 'secondary');
    assert.deepEqual([own()[0]?.state, own()[0]?.acked.length], ['acked', 3]);
  });
});
