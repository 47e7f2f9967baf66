/** Membership changes and read replicas, from the view of the master of a, b and c. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeStage } from './node-stage.ts';
import { Stage } from './stage.ts';

/** The elected master `b`; a and c have its member list. */
function settled(texts: readonly string[] = []): NodeStage {
  const stage = new NodeStage({ texts }).elected();
  // First contact is followed by a second heartbeat, addressed to that incarnation.
  for (let round = 0; round < 2; round += 1) answer(stage, 'a', 'c');
  return stage.skip();
}

/** These nodes respond to their pending heartbeats. */
function answer(stage: NodeStage, ...ids: string[]): void {
  stage.tick(stage.now);
  for (const id of ids)
    stage.answers(id, stage.replica.log.length, { isComplete: !['d', 'e'].includes(id) });
}

/** These nodes respond to their pending heartbeats, and then to fresh ones. */
function answerAnew(stage: NodeStage, ...ids: string[]): void {
  for (let round = 0; round < 2; round += 1) answer(stage, ...ids);
}

/** These nodes respond in turn until the list has the members `listed`. */
function answerUntil(stage: NodeStage, listed: string, ...ids: string[]): void {
  for (const id of [...ids, ...ids]) if (seats(stage) !== listed) answer(stage, id);
  assert.equal(seats(stage), listed);
}

/** The `down` nodes miss three heartbeats in a row while the `others` respond. */
function miss(stage: NodeStage, away: readonly string[], ...others: string[]): void {
  for (let misses = 0; misses < 3; misses += 1) {
    stage.tick(stage.now + 1000);
    for (const id of away) stage.miss(id);
    answer(stage, ...others);
  }
}

const seats = ({ node }: NodeStage) => node.memberList?.members.map(({ id }) => id).join('');

describe('Master: a read replica', () => {
  it('receives the log but counts toward neither w nor the quorum', () => {
    const stage = settled(['x']).joined('d');
    const readers = stage.master.readers(3000).map(({ id, length }) => `${id} ${length}`);
    assert.deepEqual(readers, ['d 1']);
    assert.deepEqual([stage.master.nodes, stage.master.quorum().nodes], [3, 3]);
    assert.deepEqual(stage.master.holders(1), { acked: ['b', 'a', 'c'], pending: [] });
    const ends = stage.append('y', 2);
    stage.ack('d', 2);
    assert.deepEqual(ends, []);
  });

  it('cannot join while the master is recovering', () => {
    const { master } = new Stage();
    assert.equal(master.join({ id: 'd', url: 'http://d' }, 0)?.problem, 'recovering');
  });

  it('cannot take the name of a live node, but can replace an unreachable one at a new address', () => {
    const stage = settled().joined('d');
    const at = (id: string, url: string) => stage.master.join({ id, url }, stage.now);
    const taken = { kind: 'rejected', problem: 'name-taken' };
    for (const id of ['b', 'd', 'a']) assert.deepEqual(at(id, 'http://x'), taken);
    assert.equal(at('d', 'http://d'), null, 'joining again is idempotent');
    miss(stage, ['d'], 'a', 'c');
    assert.equal(at('d', 'http://x'), null);
    assert.deepEqual(
      Array.from(stage.master.readers(0), ({ url }) => url),
      ['http://x'],
    );
  });

  it('changes its address without an explicit request only after a long absence', () => {
    const stage = settled().joined('d');
    const at = () => stage.master.join({ id: 'd', url: 'http://x' }, stage.now, false)?.problem;
    miss(stage, ['d'], 'a', 'c');
    assert.equal(at(), 'name-taken');
    stage.now += 10_000;
    assert.equal(at(), undefined);
  });

  it('is removed after a long absence, and its late responses are ignored', () => {
    const stage = settled().joined('d');
    for (let now = 4000; now < 10_000; now += 1000) {
      stage.tick(now).miss('d');
      assert.equal(stage.master.readers(now).length, now <= 8000 ? 1 : 0, `${now}`);
      answer(stage, 'a', 'c');
    }
    assert.deepEqual(stage.master.readers(0), []);
    stage.answers('d', 0).ack('d', 0);
    assert.deepEqual(stage.master.readers(0), []);
  });
});

