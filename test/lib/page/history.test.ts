/** The event list of the web UI. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from './page.ts';

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}:8080` }));
const LOG = { status: 'ok', epoch: 1, logId: 'L', start: 1, length: 5, committed: 5 };
const QUORUM = { required: 2, available: 3, nodes: 3 };

/**
 * Loads the event list. Each returned function applies a change and returns the events that it
 * added.
 */
async function open(cluster: 'elected' | 'fixed') {
  const said: string[] = [];
  const list = {
    children: [],
    prepend: (...[item]: string[][]) => said.push(item?.at(-1) ?? ''),
  };
  const document = {
    getElementById: () => list,
    createElement: () => Object.assign([] as string[], { append: Array.prototype.push }),
  };
  const load = openPage({ cluster }, { document });
  const [page, { tellChanges }] = await Promise.all([
    load('data/cluster.js'),
    load('views/history.js'),
  ]);
  page.onCluster(tellChanges);
  const hear = (body: object) => {
    page.heard(healthOf(body));
    return said.splice(0);
  };
  const lose = () => {
    page.lostContact();
    return said.splice(0);
  };
  return { hear, lose };
}

const secondary = (id: string, status: string, lag = 0) => ({ id, status, lag, length: 5 - lag });
const master = (status: string, ...secondaries: object[]) => {
  return { ...LOG, status, nodeId: 'master', quorum: QUORUM, waiting: 0, secondaries };
};

describe('what happened', () => {
  it('is told of secondaries that go and come, and of what follows', async () => {
    const { hear } = await open('fixed');
    const [s1, s2] = [secondary('s1', 'Healthy'), secondary('s2', 'Healthy')];
    assert.deepEqual(hear(master('ok', s1, s2)), ['You opened this page.']);
    assert.deepEqual(hear(master('ok', s1, s2)), []);
    assert.deepEqual(hear(master('degraded', s1, secondary('s2', 'Suspected'))), [
      's2 has not answered in time. It is slow, or gone.',
    ]);
    const gone = [secondary('s1', 'Unhealthy'), secondary('s2', 'Unhealthy')];
    const alone = { ...master('read-only', ...gone), quorum: { ...QUORUM, available: 1 } };
    assert.deepEqual(hear(alone), [
      's1 is gone: it does not answer. When it is back, it gets the messages that it lacks.',
      's2 is gone: it does not answer. When it is back, it gets the messages that it lacks.',
      'Nothing can be appended now: 2 of 3 nodes must be there, and 1 is. Reading goes on.',
    ]);
    assert.deepEqual(hear(master('degraded', secondary('s1', 'Healthy', 5), gone[1] as object)), [
      's1 answers now, and gets what it lacks.',
      'Messages can be appended again.',
    ]);
  });

  it('is told of a master that was away', async () => {
    const { hear, lose } = await open('fixed');
    hear(master('ok', secondary('s1', 'Healthy')));
    assert.deepEqual(lose(), [
      'master does not answer this page any more. Nothing can be appended until it is back.',
    ]);
    assert.deepEqual(lose(), []);
    assert.deepEqual(hear(master('recovering', secondary('s1', 'Healthy'))), [
      'master answers again.',
      'master has started, and asks the other nodes for their messages. Nothing can be appended until it has them.',
    ]);
    assert.deepEqual(hear(master('ok', secondary('s1', 'Healthy'))), [
      'Messages can be appended again.',
    ]);
  });

  it('is told of readers and members that come and go, once they are known', async () => {
    const { hear } = await open('elected');
    const [a, b, c] = MEMBERS as [object, object, object];
    const follows = { ...LOG, nodeId: 'a', role: 'secondary', master: { id: 'b', epoch: 1 } };
    const leads = { ...LOG, nodeId: 'a', role: 'master', master: { id: 'a', epoch: 1 } };
    const [r1, away] = [secondary('r1', 'Healthy'), secondary('r1', 'Unhealthy')];
    hear({ ...follows, members: [a, b] });
    assert.deepEqual(hear({ ...follows, members: [a, b, c] }), [
      'c is a member now. Of 3 members 2 are a majority.',
    ]);
    // A new master also lists the read replicas that had joined earlier.
    hear({ ...leads, members: [a, b, c], secondaries: [], readers: [secondary('r0', 'Healthy')] });
    const asMaster = (members: object[], ...readers: object[]) => {
      const quorum = { required: 2, available: 2, nodes: members.length };
      return hear({ ...leads, members, quorum, secondaries: [], readers });
    };
    const joined = 'r1 has joined as a reader: it gets the log, and counts for nothing.';
    const forgotten = 'r0, a reader, was away for so long that it is forgotten.';
    assert.deepEqual(asMaster([a, b, c], away), [joined, forgotten]);
    assert.deepEqual(asMaster([a, b, c], r1), []);
    assert.deepEqual(asMaster([a, b, c], away), [
      'r1 is gone: it does not answer. When it is back, it gets the messages that it lacks.',
    ]);
    assert.deepEqual(asMaster([a, b], away, secondary('c', 'Healthy')), [
      'c is no member any more, and may be stopped. Of 2 members 2 are a majority.',
    ]);
  });

  it('is told of each new master, there and back, without the words of elections', async () => {
    const { hear } = await open('elected');
    const own = { ...LOG, nodeId: 'b', members: MEMBERS };
    const follows = (id: string) => {
      return { ...own, role: 'secondary', master: { id, url: '', epoch: 2 } };
    };
    hear(follows('a'));
    const reason = 'it has met a newer ballot';
    const none = [
      ...hear({ ...own, role: 'secondary', master: null, reason }),
      ...hear({ ...own, role: 'candidate', master: null, reason }),
    ];
    assert.deepEqual(none, ['No master is known now. The members elect one.']);
    const quorum = QUORUM;
    const asMaster = { ...own, role: 'master', master: MEMBERS[1], quorum, secondaries: [] };
    assert.match(
      hear(asMaster).join(),
      /^b has taken over from a, after .* without a master\. Meanwhile nothing was appended\.$/,
    );
    assert.deepEqual(hear({ ...follows('a'), length: 7 }), [
      'a has taken over from b. Meanwhile 2 messages were appended.',
    ]);
  });
});
