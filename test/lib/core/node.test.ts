import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packMessages } from '../../../src/lib/core/log/messages.ts';
import type { MemberList } from '../../../src/lib/core/member-list.ts';
import type { NodeConfig } from '../../../src/lib/core/node-ports.ts';
import { epochsOf, frameOf, replyOf, requestOf } from './frames.ts';
import { MEMBERS, NodeStage } from './node-stage.ts';
import { MASTER } from './stage.ts';

const NEVER = Number.POSITIVE_INFINITY;

describe('Node: a member without a master', () => {
  const standing = () => new NodeStage().tick(0).tick(3000).skip();

  it('polls after the election timeout, prepares once a quorum responds, and becomes the master', () => {
    const stage = new NodeStage({ texts: ['x'] }).tick(0).is('secondary');
    assert.equal(stage.node.nextWakeAt(), 3000);
    stage.tick(3000).did('poll a', 'poll c').is('candidate').answers('a', 1).did('prepare a L/2');
    assert.deepEqual(stage.replica.ballot, { epoch: 2, writer: 'b1' });
    const { node } = stage.answers('a', 1).is('master');
    assert.deepEqual(node.masterAt(3000), { id: 'b', url: 'http://b', epoch: 2 });
    assert.deepEqual([node.hasHeardMaster, node.writeRefusal(3000)], [true, null]);
    assert.deepEqual([node.tally.lastFailure, node.tally.elections], [null, { won: 1, lost: 0 }]);
  });

  it('loses without a quorum, reports the reason and polls again', () => {
    const stage = standing().miss('a').miss('c', true).is('secondary');
    const reason = '1 of 2 required complete members have responded; missing: a and c';
    assert.equal(stage.node.tally.lastFailure, reason);
    const refusal = { kind: 'rejected', problem: 'no-master', reason };
    assert.deepEqual(stage.node.writeRefusal(3000), refusal);
    assert.equal(stage.said().filter((event) => event === 'not-elected').length, 1);
    stage.tick(3500).did('poll a', 'poll c').miss('a').miss('c');
    assert.equal(stage.logEvents.findLast(({ event }) => event === 'not-elected')?.level, 'debug');
    assert.equal(stage.node.withoutMasterMs(4000), 4000);
  });

  it('does not campaign while incomplete, unless it is the first member and has no log', () => {
    new NodeStage({ isComplete: false }).tick(0).tick(9000).tick(20_000).did();
    new NodeStage({ isComplete: false, id: 'a' }).tick(0).did('poll b', 'poll c');
  });

  it('reports why it does not campaign, unless there is a master or no log yet', () => {
    const stage = new NodeStage({ isComplete: false, texts: ['x'] }).tick(0).tick(9000).did();
    const reason = 'this node may lack acknowledged messages';
    const refusal = { kind: 'rejected', problem: 'no-master', reason };
    assert.deepEqual(stage.node.notMaster(9000), refusal);
    assert.equal(stage.hears(2).node.noMasterReason(9000), null);
    assert.equal(new NodeStage({ isComplete: false }).node.noMasterReason(0), null);
  });

  const empty = { logId: null, epoch: 0, isComplete: false, prepareReply: null };

  it('bootstraps a log when all members have responded and none has one', () => {
    const stage = new NodeStage({ isComplete: false, id: 'a' }).tick(0).skip();
    stage.answers('b', 0, empty).is('candidate').did();
    stage.answers('c', 0, empty).did('prepare b a1/1', 'prepare c a1/1');
    for (const id of ['b', 'c']) {
      assert.equal(stage.requests.get(id)?.isBirth, true);
      stage.answers(id, 0, { logId: 'a1', prepareReply: replyOf('a1', { isComplete: true }) });
    }
    assert.equal(stage.is('master').node.logId, 'a1');
  });

  it('does not bootstrap while a member is unreachable, and logs no health changes', () => {
    const stage = new NodeStage({ isComplete: false, id: 'a' }).tick(0).answers('b', 0, empty);
    assert.equal(stage.master.secondaries(0)[0]?.status, 'Healthy');
    stage.miss('c', true).is('secondary');
    const reason = 'all members must respond before the log is created; c has not';
    assert.equal(stage.node.tally.lastFailure, reason);
    assert.deepEqual(stage.said(), ['not-elected']);
  });

  it('uses a new log id for each bootstrap attempt', () => {
    const stage = new NodeStage({ isComplete: false, id: 'a' });
    for (const name of ['a1/1', 'a2/2']) {
      stage.tick(stage.now + 9000).skip();
      // Both members know the id of the log from the failed attempt.
      for (const id of ['b', 'c']) stage.answers(id, 0, { ...empty, logId: 'a1' });
      stage.did(`prepare b ${name}`, `prepare c ${name}`).miss('b').miss('c');
    }
  });

  it('stops campaigning on shutdown and rejects appends with shutting-down', () => {
    const stage = new NodeStage().tick(0);
    const { node } = stage;
    node.stop(1, 5000);
    assert.equal(node.nextWakeAt(), NEVER);
    stage.tick(9000).did();
    assert.deepEqual(node.writeRefusal(9000), { kind: 'rejected', problem: 'shutting-down' });
    assert.equal(node.isDrained, true);
  });
});