describe('Node: a member list', () => {
  const stage = () => new NodeStage({ texts: ['x'] }).tick(0);
  const listOf = ({ node }: NodeStage) =>
    node.memberList ?? assert.fail('a member always has a member list');

  it('prevents a promise to a candidate with an older list', () => {
    const member = stage();
    const old = listOf(member);
    member.hears(2, { list: { ...old, logId: 'L', epoch: 2, writer: 'a2' } }).tick(9000);
    const answer = member.asked(
      { id: 'c' },
      { logId: 'L', epoch: 7, writer: 'c7' },
      { isCandidate: true, list: old },
    );
    assert.ok(!('kind' in answer));
    assert.deepEqual(
      [answer.epoch < 7, answer.list?.epoch],
      [true, 2],
      'the candidate receives the newer list',
    );
  });

  it('that lacks an initial member proves that a log exists, so no new log is bootstrapped', () => {
    const member = new NodeStage({ isComplete: false, id: 'a' }).tick(0).did('poll b', 'poll c');
    const first = listOf(member);
    const members = first.members.filter(({ id }) => id !== 'b');
    member.answers('b', 1, { list: { ...first, logId: 'L', epoch: 1, writer: 'W', members } });
    assert.equal(seats(member), 'ac');
    member.tick(9000).did();
  });

  it('of a different log is ignored', () => {
    const member = stage();
    const before = listOf(member);
    member.hears(2, { list: { ...before, logId: 'another', epoch: 9 } });
    assert.deepEqual(listOf(member), before);
  });
});

