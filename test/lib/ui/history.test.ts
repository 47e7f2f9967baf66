/** The event list of the web UI. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}:8080` }));
const LOG = { status: 'ok', epoch: 1, logId: 'L', start: 1, length: 5, committed: 5 };
const QUORUM = { required: 2, available: 3, nodes: 3 };

/**
 * Loads the event list. Each returned function applies a change and returns the events that it
 * added.
 */
async function open(cluster: 'elected' | 'fixed') {
  const events: string[] = [];
  const list = {
    children: [],
    prepend: (...[item]: string[][]) => events.push(item?.at(-1) ?? ''),
  };
  const document = {
    getElementById: () => list,
    createElement: () => Object.assign([] as string[], { append: Array.prototype.push }),
  };
  const load = openPage({ cluster }, { document });
  const [page, { reportChanges }] = await Promise.all([
    load('data/cluster.js'),
    load('views/cluster/history.js'),
  ]);
  page.onCluster(reportChanges);
  const reportHealth = (body: object) => {
    page.applyHealth(healthOf(body));
    return events.splice(0);
  };
  const disconnect = () => {
    page.markDisconnected();
    return events.splice(0);
  };
  return { hear: reportHealth, lose: disconnect };
}

const secondary = (id: string, status: string, lag = 0) => ({ id, status, lag, length: 5 - lag });
const master = (status: string, ...secondaries: object[]) => {
  return { ...LOG, status, nodeId: 'master', quorum: QUORUM, waiting: 0, secondaries };
};