describe('Node: a master that steps down', () => {
  it('campaigns again with a ballot above the one that deposed it', () => {
    const stage = new NodeStage({ texts: ['x'] }).elected().tick(3000);
    stage.answers('a', 1, { epoch: 9 }).is('secondary');
    assert.equal(stage.node.epoch, 9);
    stage.tick(9000).skip().answers('a', 1).did('prepare a L/10');
  });
});

describe('Node: a member with a live master', () => {
  const heard = () => new NodeStage({ texts: ['x'] }).tick(0).hears(2);

  it('points clients to the master, and campaigns one election timeout after the last contact', () => {
    const stage = heard();
    const master = { id: 'a', url: 'http://a', epoch: 2 };
    const refusal = { kind: 'rejected', problem: 'not-master', master };
    assert.deepEqual(stage.node.notMaster(0), refusal);
    assert.deepEqual(stage.said(), ['epoch-seen', 'master-heard']);
    assert.deepEqual(stage.hears(2).said(), []);
    stage.tick(1500).did('probe a').tick(2999).is('secondary').tick(3000).is('candidate');
  });

  it('promises only to the successor that the master has named', () => {
    const stage = heard();
    const promises = (more?: object) => [stage.isAskedBy('c', 3, more), stage.node.epoch];
    assert.deepEqual(promises(), ['a', 2]);
    assert.deepEqual(promises({ handover: { epoch: 1, writer: 'x' } }), ['a', 2]);
    assert.deepEqual(promises({ handover: { epoch: 2, writer: 'a2' } }), [null, 3]);
  });

  it('reports the master and the members digest to anonymous polls', () => {
    const stage = heard();
    assert.deepEqual(stage.names(), { id: 'a', epoch: 2 });
    const stranger = stage.node.heartbeat(null, 0, () => 0);
    assert.ok(!('kind' in stranger));
    assert.equal(stranger.members, MEMBERS);
  });

  it('probes the master on a request from another incarnation of it, which may be a delayed one', () => {
    const stage = heard();
    assert.equal(stage.isAskedBy('a', 1), 'a');
    stage.tick(10).did();
    assert.equal(stage.isAskedBy('a', 3, {}, { bootId: 'a/2' }), 'a');
    stage.follows('a').tick(10).did('probe a');
  });

  it('rejects a different member list, an unknown sender or no sender with members-mismatch', () => {
    const stage = heard();
    const prepare = { logId: 'L', epoch: 9, writer: 'z' };
    const members = 'a=http://a,b=http://b,c=http://c';
    const refusal = { kind: 'rejected', problem: 'members-mismatch', members };
    for (const from of [{ members: 'other' }, { id: 'q' }, null]) {
      assert.deepEqual(stage.asked(from, prepare), refusal);
    }
    assert.equal(stage.follows('a').node.epoch, 2);
  });

  it('logs members-mismatch once per list, and again after 100 other lists', () => {
    const stage = heard();
    stage.said();
    const asks = (members: string) => {
      stage.asked({ members }, null);
      return stage.said();
    };
    assert.deepEqual([asks('other'), asks('other')], [['members-mismatch'], []]);
    for (let i = 1; i < 100; i += 1) assert.deepEqual(asks(`list ${i}`), ['members-mismatch']);
    assert.equal([asks('more'), asks('other')].flat().length, 2);
  });

  it('does not count a heartbeat for another incarnation as contact', () => {
    const stage = new NodeStage().tick(0).hears(1).tick(2000).hears(1, { bootId: 'b/0' });
    stage.at(2999).follows('a').at(3000).follows(null);
  });

  it("counts the master's frames as contact, but not stale ones or those for another incarnation", () => {
    const stage = heard().tick(2000);
    assert.equal(stage.receives(2, { bootId: 'b/0' }), 'boot-mismatch');
    assert.equal(stage.receives(1), 'stale-epoch');
    stage.at(3000).follows(null).at(2000);
    assert.equal(stage.receives(2, { bootId: 'b/1' }), 'ack');
    stage.at(4999).follows('a');
    assert.equal(stage.receives(3, {}, 'c'), 'ack');
    assert.equal(stage.node.length, 1);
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
      const stage = heard();
      stage.node.streamEnded(10);
      stage.tick(10).did('probe a').at(20).node.probed('c', { isDown: true }, 20, 0);
      stage.follows('a').node.probed('a', outcome, 20, 0);
      stage.follows(isGone ? null : 'a').node.probed('a', { isDown: true }, 20, 0);
      stage.tick(20).is('candidate');
    });
  }

  it('abandons its campaign on a heartbeat or a frame from a master', () => {
    const stands = () =>
      new NodeStage({ texts: ['x'] }).tick(0).hears(1).tick(3000).is('candidate');
    stands().hears(1).is('secondary').follows('a');
    const stage = stands();
    stage.receives(1);
    stage.is('secondary').follows('a');
  });
});

