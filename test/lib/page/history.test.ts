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
  const [page, { reportChanges }] = await Promise.all([
    load('data/cluster.js'),
    load('views/history.js'),
  ]);
  page.onCluster(reportChanges);
  const hear = (body: object) => {
    page.applyHealth(healthOf(body));
    return said.splice(0);
  };
  const lose = () => {
    page.markDisconnected();
    return said.splice(0);
  };
  return { hear, lose };
}

const secondary = (id: string, status: string, lag = 0) => ({ id, status, lag, length: 5 - lag });
const master = (status: string, ...secondaries: object[]) => {
  return { ...LOG, status, nodeId: 'master', quorum: QUORUM, waiting: 0, secondaries };
};

describe('the event list', () => {
  it('reports secondaries going down and up, and the effect on writes', async () => {
    const { hear } = await open('fixed');
    const [s1, s2] = [secondary('s1', 'Healthy'), secondary('s2', 'Healthy')];
    assert.deepEqual(hear(master('ok', s1, s2)), ['Monitoring started.']);
    assert.deepEqual(hear(master('ok', s1, s2)), []);
    assert.deepEqual(hear(master('degraded', s1, secondary('s2', 'Suspected'))), [
      'Node s2 missed a heartbeat. It is slow or down.',
    ]);
    const gone = [secondary('s1', 'Unhealthy'), secondary('s2', 'Unhealthy')];
    const alone = { ...master('read-only', ...gone), quorum: { ...QUORUM, available: 1 } };
    assert.deepEqual(hear(alone), [
      'Node s1 is down. It will catch up when it is back.',
      'Node s2 is down. It will catch up when it is back.',
      'Writes are unavailable: the quorum is 2 of 3 nodes, and 1 is up. Reads still work.',
    ]);
    assert.deepEqual(hear(master('degraded', secondary('s1', 'Healthy', 5), gone[1] as object)), [
      'Node s1 is up and catching up.',
      'Writes are available again.',
    ]);
  });

  it('reports a master outage once, then its recovery', async () => {
    const { hear, lose } = await open('fixed');
    hear(master('ok', secondary('s1', 'Healthy')));
    assert.deepEqual(lose(), [
      'Lost the connection to node master. Writes are unavailable until it is back.',
    ]);
    assert.deepEqual(lose(), []);
    assert.deepEqual(hear(master('recovering', secondary('s1', 'Healthy'))), [
      'Reconnected to node master.',
      'Node master has started and is recovering the log from the other nodes. Writes are unavailable until it finishes.',
    ]);
    assert.deepEqual(hear(master('ok', secondary('s1', 'Healthy'))), [
      'Writes are available again.',
    ]);
  });

  it('reports members and read replicas that join or leave', async () => {
    const { hear } = await open('elected');
    const [a, b, c] = MEMBERS as [object, object, object];
    const follows = { ...LOG, nodeId: 'a', role: 'secondary', master: { id: 'b', epoch: 1 } };
    const leads = { ...LOG, nodeId: 'a', role: 'master', master: { id: 'a', epoch: 1 } };
    const [r1, away] = [secondary('r1', 'Healthy'), secondary('r1', 'Unhealthy')];
    hear({ ...follows, members: [a, b] });
    assert.deepEqual(hear({ ...follows, members: [a, b, c] }), [
      'Node c is now a member. The quorum is 2 of 3.',
    ]);
    // A new master also lists the read replicas that had joined earlier.
    hear({ ...leads, members: [a, b, c], secondaries: [], readers: [secondary('r0', 'Healthy')] });
    const asMaster = (members: object[], ...readers: object[]) => {
      const quorum = { required: 2, available: 2, nodes: members.length };
      return hear({ ...leads, members, quorum, secondaries: [], readers });
    };
    const joined = 'Node r1 joined as a read replica. It does not count toward w or the quorum.';
    const forgotten = 'Read replica r0 was down for too long and has been removed.';
    assert.deepEqual(asMaster([a, b, c], away), [joined, forgotten]);
    assert.deepEqual(asMaster([a, b, c], r1), []);
    assert.deepEqual(asMaster([a, b, c], away), [
      'Node r1 is down. It will catch up when it is back.',
    ]);
    assert.deepEqual(asMaster([a, b], away, secondary('c', 'Healthy')), [
      'Node c is no longer a member and can be stopped. The quorum is 2 of 2.',
    ]);
  });

  it('reports each failover and the election before it, without protocol details', async () => {
    const { hear } = await open('elected');
    const own = { ...LOG, nodeId: 'b', members: MEMBERS };
    const follows = (id: string) => {
      return { ...own, role: 'secondary', master: { id, url: '', epoch: 2 } };
    };
    hear(follows('a'));
    const reason = 'superseded by a newer master or candidate';
    const none = [
      ...hear({ ...own, role: 'secondary', master: null, reason }),
      ...hear({ ...own, role: 'candidate', master: null, reason }),
    ];
    assert.deepEqual(none, ['No master: an election is in progress.']);
    const quorum = QUORUM;
    const asMaster = { ...own, role: 'master', master: MEMBERS[1], quorum, secondaries: [] };
    assert.match(
      hear(asMaster).join(),
      /^Failover from a to b after .* without a master\. Meanwhile nothing was appended\.$/,
    );
    assert.deepEqual(hear({ ...follows('a'), length: 7 }), [
      'Failover from b to a. Meanwhile 2 messages were appended.',
    ]);
  });
});
