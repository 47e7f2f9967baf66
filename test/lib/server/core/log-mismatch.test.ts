/** A node reports that its cluster has a different log. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import { range } from '../../../../harness/support/range.ts';
import { LogMismatch } from '../../../../src/lib/server/core/log-mismatch.ts';
import { bestLog } from '../../../../src/lib/server/core/recovery/best-log.ts';

const OTHER = { masterLogId: 'M' };

function countReports(harness: NodeHarness): number {
  return harness.takeEvents().filter((event) => event === 'log-mismatch').length;
}

describe('A node that a master of a different log polls', () => {
  it('logs that once, and is stale and not ready until a master of its own log returns', () => {
    const harness = new NodeHarness();
    const { node } = harness;
    harness.request({}, null, OTHER);
    harness.request({}, null, OTHER);
    assert.equal(countReports(harness), 1);
    const reason = node.notReadyReason;
    assert.match(String(reason), /has the log L, but the cluster has a different log, M,/);
    harness.prepareFrom('c', 2);
    assert.deepEqual(node.staleness(0, null), { reason, isRejected: true });
    assert.equal(node.noMasterReason(0), reason);
    assert.equal(node.mismatchKind, 'node');
    harness.heartbeat(3);
    assert.equal(node.mismatchKind, null);
    assert.equal(node.staleness(0, null), null);
  });

  it('names the --log-id for the other nodes only if its own log is restored', () => {
    const [plain, restored] = ['L', 'restored-1'].map((logId) => {
      const mismatch = new LogMismatch(() => {});
      mismatch.checkMembers(logId, ['M', 'M']);
      return String(mismatch.reason);
    });
    assert.doesNotMatch(String(plain), /restore the others/);
    assert.match(
      String(restored),
      /restore the others with --over --log-id restored-1\. .*start it empty/,
    );
  });

  it('reports nothing while its own master is live', () => {
    const harness = new NodeHarness().heartbeat(2);
    for (const [now, reports] of [
      [2999, 0],
      [3000, 1],
    ] as const) {
      harness.now = now;
      harness.request({ id: 'c' }, null, OTHER);
      assert.equal(countReports(harness), reports);
    }
  });

  it('reports nothing if it has no log', () => {
    const harness = new NodeHarness({ isComplete: false });
    harness.request({}, null, OTHER);
    assert.equal(countReports(harness), 0);
  });

  it('is not stale once it is elected', () => {
    const harness = new NodeHarness();
    harness.request({}, null, OTHER);
    harness.elected().request({}, null, OTHER);
    assert.equal(harness.node.staleness(harness.now, null), null);
  });
});

describe('A candidate whose peers have different logs', () => {
  const campaign = () => new NodeHarness().tick(0).tick(3000).reply('a', 0, { logId: 'M' });

  it('names each log and --log-id instead of missing members', () => {
    const { node, now } = campaign().reply('c', 0, { logId: 'N' });
    assert.match(
      String(node.noMasterReason(now)),
      /^log-mismatch: b has the log L, a has the log M, c has the log N\. .*--log-id$/,
    );
    assert.equal(node.notReadyReason, node.noMasterReason(now));
    assert.equal(node.mismatchKind, 'members');
  });

  it('stops reporting the mismatch once it follows a master', () => {
    assert.equal(campaign().reply('c', 0, { logId: 'N' }).heartbeat(3).node.mismatchKind, null);
  });

  it('stops reporting the mismatch once a campaign fails for another reason', () => {
    const harness = campaign().reply('c', 0, { logId: 'N' }).tick(60_000);
    for (const peer of [0, 1]) harness.master.heartbeatMissed(peer, 'refused', true, harness.now);
    assert.equal(harness.is('secondary').node.mismatchKind, null);
  });

  it('first names the missing members if one is down', () => {
    const { node, master, now } = campaign();
    master.heartbeatMissed(1, 'connection refused', true, now);
    assert.match(
      String(node.noMasterReason(now)),
      /missing: a and c; log-mismatch: b has the log L, a has the log M\./,
    );
    assert.equal(node.mismatchKind, 'members');
  });
});

describe('A master', () => {
  it('reports a different log, and stops announcing its own, while a majority has that log', () => {
    const harness = new NodeHarness().elected();
    const respond = (id: string, logId: string) => {
      harness.reply(id, 0, { logId });
      return [harness.master.announcedLogId, countReports(harness)];
    };
    assert.deepEqual(respond('a', 'M'), ['L', 0]);
    assert.deepEqual(respond('c', 'N'), ['L', 0]);
    assert.deepEqual(respond('c', 'M'), [null, 1]);
    assert.equal(harness.node.mismatchKind, 'node');
    assert.deepEqual(respond('c', 'L'), ['L', 0]);
    assert.equal(harness.node.mismatchKind, null);
  });

  it('names the different logs only while it has no quorum, also in its rejection', () => {
    const harness = new MasterHarness({ heartbeatMs: 1000 })
      .allUp()
      .beat('s1', 1, { logId: 'M', epoch: 1 });
    const { master } = harness;
    assert.equal(master.differentLogs, null);
    for (const round of range(1, 4)) harness.round(round * 1000, {});
    const note = master.differentLogs;
    assert.match(String(note), /s1 has the log M/);
    assert.equal(master.mismatchKind, 'members');
    assert.deepEqual(master.writeRejection(), { ...master.writeRejection(), note });
  });

  it('stays unready with that reason after it steps down', () => {
    const harness = new NodeHarness().elected();
    harness.reply('a', 0, { logId: 'M' }).reply('c', 0, { logId: 'M' }).master.stepDown('test');
    assert.match(String(harness.is('secondary').node.notReadyReason), /^log-mismatch/);
  });

  it('that is fixed keeps its restored log, even if only a different one has a complete quorum', () => {
    const { replica } = new NodeHarness({ isComplete: false });
    replica.begin('restored-1');
    replica.beginEpoch({ epoch: 1, writer: 'W' });
    const old = { nodeId: 's1', bootId: '1', logId: 'M', epoch: 5, length: 9, prepareReply: null };
    const choose = (quorums: string[], isFixed = true) =>
      bestLog(replica, new Map([[0, old]]), (id) => quorums.includes(id), isFixed)?.logId;
    assert.equal(choose([]), 'restored-1');
    assert.equal(choose(['M', 'restored-1']), 'restored-1');
    assert.equal(choose(['M']), 'restored-1');
    assert.equal(choose([], false), 'M');
  });
});