describe('Node: a candidate or a master', () => {
  it('becomes a secondary when it accepts a newer ballot', () => {
    const candidate = new NodeStage().tick(0).tick(3000);
    assert.equal(candidate.isAskedBy('c', 5), null);
    assert.equal(candidate.is('secondary').node.epoch, 5);
    const master = new NodeStage().elected().hears(9).is('secondary').follows('a');
    assert.ok(master.said().includes('stepped-down'));
  });

  it('keeps its role if the ballot is older, for another incarnation or for a different log', () => {
    const stage = new NodeStage().elected().hears(1).hears(9, { bootId: 'b/0' });
    stage.asked({}, { logId: 'M', epoch: 9, writer: 'z' });
    stage.is('master');
  });

  it('ends pending appends and reads with fenced when it steps down without a majority', () => {
    const stage = new NodeStage().elected();
    const ends = stage.append('x');
    stage.master.confirmRead(NEVER, 3000, (end) => ends.push(`read ${end}`));
    stage.tick(5999).is('master').tick(6000).is('secondary');
    assert.deepEqual(ends, ['fenced', 'read fenced']);
    assert.equal(stage.node.tally.lastFailure, 'no majority responded within the election timeout');
    stage.tick(8999).is('secondary').tick(9000).is('candidate');
  });

  it('stays the master while a majority responds, and checks the quorum every 250 ms', () => {
    const stage = new NodeStage().elected().answers('a', 0);
    for (let now = 4000; now < 12_000; now += 1000) stage.tick(now).answers('a', 0).miss('c');
    assert.ok(stage.is('master').node.nextWakeAt() <= 11_250);
  });

  it('sends a new incarnation a second heartbeat immediately, so that it learns the master', () => {
    const stage = new NodeStage().elected().answers('a', 0).answers('c', 0).tick(4000);
    stage.answers('c', 0, { bootId: 'c/2' }).tick(4000);
    const { prepare, bootId } = stage.requests.get('c') ?? {};
    assert.deepEqual([prepare?.epoch, bootId], [2, 'c/2']);
  });

  it('steps down when its disk hangs, without busy-waiting in the meantime', () => {
    // The disk either syncs once, after the quorum check at 4000, or never.
    for (const [goesOnAt, downAt] of [
      [4500, 7000],
      [NEVER, 6000],
    ] as const) {
      const stage = new NodeStage({ hasDisk: true }).elected();
      for (const text of ['x', 'y']) stage.append(text);
      for (let now = 3500; now < downAt; now += 500) {
        if (now === goesOnAt) stage.disk.sync(1);
        stage.tick(now).answers('a', 0).answers('c', 0);
        stage.tick(now).answers('a', 0).answers('c', 0).is('master');
        assert.ok(stage.node.nextWakeAt() > now, `${stage.node.nextWakeAt()} after ${now}`);
      }
      stage.tick(downAt).is('secondary');
    }
  });

  it('handles a disk sync both as a master and as a secondary', () => {
    const stage = new NodeStage({ hasDisk: true }).elected();
    const ends = stage.append('x', 1);
    stage.disk.sync();
    stage.node.synced();
    assert.deepEqual(ends, ['acked']);
    const other = new NodeStage();
    other.node.synced();
    assert.equal(other.node.length, 0);
  });
});