describe('the event list', () => {
  it('reports secondaries going down and up, and the effect on writes', async () => {
    const { hear: reportHealth } = await open('fixed');
    const [s1, s2] = [secondary('s1', 'Healthy'), secondary('s2', 'Healthy')];
    assert.deepEqual(reportHealth(master('ok', s1, s2)), ['Monitoring started.']);
    assert.deepEqual(reportHealth(master('ok', s1, s2)), []);
    assert.deepEqual(reportHealth(master('degraded', s1, secondary('s2', 'Suspected'))), [
      'Node s2 missed a heartbeat: Suspected. It is slow or down.',
    ]);
    const down = [secondary('s1', 'Unhealthy'), secondary('s2', 'Unhealthy')];
    const alone = { ...master('read-only', ...down), quorum: { ...QUORUM, available: 1 } };
    assert.deepEqual(reportHealth(alone), [
      'Node s1 is down: Unhealthy. It will catch up when it is back.',
      'Node s2 is down: Unhealthy. It will catch up when it is back.',
      'Writes are unavailable: the quorum is 2 of 3 nodes, and 1 is up. Reads still work.',
    ]);
    assert.deepEqual(
      reportHealth(master('degraded', secondary('s1', 'Healthy', 5), down[1] as object)),
      ['Node s1 is up and catching up.', 'Writes are available again.'],
    );
  });

  for (const cluster of ['fixed', 'elected'] as const)
    it(`reports the full disk of the ${cluster} master once, and its end`, async () => {
      const { hear: reportHealth } = await open(cluster);
      const full = { ...master('degraded'), diskFull: true };
      reportHealth(master('ok'));
      assert.deepEqual(reportHealth(full), ['The disk is full · writes unavailable.']);
      assert.deepEqual(reportHealth(full), []);
      assert.deepEqual(reportHealth(master('ok')), ['Writes are available again.']);
    });

  it('reports a master outage once, then its recovery', async () => {
    const { hear: reportHealth, lose: disconnect } = await open('fixed');
    reportHealth(master('ok', secondary('s1', 'Healthy')));
    assert.deepEqual(disconnect(), [
      'Lost the connection to node master. Writes are unavailable until it is back.',
    ]);
    assert.deepEqual(disconnect(), []);
    assert.deepEqual(reportHealth(master('recovering', secondary('s1', 'Healthy'))), [
      'Reconnected to node master.',
      'Node master has started and is recovering the log from the other nodes. Writes are unavailable until it finishes.',
    ]);
    assert.deepEqual(reportHealth(master('ok', secondary('s1', 'Healthy'))), [
      'Writes are available again.',
    ]);
  });

  it("reports nothing when a secondary's web UI first switches to the master", async () => {
    const { hear: reportHealth } = await open('fixed');
    reportHealth({ ...LOG, nodeId: 's1' });
    assert.deepEqual(reportHealth(master('ok', secondary('s1', 'Healthy'))), []);
  });

  it('reports the start and the end of a partition that another client has set', async () => {
    const { hear: reportHealth } = await open('fixed');
    reportHealth(master('ok'));
    assert.deepEqual(reportHealth({ ...master('ok'), partitionedUntil: '2030-01-01T00:00:00Z' }), [
      'Node master is taken down: it exchanges nothing with other nodes.',
    ]);
    assert.deepEqual(reportHealth(master('ok')), [
      'Node master is brought back: its partition has ended.',
    ]);
  });

  it('reports members and read replicas that join or leave', async () => {
    const { hear: reportHealth } = await open('elected');
    const [a, b, c] = MEMBERS as [object, object, object];
    const follows = { ...LOG, nodeId: 'a', role: 'secondary', master: { id: 'b', epoch: 1 } };
    const leads = { ...LOG, nodeId: 'a', role: 'master', master: { id: 'a', epoch: 1 } };
    const [r1, r1Down] = [secondary('r1', 'Healthy'), secondary('r1', 'Unhealthy')];
    reportHealth({ ...follows, members: [a, b] });
    assert.deepEqual(reportHealth({ ...follows, members: [a, b, c] }), [
      'Node c is now a member. The quorum is 2 of 3.',
    ]);
    // A new master also lists the read replicas that had joined earlier.
    reportHealth({
      ...leads,
      members: [a, b, c],
      secondaries: [],
      readers: [secondary('r0', 'Healthy')],
    });
    const asMaster = (members: object[], ...readers: object[]) => {
      const quorum = { required: 2, available: 2, nodes: members.length };
      return reportHealth({ ...leads, members, quorum, secondaries: [], readers });
    };
    const joined = 'Node r1 joined as a read replica. It does not count toward w or the quorum.';
    const forgotten = 'Read replica r0 was down for too long and has been removed.';
    assert.deepEqual(asMaster([a, b, c], r1Down), [joined, forgotten]);
    assert.deepEqual(asMaster([a, b, c], r1), []);
    assert.deepEqual(asMaster([a, b, c], r1Down), [
      'Node r1 is down: Unhealthy. It will catch up when it is back.',
    ]);
    assert.deepEqual(asMaster([a, b], r1Down, secondary('c', 'Healthy')), [
      'Node c is no longer a member and can be stopped. The quorum is 2 of 2.',
    ]);
  });

  it('reports each failover and the election before it, without protocol details', async () => {
    const { hear: reportHealth } = await open('elected');
    const base = { ...LOG, nodeId: 'b', members: MEMBERS };
    const follows = (id: string) => {
      return { ...base, role: 'secondary', master: { id, url: '', epoch: 2 } };
    };
    reportHealth(follows('a'));
    const reason = 'superseded by a newer master or candidate';
    const none = [
      ...reportHealth({ ...base, role: 'secondary', master: null, reason }),
      ...reportHealth({ ...base, role: 'candidate', master: null, reason }),
    ];
    assert.deepEqual(none, ['No master: an election needs a majority.']);
    const quorum = QUORUM;
    const asMaster = { ...base, role: 'master', master: MEMBERS[1], quorum, secondaries: [] };
    assert.match(
      reportHealth(asMaster).join(),
      /^Failover from a to b after .* without a master\.$/,
    );
    assert.deepEqual(reportHealth({ ...follows('a'), length: 7 }), [
      'Failover from b to a. Meanwhile the log grew by 2 messages.',
    ]);
  });
});
