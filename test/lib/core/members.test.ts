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

describe('Master: a reader', () => {
  it('has the log, and counts for nothing', () => {
    const stage = settled(['x']).joined('d');
    const readers = stage.master.readers(3000).map(({ id, length }) => `${id} ${length}`);
    assert.deepEqual(readers, ['d 1']);
    assert.deepEqual([stage.master.nodes, stage.master.quorum().nodes], [3, 3]);
    assert.deepEqual(stage.master.holders(1), { acked: ['b', 'a', 'c'], pending: [] });
    const ends = stage.append('y', 2);
    stage.ack('d', 2);
    assert.deepEqual(ends, []);
  });

  it('joins who has recovered', () => {
    const { master } = new Stage();
    assert.equal(master.join({ id: 'd', url: 'http://d' }, 0)?.problem, 'recovering');
  });

  it('does not take the name of a node that lives, and may come from another address', () => {
    const stage = settled().joined('d');
    const at = (id: string, url: string) => stage.master.join({ id, url }, stage.now);
    const taken = { kind: 'refused', problem: 'name-taken' };
    for (const id of ['b', 'd', 'a']) assert.deepEqual(at(id, 'http://x'), taken);
    assert.equal(at('d', 'http://d'), null, 'it says so again');
    miss(stage, ['d'], 'a', 'c');
    assert.equal(at('d', 'http://x'), null);
    assert.deepEqual(
      Array.from(stage.master.readers(0), ({ url }) => url),
      ['http://x'],
    );
  });

  it('comes from another address without being told to only if it was away for long', () => {
    const stage = settled().joined('d');
    const at = () => stage.master.join({ id: 'd', url: 'http://x' }, stage.now, false)?.problem;
    miss(stage, ['d'], 'a', 'c');
    assert.equal(at(), 'name-taken');
    stage.now += 10_000;
    assert.equal(at(), undefined);
  });

  it('is forgotten when it was away for long, and what it says then changes nothing', () => {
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

describe('Node: a list of members', () => {
  const stage = () => new NodeStage({ texts: ['x'] }).tick(0);
  const listOf = ({ node }: NodeStage) => node.memberList ?? assert.fail('a member has one');

  it('keeps a member from promising anything to a candidate that has an older one', () => {
    const member = stage();
    const old = listOf(member);
    member.hears(2, { list: { ...old, logId: 'L', epoch: 2, writer: 'a2' } }).tick(9000);
    const answer = member.asked(
      { id: 'c' },
      { logId: 'L', epoch: 7, writer: 'c7' },
      { isCandidate: true, list: old },
    );
    assert.ok(!('kind' in answer));
    assert.deepEqual([answer.epoch < 7, answer.list?.epoch], [true, 2], 'it is told the newer one');
  });

  it('without one of the first members says that a log had begun, so no other one is', () => {
    const member = new NodeStage({ isComplete: false, id: 'a' }).tick(0).did('poll b', 'poll c');
    const first = listOf(member);
    const members = first.members.filter(({ id }) => id !== 'b');
    member.answers('b', 1, { list: { ...first, logId: 'L', epoch: 1, writer: 'W', members } });
    assert.equal(seats(member), 'ac');
    member.tick(9000).did();
  });

  it('of another log is no news', () => {
    const member = stage();
    const before = listOf(member);
    member.hears(2, { list: { ...before, logId: 'another', epoch: 9 } });
    assert.deepEqual(listOf(member), before);
  });
});

describe('Master: its members', () => {
  it('are one more when an operator wants it, and it is told once a majority has the list', () => {
    const stage = settled(['x']).joined('d');
    const { ends } = stage.changes('d', true);
    answerAnew(stage, 'a', 'c');
    assert.equal(seats(stage), 'abc', 'd may have lost its disk since it was heard last');
    answer(stage, 'd');
    assert.deepEqual([seats(stage), ends, stage.master.nodes], ['abcd', [], 4]);
    answer(stage, 'a');
    assert.deepEqual(ends, [], 'a majority of four is three');
    answer(stage, 'c');
    assert.deepEqual(ends, ['abcd']);
    const again = stage.changes('d', true);
    assert.deepEqual(again.ends, []);
    answerAnew(stage, 'd');
    assert.deepEqual(again.ends, ['abcd'], 'a repeat is the same');
  });

  it('are one less, and who was one is a reader', () => {
    const stage = settled();
    const { ends } = stage.changes('a', false);
    assert.equal(seats(stage), 'abc', 'c may be gone since it was heard last');
    answer(stage, 'c');
    assert.deepEqual([seats(stage), stage.master.readers(0)[0]?.id], ['bc', 'a']);
    answer(stage, 'c');
    assert.deepEqual(ends, ['bc']);
    assert.deepEqual(stage.changes('z', false).ends, ['bc'], 'who is none need not be removed');
  });

  it('do not change twice before a majority has the list', () => {
    const stage = settled().joined('d').joined('e');
    const first = stage.changes('d', true);
    assert.deepEqual(stage.changes('e', true).ends, ['change-under-way']);
    const again = stage.changes('d', true);
    assert.deepEqual(again.ends, [], 'who wants the same waits as well');
    answerUntil(stage, 'abcd', 'a', 'd');
    assert.equal(stage.master.giveUpChange(again.request), null);
    assert.equal(stage.master.giveUpChange(first.request), null, 'it is written');
    const second = stage.changes('e', true);
    answerAnew(stage, 'd', 'e');
    assert.equal(seats(stage), 'abcd');
    const refusal = stage.master.giveUpChange(second.request);
    assert.equal(refusal?.problem, 'change-under-way');
    answer(stage, 'a', 'c');
    assert.equal(seats(stage), 'abcd', 'nobody waits for it any more');
  });

  it('do not change while some have the list, and listen to another master', () => {
    const stage = settled(['x']).joined('d');
    stage.changes('d', true);
    answerUntil(stage, 'abcd', 'a', 'd');
    for (const id of ['a', 'c']) stage.tick(stage.now).answers(id, 1, { epoch: 1 });
    assert.deepEqual(stage.changes('a', false).ends, ['change-under-way']);
    assert.equal(seats(stage), 'abcd');
  });

  it('give the seat of a lost disk to the new one, for what the lost one has said stays true', () => {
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
    assert.deepEqual(disks(), ['first:b', 'first:c'], 'it does not have the log yet');
    stage.ack('c', 1, { bootId: 'c/2' });
    stage
      .tick(stage.now + 1000)
      .answers('c', 1, isNew)
      .tick(stage.now);
    assert.deepEqual(disks(), ['first:b', 'first:c'], 'it may be lost as well by now');
    stage.answers('c', 1, isNew).tick(stage.now);
    assert.deepEqual(disks(), ['first:b', 'disk c/2']);
  });

  it('are joined by who has all that is committed', () => {
    const stage = settled(['x']).joined('d', false);
    const { ends, request } = stage.changes('d', true);
    assert.deepEqual([seats(stage), ends], ['abc', []]);
    const behind = { kind: 'refused', problem: 'reader-behind', length: 0, needed: 1 };
    assert.deepEqual(stage.master.giveUpChange(request), behind);
    const again = stage.changes('d', true);
    stage.ack('d', 1);
    answerUntil(stage, 'abcd', 'd', 'a', 'c');
    answer(stage, 'a', 'c', 'd');
    assert.deepEqual(again.ends, ['abcd']);
  });

  it('are joined by the disk that is there, not by that of an earlier run', () => {
    const stage = settled(['x']).joined('d');
    const { ends, request } = stage.changes('d', true);
    const isNew = { bootId: 'd/2', isComplete: false };
    const behind = { kind: 'refused', problem: 'reader-behind', length: 0, needed: 1 };
    assert.deepEqual(stage.master.giveUpChange(request), behind, 'nothing is known of this run');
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

  it('are not said to be as wanted while one of them has lost its disk', () => {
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

  it('are told what is not possible', () => {
    const stage = settled().joined('d');
    assert.deepEqual(stage.changes('b', false).ends, ['is-master']);
    assert.deepEqual(stage.changes('z', true).ends, ['no-such-reader']);
    miss(stage, ['a', 'd'], 'c');
    assert.deepEqual(stage.changes('c', false).ends, ['too-few-members']);
    assert.deepEqual(stage.changes('d', true).ends, ['too-few-members']);
    assert.equal(seats(stage), 'abc');
  });

  it('do not change while one answers that knows no lists', () => {
    const stage = settled().joined('d');
    stage.tick(stage.now + 1000).answers('a', 0, { knowsLists: false });
    stage.answers('c', 0, { knowsLists: false, isComplete: false });
    assert.deepEqual(stage.changes('d', true).ends, ['old-member']);
  });

  it('are those of the configuration where the master is fixed', () => {
    const stage = new NodeStage({ id: 'a', config: { election: null } });
    const names = (node: NodeStage['node']) => node.fixedMembers.map(({ id }) => id);
    assert.deepEqual(names(stage.node), ['a', 'b', 'c']);
    assert.deepEqual(names(new NodeStage({ config: { election: null, master: null } }).node), []);
    const request = { id: 's1', isMember: false, onEnd: () => assert.fail('it does not change') };
    const { master } = new Stage().allUp();
    assert.equal(master.changeMembers(request, 0)?.problem, 'fixed-members');
    assert.equal(master.giveUpChange(request)?.problem, 'fixed-members');
  });

  it('end a wait for more nodes than there are, and answer a repeat of it', () => {
    const stage = settled();
    const ends = stage.append('x', 3);
    stage.changes('a', false);
    answerUntil(stage, 'bc', 'c');
    assert.deepEqual(ends, ['time-is-up']);
  });

  it('are told where one is that has moved', () => {
    const stage = settled();
    miss(stage, ['a'], 'c');
    assert.equal(stage.master.join({ id: 'a', url: 'http://new' }, stage.now), null);
    answerAnew(stage, 'c');
    const urls = stage.node.members?.map(({ url }) => url);
    assert.deepEqual(urls, ['http://new', 'http://b', 'http://c']);
  });

  it('are waited for in vain by who asked, if this node is the master no more', () => {
    const stage = settled().joined('d');
    const { ends } = stage.changes('d', true);
    const list = stage.node.memberList ?? assert.fail('a member has one');
    stage.hears(9, { list: { ...list, epoch: 9 } });
    assert.deepEqual(ends, ['fenced']);
  });
});