describe('Master: a membership change', () => {
  it('adds a member, and succeeds once a majority has the new list', () => {
    const stage = settled(['x']).joined('d');
    const { ends } = stage.changes('d', true);
    answerAnew(stage, 'a', 'c');
    assert.equal(seats(stage), 'abc', 'd may have lost its disk since its last response');
    answer(stage, 'd');
    assert.deepEqual([seats(stage), ends, stage.master.nodes], ['abcd', [], 4]);
    answer(stage, 'a');
    assert.deepEqual(ends, [], 'a majority of four is three');
    answer(stage, 'c');
    assert.deepEqual(ends, ['abcd']);
    const again = stage.changes('d', true);
    assert.deepEqual(again.ends, []);
    answerAnew(stage, 'd');
    assert.deepEqual(again.ends, ['abcd'], 'a retry has the same result');
  });

  it('removes a member, which becomes a read replica', () => {
    const stage = settled();
    const { ends } = stage.changes('a', false);
    assert.equal(seats(stage), 'abc', 'c may have gone down since its last response');
    answer(stage, 'c');
    assert.deepEqual([seats(stage), stage.master.readers(0)[0]?.id], ['bc', 'a']);
    answer(stage, 'c');
    assert.deepEqual(ends, ['bc']);
    assert.deepEqual(stage.changes('z', false).ends, ['bc'], 'removing a non-member is a no-op');
  });

  it('does not start until a majority has the previous list', () => {
    const stage = settled().joined('d').joined('e');
    const first = stage.changes('d', true);
    assert.deepEqual(stage.changes('e', true).ends, ['change-under-way']);
    const again = stage.changes('d', true);
    assert.deepEqual(again.ends, [], 'an identical request also waits');
    answerUntil(stage, 'abcd', 'a', 'd');
    assert.equal(stage.master.giveUpChange(again.request), null);
    assert.equal(stage.master.giveUpChange(first.request), null, 'the new list is already written');
    const second = stage.changes('e', true);
    answerAnew(stage, 'd', 'e');
    assert.equal(seats(stage), 'abcd');
    const refusal = stage.master.giveUpChange(second.request);
    assert.equal(refusal?.problem, 'change-under-way');
    answer(stage, 'a', 'c');
    assert.equal(seats(stage), 'abcd', 'the cancelled change is not applied');
  });

  it('does not count members that have the list but follow another master', () => {
    const stage = settled(['x']).joined('d');
    stage.changes('d', true);
    answerUntil(stage, 'abcd', 'a', 'd');
    for (const id of ['a', 'c']) stage.tick(stage.now).answers(id, 1, { epoch: 1 });
    assert.deepEqual(stage.changes('a', false).ends, ['change-under-way']);
    assert.equal(seats(stage), 'abcd');
  });

  it('gives the slot of a lost disk to the new disk, because the old acks remain valid', () => {
    const stage = settled(['x']);
    stage.changes('a', false);
    answerUntil(stage, 'bc', 'c');
    answer(stage, 'c');
    const isNew = { bootId: 'c/2', isComplete: false };
    const disks = () => stage.node.memberList?.members.map(({ disk }) => disk);
    stage
      .tick(stage.now + 1000)
      .answers('c', 0, isNew)
      .tick(stage.now);
    assert.deepEqual(disks(), ['first:b', 'first:c'], 'the new disk does not have the log yet');
    stage.ack('c', 1, { bootId: 'c/2' });
    stage
      .tick(stage.now + 1000)
      .answers('c', 1, isNew)
      .tick(stage.now);
    assert.deepEqual(disks(), ['first:b', 'first:c'], 'the new disk may have been lost since');
    stage.answers('c', 1, isNew).tick(stage.now);
    assert.deepEqual(disks(), ['first:b', 'disk c/2']);
  });

  it('admits a node only once it has all committed entries', () => {
    const stage = settled(['x']).joined('d', false);
    const { ends, request } = stage.changes('d', true);
    assert.deepEqual([seats(stage), ends], ['abc', []]);
    const behind = { kind: 'rejected', problem: 'reader-behind', length: 0, needed: 1 };
    assert.deepEqual(stage.master.giveUpChange(request), behind);
    const again = stage.changes('d', true);
    stage.ack('d', 1);
    answerUntil(stage, 'abcd', 'd', 'a', 'c');
    answer(stage, 'a', 'c', 'd');
    assert.deepEqual(again.ends, ['abcd']);
  });

  it('admits the current disk of a node, not that of an earlier incarnation', () => {
    const stage = settled(['x']).joined('d');
    const { ends, request } = stage.changes('d', true);
    const isNew = { bootId: 'd/2', isComplete: false };
    const behind = { kind: 'rejected', problem: 'reader-behind', length: 0, needed: 1 };
    assert.deepEqual(
      stage.master.giveUpChange(request),
      behind,
      'the progress of this incarnation is unknown',
    );
    const again = stage.changes('d', true);
    answerAnew(stage, 'a', 'c');
    for (let round = 0; round < 2; round += 1) stage.tick(stage.now).answers('d', 0, isNew);
    assert.deepEqual([seats(stage), ends, again.ends], ['abc', [], []]);
    stage.ack('d', 1, { bootId: 'd/2' });
    for (let round = 0; round < 2; round += 1) {
      stage.tick(stage.now).answers('d', 1, isNew);
      answer(stage, 'a', 'c');
    }
    const seat = stage.node.memberList?.members.find(({ id }) => id === 'd');
    assert.deepEqual([seat?.disk, ends, again.ends], ['disk d/2', [], ['abcd']]);
  });

  it('does not succeed for an existing member until its lost disk is replaced', () => {
    const stage = settled(['x']);
    const { ends } = stage.changes('a', true);
    const isNew = { bootId: 'a/2', isComplete: false };
    for (let round = 0; round < 2; round += 1) stage.tick(stage.now).answers('a', 0, isNew);
    assert.deepEqual(ends, []);
    stage.ack('a', 1, { bootId: 'a/2' });
    for (let round = 0; round < 6; round += 1) {
      stage.tick(stage.now).answers('a', 1, isNew);
      answer(stage, 'c');
    }
    assert.deepEqual(ends, ['abc']);
    const disks = stage.node.memberList?.members.map(({ disk }) => disk);
    assert.deepEqual(disks, ['disk a/2', 'first:b', 'first:c']);
  });

  it('is rejected with is-master, no-such-reader or too-few-members', () => {
    const stage = settled().joined('d');
    assert.deepEqual(stage.changes('b', false).ends, ['is-master']);
    assert.deepEqual(stage.changes('z', true).ends, ['no-such-reader']);
    miss(stage, ['a', 'd'], 'c');
    assert.deepEqual(stage.changes('c', false).ends, ['too-few-members']);
    assert.deepEqual(stage.changes('d', true).ends, ['too-few-members']);
    assert.equal(seats(stage), 'abc');
  });

  it('is rejected with old-member while a member does not support member lists', () => {
    const stage = settled().joined('d');
    stage.tick(stage.now + 1000).answers('a', 0, { knowsLists: false });
    stage.answers('c', 0, { knowsLists: false, isComplete: false });
    assert.deepEqual(stage.changes('d', true).ends, ['old-member']);
  });

  it('is rejected with fixed-members if the master is fixed', () => {
    const stage = new NodeStage({ id: 'a', config: { election: null } });
    const names = (node: NodeStage['node']) => node.fixedMembers.map(({ id }) => id);
    assert.deepEqual(names(stage.node), ['a', 'b', 'c']);
    assert.deepEqual(names(new NodeStage({ config: { election: null, master: null } }).node), []);
    const request = {
      id: 's1',
      isMember: false,
      onEnd: () => assert.fail('fixed members must not change'),
    };
    const { master } = new Stage().allUp();
    assert.equal(master.changeMembers(request, 0)?.problem, 'fixed-members');
    assert.equal(master.giveUpChange(request)?.problem, 'fixed-members');
  });

  it('times out a wait whose w now exceeds the cluster size', () => {
    const stage = settled();
    const ends = stage.append('x', 3);
    stage.changes('a', false);
    answerUntil(stage, 'bc', 'c');
    assert.deepEqual(ends, ['time-is-up']);
  });

  it('updates the address of a member that has moved', () => {
    const stage = settled();
    miss(stage, ['a'], 'c');
    assert.equal(stage.master.join({ id: 'a', url: 'http://new' }, stage.now), null);
    answerAnew(stage, 'c');
    const urls = stage.node.members?.map(({ url }) => url);
    assert.deepEqual(urls, ['http://new', 'http://b', 'http://c']);
  });

  it('ends with fenced if the master is deposed', () => {
    const stage = settled().joined('d');
    const { ends } = stage.changes('d', true);
    const list = stage.node.memberList ?? assert.fail('a member always has a member list');
    stage.hears(9, { list: { ...list, epoch: 9 } });
    assert.deepEqual(ends, ['fenced']);
  });
});
