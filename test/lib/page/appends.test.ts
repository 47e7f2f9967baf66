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
    cluster.heard(healthOf({ ...HEALTH, epoch, role, ...more }));
    appends.followAppends();
    await turn();
  };
  await hear(1);
  const append = (messages: string[], w: 'all' | 'majority' | number, waitS: number | null) =>
    appends.append({ messages, w, expectedLength: null }, waitS);
  return { asked, hear, append, own: () => appends.ownAppends };
}

const SECONDARIES = ['s1', 's2'].map((id) => ({ id, length: 3 }));
const QUORUM = { required: 2, available: 3, nodes: 3 };
const HEALTH = {
  ...{ nodeId: 'master', logId: 'L', start: 1, length: 3, status: 'ok' },
  ...{ quorum: QUORUM, secondaries: SECONDARIES },
};

const held = (epoch: number) => ({ seq: 3, epoch, acked: ['master', 's1', 's2'], pending: [] });

describe('an append of the page', () => {
  const outcomes: [what: string, status: number, body: object, problem: RegExp | null][] = [
    ['is still there', 200, held(1), null],
    ['was replaced', 200, held(2), /cut off: .* seq 3 is another message/],
    ['is gone', 404, { title: 'There is no such message' }, /no such message/],
  ];
  for (const [what, status, body, problem] of outcomes) {
    it(`${what} when another master has taken over: asked once, and said`, async () => {
      let answer = { status: 201, body: held(1) as object };
      const { asked, hear, append, own } = await open(() => answer);
      await append(['x'], 'all', null);
      await hear(1);
      assert.deepEqual([own()[0]?.state, asked], ['holds', ['/messages']]);
      answer = { status, body };
      for (let i = 0; i < 3; i += 1) await hear(2);
      assert.deepEqual(asked.slice(1), ['/messages/3?w=all']);
      const [one] = own();
      assert.equal(one?.state, problem === null ? 'holds' : 'failed');
      if (problem !== null) assert.match(one?.problem ?? '', problem);
      assert.equal(one?.acked.length, problem === null ? 3 : 0);
    });
  }

  it('waits for the members of the moment, and no more for a number above theirs', async () => {
    const { asked, hear, append, own } = await open(() => ({ status: 202, body: held(1) }));
    const of = (nodes: number) => ({ quorum: { ...QUORUM, nodes }, secondaries: [] });
    for (const w of [3, 'majority'] as const) await append(['x'], w, null);
    const states = () => own().map(({ state, needed }) => `${state} ${needed}`);
    await hear(1, 'master', of(5));
    assert.deepEqual(states(), ['waits 3', 'waits 3']);
    await hear(1, 'master', of(2));
    assert.deepEqual(states(), ['waits 2', 'given-up 3']);
    const sent = asked.length;
    // The web UI can still check that the entry exists, with w=1.
    await hear(2, 'master', of(2));
    assert.deepEqual(asked.slice(sent), ['/messages/3?w=majority', '/messages/3?w=1']);
  });

  it('is asked after at a master only, and again when its node is that again', async () => {
    const { asked, hear, append, own } = await open(() => ({ status: 202, body: held(1) }));
    await append(['x'], 'all', null);
    await turn();
    const sent = asked.length;
    await hear(2, 'secondary');
    assert.deepEqual([asked.length, own()[0]?.state], [sent, 'waits']);
    await hear(3);
    assert.equal(asked[sent], '/messages/3?w=all');
  });

  it('is asked after at any member that elects the master, which asks the master', async () => {
    let answer = { status: 202, body: { ...held(1), acked: ['b'], pending: ['a', 'c'] } as object };
    const { asked, hear, append, own } = await open(() => answer, 'elected');
    await hear(1, 'secondary');
    await append(['x'], 'all', null);
    await turn();
    assert.deepEqual([asked.at(-1), own()[0]?.acked], ['/messages/3?w=all', ['b']]);
    answer = { status: 200, body: held(1) };
    await hear(1, 'secondary');
    assert.deepEqual([own()[0]?.state, own()[0]?.acked.length], ['holds', 3]);
  });
});