describe('Node: a master that steps down with visible entries that are not durable', () => {
  /** x, a and b are visible, but only x is durable. */
  function steppedDown(): NodeStage {
    const stage = new NodeStage({ texts: ['x'], hasDisk: true }).elected();
    for (const text of ['a', 'b']) stage.append(text, 1);
    assert.equal(stage.node.length, 3);
    return stage.hears(9).is('secondary');
  }

  /** Delivers a frame from the new master, whose epoch starts at `from`. */
  const sends = (stage: NodeStage, from: number, text: string) => {
    const epochs = epochsOf(`1W@1 2b1@2 9a9@${from}`);
    return stage.receives(9, { from, epochs, messages: packMessages([text]) });
  };

  it('keeps them visible, but reports only the durable length to other nodes', () => {
    const stage = steppedDown();
    const { node, disk } = stage;
    assert.deepEqual([node.length, node.held], [3, 0]);
    const answer = stage.asked(null, null);
    assert.ok(!('kind' in answer) && answer.length === 1);
    assert.equal(sends(stage, 4, 'c'), '', 'an ack waits for the disk');
    assert.deepEqual([node.length, node.held], [3, 1]);
    disk.sync();
    assert.deepEqual([node.length, node.held], [4, 0]);
  });

  it('hides the entries that are truncated', () => {
    const stage = steppedDown();
    sends(stage, 3, 'c');
    assert.deepEqual([stage.node.length, stage.node.held], [2, 1]);
  });
});

