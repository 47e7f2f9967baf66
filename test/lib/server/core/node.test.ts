import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { epochsOf, frameOf, replyOf, requestOf } from '../../../../harness/server/core/fixtures.ts';
import { MASTER } from '../../../../harness/server/core/master-harness.ts';
import { MEMBERS, NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { CLUSTER_STATUSES } from '../../../../src/lib/server/core/master-ports.ts';
import { type MemberList, RAN_ALONE_ADVICE } from '../../../../src/lib/server/core/member-list.ts';
import type { NodeConfig } from '../../../../src/lib/server/core/node-ports.ts';
import { ROLES } from '../../../../src/lib/server/core/node-ports.ts';

const NEVER = Number.POSITIVE_INFINITY;

describe('Node: a member without a master', () => {
  const campaigning = () => new NodeHarness().tick(0).tick(3000).skip();

  it('polls after the election timeout, prepares once a quorum responds, and becomes the master', () => {
    const harness = new NodeHarness({ texts: ['x'] }).tick(0).is('secondary');
    assert.equal(harness.node.nextWakeAt(), 3000);
    harness.tick(3000).did('poll a', 'poll c').is('candidate').reply('a', 1).did('prepare a L/2');
    assert.deepEqual(harness.replica.ballot, { epoch: 2, writer: 'b1' });
    const { node } = harness.reply('a', 1).is('master');
    assert.deepEqual(node.masterAt(3000), { id: 'b', url: 'http://b', epoch: 2 });
    assert.deepEqual([node.hasSeenMaster, node.writeRejection(3000)], [true, null]);
    assert.deepEqual([node.stats.lastFailure, node.stats.elections], [null, { won: 1, lost: 0 }]);
  });

  it('loses without a quorum, reports the reason and polls again', () => {
    const harness = campaigning().miss('a').miss('c', true).is('secondary');
    const reason = `1 of 2 required complete members have responded; missing: a and c. ${RAN_ALONE_ADVICE}`;
    assert.equal(harness.node.stats.lastFailure, reason);
    const rejection = { kind: 'rejected', problem: 'no-master', reason };
    assert.deepEqual(harness.node.writeRejection(3000), rejection);
    assert.equal(harness.takeEvents().filter((event) => event === 'not-elected').length, 1);
    harness.tick(3500).did('poll a', 'poll c').miss('a').miss('c');
    assert.equal(
      harness.logEvents.findLast(({ event }) => event === 'not-elected')?.level,
      'debug',
    );
    assert.equal(harness.node.withoutMasterMs(4000), 4000);
  });

  it('does not campaign while incomplete, unless it is the first member and has no log', () => {
    new NodeHarness({ isComplete: false }).tick(0).tick(9000).tick(20_000).did();
    new NodeHarness({ isComplete: false, id: 'a' }).tick(0).did('poll b', 'poll c');
  });

  it('reports why it does not campaign, unless there is a master or no log yet', () => {
    const harness = new NodeHarness({ isComplete: false, texts: ['x'] }).tick(0).tick(9000).did();
    const reason = 'this node may lack acknowledged messages';
    const rejection = { kind: 'rejected', problem: 'no-master', reason };
    assert.deepEqual(harness.node.notMasterRejection(9000), rejection);
    assert.equal(harness.heartbeat(2).node.noMasterReason(9000), null);
    assert.equal(new NodeHarness({ isComplete: false }).node.noMasterReason(0), null);
  });

  const empty = { logId: null, epoch: 0, isComplete: false, prepareReply: null };

  it('bootstraps a log when all members have responded and none has one', () => {
    const harness = new NodeHarness({ isComplete: false, id: 'a' }).tick(0).skip();
    harness.reply('b', 0, empty).is('candidate').did();
    harness.reply('c', 0, empty).did('prepare b a1/1', 'prepare c a1/1');
    for (const id of ['b', 'c']) {
      assert.equal(harness.requests.get(id)?.isBootstrap, true);
      harness.reply(id, 0, { logId: 'a1', prepareReply: replyOf('a1', { isComplete: true }) });
    }
    assert.equal(harness.is('master').node.logId, 'a1');
  });

  it('does not bootstrap while a member is unreachable, and logs no health changes', () => {
    const harness = new NodeHarness({ isComplete: false, id: 'a' }).tick(0).reply('b', 0, empty);
    assert.equal(harness.master.secondaries(0)[0]?.status, 'Healthy');
    harness.miss('c', true).is('secondary');
    const reason = 'all members must respond before the log is created; c has not';
    assert.equal(harness.node.stats.lastFailure, reason);
    assert.deepEqual(harness.takeEvents(), ['not-elected']);
  });

  it('uses a new log id for each bootstrap attempt', () => {
    const harness = new NodeHarness({ isComplete: false, id: 'a' });
    for (const name of ['a1/1', 'a2/2']) {
      harness.tick(harness.now + 9000).skip();
      // Both members know the id of the log from the failed attempt.
      for (const id of ['b', 'c']) harness.reply(id, 0, { ...empty, logId: 'a1' });
      harness.did(`prepare b ${name}`, `prepare c ${name}`).miss('b').miss('c');
    }
  });

  it('stops campaigning on shutdown and rejects appends with shutting-down', () => {
    const harness = new NodeHarness().tick(0);
    const { node } = harness;
    node.stop(1, 5000);
    assert.equal(node.nextWakeAt(), NEVER);
    harness.tick(9000).did();
    assert.deepEqual(node.writeRejection(9000), { kind: 'rejected', problem: 'shutting-down' });
    assert.equal(node.isDrained, true);
  });
});

describe('Node: a master that steps down', () => {
  it('campaigns again with a ballot above the one that deposed it', () => {
    const harness = new NodeHarness({ texts: ['x'] }).elected().tick(3000);
    harness.reply('a', 1, { epoch: 9 }).is('secondary');
    assert.equal(harness.node.epoch, 9);
    harness.tick(9000).skip().reply('a', 1).did('prepare a L/10');
  });
});

describe('Node: a member with a live master', () => {
  const withMaster = () => new NodeHarness({ texts: ['x'] }).tick(0).heartbeat(2);

  it('points clients to the master, and campaigns one election timeout after the last contact', () => {
    const harness = withMaster();
    const master = { id: 'a', url: 'http://a', epoch: 2 };
    const rejection = { kind: 'rejected', problem: 'not-master', master };
    assert.deepEqual(harness.node.notMasterRejection(0), rejection);
    assert.deepEqual(harness.takeEvents(), ['epoch-seen', 'master-heard']);
    assert.deepEqual(harness.heartbeat(2).takeEvents(), []);
    harness.tick(1500).did('probe a').tick(2999).is('secondary').tick(3000).is('candidate');
  });

  it('promises only to the successor that the master has named', () => {
    const harness = withMaster();
    const promises = (more?: object) => [harness.prepareFrom('c', 3, more), harness.node.epoch];
    assert.deepEqual(promises(), ['a', 2]);
    assert.deepEqual(promises({ handover: { epoch: 1, writer: 'x' } }), ['a', 2]);
    assert.deepEqual(promises({ handover: { epoch: 2, writer: 'a2' } }), [null, 3]);
  });

  it('reports the master and the members digest to anonymous polls', () => {
    const harness = withMaster();
    assert.deepEqual(harness.reportedMaster(), { id: 'a', epoch: 2 });
    const anonymous = harness.node.heartbeat(null, 0, () => 0);
    assert.ok(!('kind' in anonymous));
    assert.equal(anonymous.members, MEMBERS);
  });

  it('probes the master on a request from another incarnation of it, which may be a delayed one', () => {
    const harness = withMaster();
    assert.equal(harness.prepareFrom('a', 1), 'a');
    harness.tick(10).did();
    assert.equal(harness.prepareFrom('a', 3, {}, { bootId: 'a/2' }), 'a');
    harness.follows('a').tick(10).did('probe a');
  });

  it('rejects a different member list, an unknown sender or no sender with members-mismatch', () => {
    const harness = withMaster();
    const prepare = { logId: 'L', epoch: 9, writer: 'z' };
    const members = 'a=http://a,b=http://b,c=http://c';
    const rejection = { kind: 'rejected', problem: 'members-mismatch', members };
    for (const from of [{ members: 'other' }, { id: 'q' }, null]) {
      assert.deepEqual(harness.request(from, prepare), rejection);
    }
    assert.equal(harness.follows('a').node.epoch, 2);
  });

  it('logs members-mismatch once per list, and again after 100 other lists', () => {
    const harness = withMaster();
    harness.takeEvents();
    const eventsAfterPoll = (members: string) => {
      harness.request({ members }, null);
      return harness.takeEvents();
    };
    assert.deepEqual(
      [eventsAfterPoll('other'), eventsAfterPoll('other')],
      [['members-mismatch'], []],
    );
    for (let i = 1; i < 100; i += 1)
      assert.deepEqual(eventsAfterPoll(`list ${i}`), ['members-mismatch']);
    assert.equal([eventsAfterPoll('more'), eventsAfterPoll('other')].flat().length, 2);
  });

  it('does not count a heartbeat for another incarnation as contact', () => {
    const harness = new NodeHarness()
      .tick(0)
      .heartbeat(1)
      .tick(2000)
      .heartbeat(1, { bootId: 'b/0' });
    harness.at(2999).follows('a').at(3000).follows(null);
  });

  it("counts the master's frames as contact, but not stale ones or those for another incarnation", () => {
    const harness = withMaster().tick(2000);
    assert.equal(harness.receives(2, { bootId: 'b/0' }), 'boot-mismatch');
    assert.equal(harness.receives(1), 'stale-epoch');
    harness.at(3000).follows(null).at(2000);
    assert.equal(harness.receives(2, { bootId: 'b/1' }), 'ack');
    harness.at(4999).follows('a');
    assert.equal(harness.receives(3, {}, 'c'), 'ack');
    assert.equal(harness.node.length, 1);
  });

  const probes: [
    what: string,
    outcome: { bootId: string } | { isDown: boolean },
    isGone: boolean,
  ][] = [
    ['keeps following the same incarnation', { bootId: 'a/1' }, false],
    ['campaigns early if the master has restarted', { bootId: 'a/2' }, true],
    ['campaigns early if the master is down', { isDown: true }, true],
    ['keeps following if the probe times out', { isDown: false }, false],
  ];
  for (const [what, outcome, isGone] of probes) {
    it(`probes the master when its stream ends, and ${what}`, () => {
      const harness = withMaster();
      harness.node.streamEnded(10);
      harness.tick(10).did('probe a').at(20).node.probed('c', { isDown: true }, 20, 0);
      harness.follows('a').node.probed('a', outcome, 20, 0);
      harness.follows(isGone ? null : 'a').node.probed('a', { isDown: true }, 20, 0);
      harness.tick(20).is('candidate');
    });
  }

  it('abandons its campaign on a heartbeat or a frame from a master', () => {
    const candidate = () =>
      new NodeHarness({ texts: ['x'] }).tick(0).heartbeat(1).tick(3000).is('candidate');
    candidate().heartbeat(1).is('secondary').follows('a');
    const harness = candidate();
    harness.receives(1);
    harness.is('secondary').follows('a');
  });
});

describe('Node: a candidate or a master', () => {
  it('becomes a secondary when it accepts a newer ballot', () => {
    const candidate = new NodeHarness().tick(0).tick(3000);
    assert.equal(candidate.prepareFrom('c', 5), null);
    assert.equal(candidate.is('secondary').node.epoch, 5);
    const master = new NodeHarness().elected().heartbeat(9).is('secondary').follows('a');
    assert.ok(master.takeEvents().includes('stepped-down'));
  });

  it('keeps its role if the ballot is older, for another incarnation or for a different log', () => {
    const harness = new NodeHarness().elected().heartbeat(1).heartbeat(9, { bootId: 'b/0' });
    harness.request({}, { logId: 'M', epoch: 9, writer: 'z' });
    harness.is('master');
  });

  it('ends pending appends and reads with fenced when it steps down without a majority', () => {
    const harness = new NodeHarness().elected();
    const ends = harness.append('x');
    harness.master.confirmRead(NEVER, 3000, (end) => ends.push(`read ${end}`));
    harness.tick(5999).is('master').tick(6000).is('secondary');
    assert.deepEqual(ends, ['fenced', 'read fenced']);
    assert.equal(
      harness.node.stats.lastFailure,
      'no majority responded within the election timeout',
    );
    harness.tick(8999).is('secondary').tick(9000).is('candidate');
  });

  it('stays the master while a majority responds, and checks the quorum every 250 ms', () => {
    const harness = new NodeHarness().elected().reply('a', 0);
    for (let now = 4000; now < 12_000; now += 1000) harness.tick(now).reply('a', 0).miss('c');
    assert.ok(harness.is('master').node.nextWakeAt() <= 11_250);
  });

  it('sends a new incarnation a second heartbeat immediately, so that it learns the master', () => {
    const harness = new NodeHarness().elected().reply('a', 0).reply('c', 0).tick(4000);
    harness.reply('c', 0, { bootId: 'c/2' }).tick(4000);
    const { prepare, bootId } = harness.requests.get('c') ?? {};
    assert.deepEqual([prepare?.epoch, bootId], [2, 'c/2']);
  });

  it('steps down when its disk hangs, without busy-waiting in the meantime', () => {
    // The disk either syncs once, after the quorum check at 4000, or never.
    for (const [syncAt, downAt] of [
      [4500, 7000],
      [NEVER, 6000],
    ] as const) {
      const harness = new NodeHarness({ hasDisk: true }).elected();
      for (const text of ['x', 'y']) harness.append(text);
      for (let now = 3500; now < downAt; now += 500) {
        if (now === syncAt) harness.disk.sync(1);
        harness.tick(now).reply('a', 0).reply('c', 0);
        harness.tick(now).reply('a', 0).reply('c', 0).is('master');
        assert.ok(harness.node.nextWakeAt() > now, `${harness.node.nextWakeAt()} after ${now}`);
      }
      harness.tick(downAt).is('secondary');
    }
  });

  it('handles a disk sync both as a master and as a secondary', () => {
    const harness = new NodeHarness({ hasDisk: true }).elected();
    const ends = harness.append('x', 1);
    harness.disk.sync();
    harness.node.synced();
    assert.deepEqual(ends, ['acked']);
    const other = new NodeHarness();
    other.node.synced();
    assert.equal(other.node.length, 0);
  });
});

describe('Node: a master that steps down with visible entries that are not durable', () => {
  /** x, a and b are visible, but only x is durable. */
  function steppedDown(): NodeHarness {
    const harness = new NodeHarness({ texts: ['x'], hasDisk: true }).elected();
    for (const text of ['a', 'b']) harness.append(text, 1);
    assert.equal(harness.node.length, 3);
    return harness.heartbeat(9).is('secondary');
  }

  /** Delivers a frame from the new master, whose epoch starts at `from`. */
  const sends = (harness: NodeHarness, from: number, text: string) => {
    const epochs = epochsOf(`1W@1 2b1@2 9a9@${from}`);
    return harness.receives(9, { from, epochs, messages: packMessages([text]) });
  };

  it('keeps them visible, but reports only the durable length to other nodes', () => {
    const harness = steppedDown();
    const { node, disk } = harness;
    assert.deepEqual([node.length, node.bufferedCount], [3, 0]);
    const response = harness.request(null, null);
    assert.ok(!('kind' in response) && response.length === 1);
    assert.equal(sends(harness, 4, 'c'), '', 'an ack waits for the disk');
    assert.deepEqual([node.length, node.bufferedCount], [3, 1]);
    disk.sync();
    assert.deepEqual([node.length, node.bufferedCount], [4, 0]);
  });

  it('hides the entries that are truncated', () => {
    const harness = steppedDown();
    sends(harness, 3, 'c');
    assert.deepEqual([harness.node.length, harness.node.bufferedCount], [2, 1]);
  });
});

describe('Node: a leadership transfer', () => {
  /** The master of an empty log, with a and c in sync. */
  function ready(): NodeHarness {
    const harness = new NodeHarness().elected();
    for (const id of ['a', 'c']) harness.ack(id, 0).reply(id, 0);
    return harness.tick(4000).reply('a', 0).reply('c', 0).skip();
  }

  it('is offered to the named member, accepts only its prepare, and ends with the new master', () => {
    const harness = ready();
    const { node } = harness;
    assert.equal(node.mayHandOver, true);
    const ends = harness.handOver('c');
    assert.deepEqual([node.isHandingOver, node.nextWakeAt()], [true, 0]);
    harness.tick(4000).tick(4000);
    const { handover } = harness.requests.get('c') ?? {};
    assert.deepEqual(handover, { epoch: 2, writer: 'b1' });
    assert.equal(harness.prepareFrom('a', 3, { handover }), 'b');
    assert.equal(harness.prepareFrom('c', 3), 'b');
    assert.equal(harness.reportedMaster()?.id, 'b');
    assert.equal(harness.prepareFrom('c', 3, { handover }), null);
    harness.is('secondary').heartbeat(3, {}, 'c');
    assert.deepEqual(ends, [{ id: 'c', url: 'http://c', epoch: 3 }]);
    assert.deepEqual([node.isHandingOver, node.stats.handovers], [false, { done: 1, failed: 0 }]);
  });

  it('is no longer offered after it has timed out', () => {
    const harness = ready();
    const ends = harness.handOver('c');
    for (const now of [4999, 5000, 6000]) harness.tick(now).reply('a', 0);
    // The heartbeat that was in flight at the time of the offer is still pending.
    harness.tick(7000);
    assert.deepEqual(ends, ['c did not start an election in time']);
    harness.reply('c', 0).tick(7001);
    assert.equal(harness.requests.get('c')?.handover, undefined);
    assert.deepEqual(harness.node.stats.handovers, { done: 0, failed: 1 });
  });

  it('is not offered to a new incarnation of the member', () => {
    const harness = ready().tick(5000);
    harness.handOver('c');
    // The heartbeat sent at 5000 is still in flight.
    harness.tick(5000).reply('c', 0, { bootId: 'c/2' }).tick(5001);
    const { bootId, handover } = harness.requests.get('c') ?? {};
    assert.deepEqual([bootId, handover], ['c/2', undefined]);
  });

  it('fails if one is in progress, or if the node is not the master or is stopping', () => {
    const harness = ready();
    const ends = harness.handOver('a');
    assert.deepEqual(harness.handOver(null), ['a leadership transfer is already in progress']);
    harness.heartbeat(9);
    assert.deepEqual(ends, ['this node is no longer the master']);
    assert.deepEqual(new NodeHarness().handOver(null), ['this node is not the master']);
    const stopping = ready();
    stopping.node.stop(4000, 5000);
    assert.deepEqual(stopping.handOver(null), ['this node is stopping']);
  });

  const handover = { epoch: 2, writer: 'a2' };
  /** A member that is offered a transfer by master a of epoch 2. */
  const offered = (isComplete = true) =>
    new NodeHarness({ isComplete }).tick(0).heartbeat(2).heartbeat(2, { handover });

  it('makes a complete secondary campaign immediately and cite the offer in its requests', () => {
    const harness = offered().is('candidate').did('poll a', 'poll c');
    assert.deepEqual(harness.requests.get('a')?.handover, { logId: 'L', ...handover });
    harness.heartbeat(2).is('candidate'); // Heartbeats from the outgoing master do not end the campaign.
    offered(false).is('secondary');
  });

  it('is abandoned if the offer arrives late, even if other members would vote', () => {
    const harness = offered().skip().reply('c', 0).did();
    harness.reply('a', 0, { master: { id: 'a', epoch: 2 } }).did();
    harness.is('secondary').follows('a');
    assert.equal(harness.tick(2999).is('secondary').node.epoch, 2);
  });

  it('proceeds if the old master agrees or is down, but not if it is merely unresponsive', () => {
    assert.equal(offered().reply('c', 0).miss('a').is('secondary').node.epoch, 2);
    const listening = offered().reply('c', 0).reply('a', 0);
    const gone = offered().reply('c', 0).miss('a', true);
    for (const { requests } of [listening, gone])
      assert.equal(requests.get('c')?.prepare?.epoch, 3);
  });
});

describe('Node: accept-loss', () => {
  it('takes over with the responding members and vacates the other voter slots', () => {
    const harness = new NodeHarness({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = harness.acceptLoss();
    for (let round = 0; round < 2; round += 1)
      harness.reply('a', 0, { isComplete: false }).miss('c');
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 2 }]);
    assert.equal(harness.logEvents.find(({ event }) => event === 'loss-accepted')?.level, 'error');
    const slots = harness.node.memberList?.members.map(({ id, disk }) => `${id} ${disk}`);
    assert.deepEqual(slots, ['a disk a/1', 'b b/1', 'c null']);
  });

  it('uses an epoch above that of the newest member list, so that its own list wins', () => {
    const harness = new NodeHarness({ isComplete: false, texts: ['x'] }).tick(0);
    const list = harness.node.memberList as MemberList;
    harness.request({ id: 'a' }, null, { list: { ...list, logId: 'L', epoch: 7, writer: 'A' } });
    const ends = harness.acceptLoss();
    for (let round = 0; round < 2; round += 1)
      harness.reply('a', 0, { isComplete: false }).miss('c');
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 8 }]);
  });

  it('unblocks a master whose members have all lost their disks', () => {
    const harness = new NodeHarness({ texts: ['x'] }).elected();
    const replyFromNewDisks = () => {
      harness.tick(harness.now);
      for (const id of ['a', 'c']) harness.reply(id, 0, { isComplete: false, bootId: `${id}/2` });
    };
    replyFromNewDisks();
    replyFromNewDisks();
    assert.equal(harness.master.hasLostVoterMajority, true);
    const ends = harness.acceptLoss();
    replyFromNewDisks();
    replyFromNewDisks();
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 3 }]);
    assert.equal(harness.master.hasLostVoterMajority, false);
  });

  it('requires a majority, without which no later election could succeed', () => {
    const harness = new NodeHarness({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = harness.acceptLoss();
    harness.miss('a').miss('c');
    assert.match(
      `${ends}`,
      /^1 of 2 required members respond; start nodes without data as a and c/,
    );
  });

  it('is rejected while there is a master', () => {
    assert.deepEqual(new NodeHarness().tick(0).heartbeat(2).acceptLoss(), ['there is a master: a']);
  });

  it('is rejected while another member has a master, whose log would be abandoned', () => {
    const harness = new NodeHarness({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = harness.acceptLoss();
    harness.reply('a', 0, { isComplete: false }).reply('c', 1, { master: { id: 'a', epoch: 1 } });
    assert.deepEqual(ends, ['c follows a live master: a']);
  });

  it('fails on a node that is stopping, whether requested before or after the stop', () => {
    const harness = new NodeHarness({ texts: ['x'] }).tick(0);
    const ends = harness.acceptLoss();
    assert.deepEqual(ends, []);
    harness.is('candidate').node.stop(0, 5000);
    assert.deepEqual(ends, ['this node is stopping']);
    assert.deepEqual(harness.is('secondary').acceptLoss(), ['this node is stopping']);
    assert.equal(harness.takeEvents().filter((event) => event === 'loss-accepted').length, 1);
  });

  it('replaces a running campaign, and reports why the takeover failed', () => {
    const harness = new NodeHarness({ texts: ['x'] }).tick(0).tick(3000);
    const ends = harness.acceptLoss();
    harness.heartbeat(9);
    assert.deepEqual(ends, ['superseded by a newer master or candidate']);
  });
});

describe('Node: without a member list', () => {
  const ignore = () => {};
  const nodeWith = (config: Partial<NodeConfig>) =>
    new NodeHarness({ id: 's', isComplete: false, config: { election: null, ...config } }).node;

  it('stays a secondary if no master is configured', () => {
    const node = nodeWith({ master: null });
    node.heartbeat(requestOf('1x'), 0, () => 0);
    node.receive({ ...frameOf('1x', 1, []), epochs: [] }, [1, 1], 0, ignore);
    node.streamEnded(0);
    node.tick(9, () => 0);
    assert.deepEqual([node.role, node.members, node.hasSeenMaster], ['secondary', null, true]);
    assert.deepEqual([node.mayHandOver, node.masterAt(0), node.bootId], [false, null, 's/1']);
    assert.deepEqual([node.nextWakeAt(), node.withoutMasterMs(10)], [NEVER, 0]);
  });

  it("is a read replica that counts only a master's heartbeat as contact, not a poll", () => {
    const times = { timeoutMs: 3000, heartbeatIntervalMs: 1000 };
    const election = { members: [], addresses: [], ownUrl: null, membersDigest: '', ...times };
    const node = nodeWith({ master: { ...MASTER, secondaries: [] }, election });
    const poll = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    node.heartbeat(poll, 0, () => 0);
    // Requests for its previous incarnation do not identify its master, so it would still reject
    // appends.
    node.heartbeat(requestOf('1x', { bootId: 's/0' }), 0, () => 0);
    node.receive({ ...frameOf('1x', 1, ['a']), epochs: [], bootId: 's/0' }, [1, 1], 0, ignore);
    assert.deepEqual([node.role, node.members, node.hasSeenMaster], ['reader', null, false]);
    node.heartbeat(requestOf('1x'), 0, () => 0);
    assert.deepEqual([node.role, node.members, node.hasSeenMaster], ['reader', null, true]);
  });

  it('stays the master if configured as one', () => {
    const master = { ...MASTER, nodeId: 'm', secondaries: [] };
    const node = nodeWith({ master });
    node.tick(0, () => 0);
    assert.deepEqual([node.role, node.length, node.isHandingOver], ['master', 0, false]);
    assert.equal(node.masterAt(0)?.url, '');
    const ends: unknown[] = [];
    node.handOver(null, 0, (end) => ends.push(end));
    assert.deepEqual(ends, ['this node is not the master']);
    node.stop(0, 0);
    assert.equal(node.isDrained, true);
  });
});

describe('Node.hasContactWithin', () => {
  it('is true for that long after a heartbeat of a master, and always on a master', () => {
    const { node } = new NodeHarness().at(100).heartbeat(2);
    assert.deepEqual(
      [node.hasContactWithin(50, 120), node.hasContactWithin(50, 200)],
      [true, false],
    );
    assert(new NodeHarness().elected().node.hasContactWithin(1, 1_000_000));
  });
});

describe('Node: what it reports', () => {
  it('has no member list and no elected master if roles are fixed', () => {
    const { node } = new NodeHarness({ config: { election: null, master: null } });
    assert.deepEqual([node.memberList, node.followedMaster(0)], [null, null]);
  });

  it('follows no master while it is the master', () => {
    const { node, now } = new NodeHarness().elected();
    assert.equal(node.followedMaster(now), null);
  });

  it('has a role and a status that the metrics list', () => {
    const { node, master } = new NodeHarness().elected();
    assert(ROLES.includes(node.role) && CLUSTER_STATUSES.includes(master.status()));
  });

  it('samples the age of its log as a secondary if it would apply RETAIN_MS as a master', () => {
    const retention = { messages: 0, bytes: 0, ms: 1000 };
    const master = { ...MASTER, secondaries: [], retention };
    const harness = new NodeHarness({ texts: ['a'], config: { master } }).tick(7);
    assert.equal(harness.replica.ages.estimateTime(1), 7);
  });
});

describe('Node: a leadership transfer is not offered', () => {
  it('while an entry is uncommitted, or to a member that is not in sync', () => {
    const harness = new NodeHarness().elected();
    assert.equal(harness.master.offerHandover('c', harness.now), null);
    harness.append('x');
    assert.equal(harness.master.offerHandover(null, harness.now), null);
  });
});
