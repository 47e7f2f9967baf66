/** The cluster state that the web UI derives from `/health` of a node in any role. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from '../../../harness/ui/page.ts';
import type { Health, SecondaryHealth } from '../../../src/lib/ui/data/responses.d.ts';

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}:8080` }));
const LOG = {
  ...{ status: 'ok', epoch: 2, complete: true },
  ...{ logId: 'L', start: 1, length: 5, committed: 3 },
};
const B = { ...LOG, nodeId: 'b', role: 'secondary', master: { ...MEMBERS[0], epoch: 2 } };
const SECONDARY = { id: 'a', url: 'http://a:8080', length: 5, sent: 6, held: 1 };

async function open(cluster: 'elected' | 'fixed') {
  const page = await openPage({ cluster })('data/cluster.js');
  const reportHealth = (body: object): Health => {
    page.applyHealth(healthOf(body));
    return page.health as Health;
  };
  return { page, hear: reportHealth };
}

describe('the cluster state in the web UI', () => {
  it('infers the master role from `secondaries` if `role` is missing', async () => {
    const { page, hear: reportHealth } = await open('fixed');
    const quorum = { required: 1, available: 2, nodes: 2 };
    const body = { ...LOG, nodeId: 'master', quorum, waiting: 4, secondaries: [SECONDARY] };
    const { master, members, waiting, ...health } = reportHealth(body);
    assert.deepEqual([page.isMaster(), master, members], [true, null, []]);
    assert.deepEqual([health.quorum, waiting], [quorum, 4]);
    assert.deepEqual(page.acksFor(5), { acked: ['master', 'a'], pending: [] });
  });

  it("derives the quorum and local progress from a secondary's health", async () => {
    const { page, hear: reportHealth } = await open('elected');
    const health = reportHealth({ ...B, members: MEMBERS, held: 2 });
    assert.deepEqual([page.isMaster(), health.master?.id], [false, 'a']);
    assert.deepEqual(health.secondaries, []);
    assert.deepEqual([page.nodesFor('majority'), page.nodesFor('all')], [2, 3]);
    assert.deepEqual(page.localProgress(health), {
      visible: 5,
      overtaken: 5,
      buffered: 5,
      sent: 7,
    });
  });

  for (const [cluster, third] of [
    ['elected', 'visible, not committed'],
    ['fixed', 'visible'],
  ] as const) {
    it(`marks uncommitted messages only with elections: ${cluster}`, async () => {
      const { page, hear: reportHealth } = await open(cluster);
      const members = cluster === 'elected' ? MEMBERS : [];
      const progress = page.localProgress(reportHealth({ ...B, members, held: 1 }));
      const labels = [3, 4, 6].map(
        (seq) => page.STATE_LABELS[page.messageState(progress, seq, false)],
      );
      assert.deepEqual(labels, ['visible', third, 'in flight']);
    });
  }

  it('shows the first missing message as in flight and later ones as buffered when reordering', async () => {
    const { page, hear: reportHealth } = await open('fixed');
    const quorum = { required: 2, available: 2, nodes: 2 };
    /** The states of messages 5 to 8 on the secondary. */
    const states = (secondary: object) => {
      const secondaries = [{ ...SECONDARY, ...secondary }];
      const body = { ...LOG, length: 8, nodeId: 'master', quorum, waiting: 0, secondaries };
      const progress = page.toProgress(reportHealth(body).secondaries[0] as SecondaryHealth);
      return [5, 6, 7, 8].map((seq) => page.messageState(progress, seq, false));
    };
    const ahead = { length: 5, sent: 8, held: 3 };
    assert.deepEqual(states(ahead), ['visible', 'sent', 'sent', 'sent']);
    page.reorderingNodes.add('a');
    assert.deepEqual(states(ahead), ['visible', 'sent', 'buffered', 'buffered']);
    const all = ['visible', 'visible', 'visible', 'visible'];
    assert.deepEqual(states({ length: 8, sent: 8, held: 0 }), all);
  });

  it("keeps a complete node's length until a new master has its first ack", async () => {
    const { page, hear: reportHealth } = await open('fixed');
    const quorum = { required: 2, available: 2, nodes: 2 };
    const shownLength = (secondary: object) => {
      const secondaries = [{ ...SECONDARY, status: 'Healthy', lastSeenMsAgo: 0, ...secondary }];
      reportHealth({ ...LOG, nodeId: 'master', quorum, waiting: 0, secondaries });
      return page.nodeViews().find(({ id }) => id === 'a')?.progress.visible;
    };
    assert.equal(shownLength({ complete: true }), 5);
    assert.equal(shownLength({ length: 0, complete: true }), 5);
    // The node has restarted without its data.
    assert.equal(shownLength({ length: 0, complete: false }), 0);
  });

  it('charts no lag for a complete node before the first ack to a new master', async () => {
    const load = openPage({ cluster: 'fixed' });
    const { applyHealth } = await load('data/cluster.js');
    const { takeSample, samples } = await load('data/samples.js');
    const quorum = { required: 2, available: 2, nodes: 2 };
    for (const length of [4, 0, 5]) {
      const peer = { status: 'Healthy', lastSeenMsAgo: 0, complete: true, length, lag: 5 - length };
      const secondaries = [{ ...SECONDARY, ...peer }];
      applyHealth(healthOf({ ...LOG, nodeId: 'master', quorum, waiting: 0, secondaries }));
      takeSample();
    }
    assert.deepEqual(
      samples.map(({ lags }) => lags),
      [{ a: 1 }, { a: 1 }, { a: 0 }],
    );
  });

  it("does not credit an old master with the new master's messages at its uncommitted seqs", async () => {
    const { page, hear: reportHealth } = await open('elected');
    reportHealth({ ...LOG, nodeId: 'a', role: 'master', members: MEMBERS, epoch: 1 });
    reportHealth({ ...B, members: MEMBERS, master: null });
    const { progress } = page.nodeViews()[0] ?? assert.fail();
    assert.deepEqual([progress.visible, progress.isLowerBound], [LOG.committed, true]);
  });

  it('discards the buffer positions recorded under a previous master', async () => {
    const { page, hear: reportHealth } = await open('elected');
    const quorum = { required: 2, available: 2, nodes: 3 };
    page.reorderingNodes.add('a');
    const asMaster = { ...LOG, nodeId: 'b', role: 'master', members: MEMBERS, quorum, waiting: 0 };
    const bufferedAsMaster = (secondary: object) => {
      const { secondaries } = reportHealth({
        ...asMaster,
        secondaries: [{ ...SECONDARY, ...secondary }],
      });
      return page.toProgress(secondaries[0] as SecondaryHealth).buffered;
    };
    assert.equal(bufferedAsMaster({}), 6);
    reportHealth({ ...B, members: MEMBERS });
    // The same number of entries is buffered, but after a longer log.
    assert.equal(bufferedAsMaster({ length: 6, sent: 9 }), 7);
  });
});