describe('Node: a leadership transfer', () => {
  /** The master of an empty log, with a and c in sync. */
  function ready(): NodeStage {
    const stage = new NodeStage().elected();
    for (const id of ['a', 'c']) stage.ack(id, 0).answers(id, 0);
    return stage.tick(4000).answers('a', 0).answers('c', 0).skip();
  }

  it('is offered to the named member, accepts only its prepare, and ends with the new master', () => {
    const stage = ready();
    const { node } = stage;
    assert.equal(node.mayHandOver, true);
    const ends = stage.handsOver('c');
    assert.deepEqual([node.isHandingOver, node.nextWakeAt()], [true, 0]);
    stage.tick(4000).tick(4000);
    const { handover } = stage.requests.get('c') ?? {};
    assert.deepEqual(handover, { epoch: 2, writer: 'b1' });
    assert.equal(stage.isAskedBy('a', 3, { handover }), 'b');
    assert.equal(stage.isAskedBy('c', 3), 'b');
    assert.equal(stage.names()?.id, 'b');
    assert.equal(stage.isAskedBy('c', 3, { handover }), null);
    stage.is('secondary').hears(3, {}, 'c');
    assert.deepEqual(ends, [{ id: 'c', url: 'http://c', epoch: 3 }]);
    assert.deepEqual([node.isHandingOver, node.tally.handovers], [false, { done: 1, failed: 0 }]);
  });

  it('is no longer offered after it has timed out', () => {
    const stage = ready();
    const ends = stage.handsOver('c');
    for (const now of [4999, 5000, 6000]) stage.tick(now).answers('a', 0);
    // The heartbeat that was in flight at the time of the offer is still pending.
    stage.tick(7000);
    assert.deepEqual(ends, ['c did not start an election in time']);
    stage.answers('c', 0).tick(7001);
    assert.equal(stage.requests.get('c')?.handover, undefined);
    assert.deepEqual(stage.node.tally.handovers, { done: 0, failed: 1 });
  });

  it('is not offered to a new incarnation of the member', () => {
    const stage = ready().tick(5000);
    stage.handsOver('c');
    // The heartbeat sent at 5000 is still in flight.
    stage.tick(5000).answers('c', 0, { bootId: 'c/2' }).tick(5001);
    const { bootId, handover } = stage.requests.get('c') ?? {};
    assert.deepEqual([bootId, handover], ['c/2', undefined]);
  });

  it('fails if one is in progress, or if the node is not the master or is stopping', () => {
    const stage = ready();
    const ends = stage.handsOver('a');
    assert.deepEqual(stage.handsOver(null), ['a leadership transfer is already in progress']);
    stage.hears(9);
    assert.deepEqual(ends, ['this node is no longer the master']);
    assert.deepEqual(new NodeStage().handsOver(null), ['this node is not the master']);
    const stopping = ready();
    stopping.node.stop(4000, 5000);
    assert.deepEqual(stopping.handsOver(null), ['this node is stopping']);
  });

  const handover = { epoch: 2, writer: 'a2' };
  /** A member that is offered a transfer by master a of epoch 2. */
  const offered = (isComplete = true) =>
    new NodeStage({ isComplete }).tick(0).hears(2).hears(2, { handover });

  it('makes a complete secondary campaign immediately and cite the offer in its requests', () => {
    const stage = offered().is('candidate').did('poll a', 'poll c');
    assert.deepEqual(stage.requests.get('a')?.handover, { logId: 'L', ...handover });
    stage.hears(2).is('candidate'); // Heartbeats from the outgoing master do not end the campaign.
    offered(false).is('secondary');
  });

  it('is abandoned if the offer arrives late, even if other members would vote', () => {
    const stage = offered().skip().answers('c', 0).did();
    stage.answers('a', 0, { master: { id: 'a', epoch: 2 } }).did();
    stage.is('secondary').follows('a');
    assert.equal(stage.tick(2999).is('secondary').node.epoch, 2);
  });

  it('proceeds if the old master agrees or is down, but not if it is merely unresponsive', () => {
    assert.equal(offered().answers('c', 0).miss('a').is('secondary').node.epoch, 2);
    const listening = offered().answers('c', 0).answers('a', 0);
    const gone = offered().answers('c', 0).miss('a', true);
    for (const { requests } of [listening, gone])
      assert.equal(requests.get('c')?.prepare?.epoch, 3);
  });
});

describe('Node: accept-loss', () => {
  it('takes over with the responding members and vacates the other voter slots', () => {
    const stage = new NodeStage({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = stage.acceptsLoss();
    for (let round = 0; round < 2; round += 1)
      stage.answers('a', 0, { isComplete: false }).miss('c');
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 2 }]);
    assert.equal(stage.logEvents.find(({ event }) => event === 'loss-accepted')?.level, 'error');
    const seats = stage.node.memberList?.members.map(({ id, disk }) => `${id} ${disk}`);
    assert.deepEqual(seats, ['a disk a/1', 'b b/1', 'c null']);
  });

  it('uses an epoch above that of the newest member list, so that its own list wins', () => {
    const stage = new NodeStage({ isComplete: false, texts: ['x'] }).tick(0);
    const list = stage.node.memberList as MemberList;
    stage.asked({ id: 'a' }, null, { list: { ...list, logId: 'L', epoch: 7, writer: 'A' } });
    const ends = stage.acceptsLoss();
    for (let round = 0; round < 2; round += 1)
      stage.answers('a', 0, { isComplete: false }).miss('c');
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 8 }]);
  });

  it('unblocks a master whose members have all lost their disks', () => {
    const stage = new NodeStage({ texts: ['x'] }).elected();
    const answerAnew = () => {
      stage.tick(stage.now);
      for (const id of ['a', 'c']) stage.answers(id, 0, { isComplete: false, bootId: `${id}/2` });
    };
    answerAnew();
    answerAnew();
    assert.equal(stage.master.isStuck, true);
    const ends = stage.acceptsLoss();
    answerAnew();
    answerAnew();
    assert.deepEqual(ends, [{ id: 'b', url: 'http://b', epoch: 3 }]);
    assert.equal(stage.master.isStuck, false);
  });

  it('requires a majority, without which no later election could succeed', () => {
    const stage = new NodeStage({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = stage.acceptsLoss();
    stage.miss('a').miss('c');
    assert.match(
      `${ends}`,
      /^1 of 2 required members respond; start nodes without data as a and c/,
    );
  });

  it('is rejected while there is a master', () => {
    assert.deepEqual(new NodeStage().tick(0).hears(2).acceptsLoss(), ['there is a master: a']);
  });

  it('is rejected while another member has a master, whose log would be abandoned', () => {
    const stage = new NodeStage({ isComplete: false, texts: ['x'] }).tick(0);
    const ends = stage.acceptsLoss();
    stage.answers('a', 0, { isComplete: false }).answers('c', 1, { master: { id: 'a', epoch: 1 } });
    assert.deepEqual(ends, ['c follows a live master: a']);
  });

  it('fails on a node that is stopping, whether requested before or after the stop', () => {
    const stage = new NodeStage({ texts: ['x'] }).tick(0);
    const ends = stage.acceptsLoss();
    assert.deepEqual(ends, []);
    stage.is('candidate').node.stop(0, 5000);
    assert.deepEqual(ends, ['this node is stopping']);
    assert.deepEqual(stage.is('secondary').acceptsLoss(), ['this node is stopping']);
    assert.equal(stage.said().filter((event) => event === 'loss-accepted').length, 1);
  });

  it('replaces a running campaign, and reports why the takeover failed', () => {
    const stage = new NodeStage({ texts: ['x'] }).tick(0).tick(3000);
    const ends = stage.acceptsLoss();
    stage.hears(9);
    assert.deepEqual(ends, ['superseded by a newer master or candidate']);
  });
});

describe('Node: without a member list', () => {
  const ignore = () => {};
  const nodeWith = (config: Partial<NodeConfig>) =>
    new NodeStage({ id: 's', isComplete: false, config: { election: null, ...config } }).node;

  it('stays a secondary if no master is configured', () => {
    const node = nodeWith({ master: null });
    node.heartbeat(requestOf('1x'), 0, () => 0);
    node.receive({ ...frameOf('1x', 1, []), epochs: [] }, [1, 1], 0, ignore);
    node.streamEnded(0);
    node.tick(9, () => 0);
    assert.deepEqual([node.role, node.members, node.hasHeardMaster], ['secondary', null, true]);
    assert.deepEqual([node.mayHandOver, node.masterAt(0), node.bootId], [false, null, 's/1']);
    assert.deepEqual([node.nextWakeAt(), node.withoutMasterMs(10)], [NEVER, 0]);
  });

  it("is a read replica that counts only a master's heartbeat as contact, not a poll", () => {
    const times = { timeoutMs: 3000, heartbeatIntervalMs: 1000 };
    const election = { members: [], membersDigest: '', ...times };
    const node = nodeWith({ master: { ...MASTER, secondaries: [] }, election });
    const look = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
    node.heartbeat(look, 0, () => 0);
    // Requests for its previous incarnation do not identify its master, so it would still reject
    // appends.
    node.heartbeat(requestOf('1x', { bootId: 's/0' }), 0, () => 0);
    node.receive({ ...frameOf('1x', 1, ['a']), epochs: [], bootId: 's/0' }, [1, 1], 0, ignore);
    assert.deepEqual([node.role, node.members, node.hasHeardMaster], ['reader', null, false]);
    node.heartbeat(requestOf('1x'), 0, () => 0);
    assert.deepEqual([node.role, node.members, node.hasHeardMaster], ['reader', null, true]);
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
