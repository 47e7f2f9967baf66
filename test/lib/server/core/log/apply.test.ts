import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ApplierHarness,
  type ApplyOptions,
} from '../../../../../harness/server/core/log/applier-harness.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { BUFFERED_MESSAGES_MAX } from '../../../../../src/lib/server/core/log/hold-back.ts';

/** The log has abc from 1A and d from 2B; f from 2B is buffered. */
function sampleNode(): ApplierHarness {
  const node = new ApplierHarness().apply('1A', 1, 'abc', { epochs: '1A@1' });
  node.apply('2B', 4, 'd', { epochs: '1A@1 2B@4' }).apply('2B', 6, 'f', { keys: [[6, 'k']] });
  node.logEvents.length = 0;
  return node;
}

describe('Applier: a frame', () => {
  const far = 4 + BUFFERED_MESSAGES_MAX;
  const part = { offset: 1, hasMore: false };
  /**
   * Columns: ballot, first seq, texts, epoch list, then the resulting log with its buffered seqs,
   * or the rejection.
   */
  const table: [
    what: string,
    string,
    number,
    string,
    string,
    then: string,
    options?: ApplyOptions,
  ][] = [
    ['from a newer master', '3C', 5, 'e', '1A@1 2B@4 3C@5', 'abcde'],
    ['from a master whose epoch list is unknown', '3C', 5, 'e', '', 'epochs-missing {}'],
    ['with the same epoch and a greater writer', '2C', 4, 'D', '1A@1 2C@4', 'abcD'],
    ['with the same epoch and a smaller writer', '2A', 5, 'e', '1A@1', 'stale-epoch {"epoch":2}'],
    ['of a different log', '9Z', 1, '', '9Z@1', 'log-mismatch {"logId":"L"}', { logId: 'M' }],
    ['from a master with a shorter log', '3C', 1, '', '1A@1 3C@3', 'ab'],
    ['that replaces truncated entries', '3C', 2, 'bCDE', '1A@1 3C@3', 'abCDE'],
    ['beyond the truncation point', '3C', 4, 'de', '1A@1 3C@3', 'ab+4+5'],
    ['too far beyond the truncation point', '3C', far, 'x', '1A@1 3C@3', 'gap {"length":4}'],
    ['equally far ahead, without a truncation', '3C', far, 'x', '1A@1 2B@4 3C@5', `abcd+${far}`],
    [
      'that conflicts before the truncation point',
      '3C',
      2,
      'X',
      '1A@1 3C@3',
      'diverged {"seq":2,"length":4}',
    ],
    ['without a writer', '2', 5, 'e', '', 'abcdef'],
    ['without a writer, in a newer epoch', '3', 5, 'e', '', 'abcde'],
    [
      'without a writer, with a conflicting entry',
      '3',
      4,
      'x',
      '',
      'diverged {"seq":4,"length":4}',
    ],
    ['without a writer, with the same epoch list', '2', 5, 'e', '1@1 2@4', 'abcdef'],
    ['without a writer, with a different epoch list', '2', 4, '', '1@1 2@3', 'ab'],
    ['with a suffix of the epoch list', '5E', 5, 'E', '2B@4 5E@5', 'abcdE', { part }],
    [
      'with a suffix whose first ballot differs',
      '5E',
      5,
      '',
      '2A@4 5E@9',
      'epochs-missing {}',
      { part },
    ],
    [
      'with a suffix that starts beyond this log',
      '5E',
      5,
      '',
      '4D@7 5E@9',
      'epochs-missing {}',
      { part },
    ],
    [
      'of a log that starts right after this one ends',
      '3C',
      5,
      'e',
      '1A@1 2B@4 3C@5',
      'abcde',
      { start: 5 },
    ],
    [
      'of a log that starts before the truncation point',
      '3C',
      4,
      'D',
      '1A@1 3C@4',
      'abcD',
      { start: 3 },
    ],
    [
      'of a log that starts after the truncation point',
      '3C',
      4,
      'D',
      '1A@1 3C@2',
      'D',
      { start: 4 },
    ],
    [
      'of a log that starts beyond the end of this one',
      '3C',
      9,
      'i',
      '2B@4 3C@8',
      'i',
      { start: 9 },
    ],
    [
      'without a writer, of a log that starts beyond the end of this one',
      '3',
      9,
      'i',
      '1@1 3@7',
      'i',
      { start: 9 },
    ],
  ];
  for (const [what, by, from, texts, epochs, then, options] of table) {
    it(`${what}: ${then}`, () => {
      const frame = [by, from, texts, epochs === '' ? options : { epochs, ...options }] as const;
      const node = sampleNode();
      const before = node.state();
      const result = node.tryApply(...frame);
      if (result !== 'ok') assert.deepEqual([result, node.state()], [then, before]);
      else assert.equal([node.text(), ...node.applier.bufferedSeqs()].join('+'), then);
      const full = sampleNode();
      full.disk.isFull = true;
      assert.equal(full.tryApply(...frame), result === 'ok' ? 'disk-full {}' : result);
      full.expectLog('abcd', '1A@1 2B@4');
    });
  }

  it('logs log-cut with the truncated range and its epoch', () => {
    const node = sampleNode().apply('3C', 1, '', { epochs: '1A@1 3C@3' });
    assert.equal(node.replica.discarded, 2);
    assert.deepEqual(node.logEvents, [
      { level: 'info', event: 'epoch-seen', fields: { epoch: 3, writer: 'C' } },
      {
        level: 'warn',
        event: 'log-cut',
        fields: { from: 3, to: 4, writtenUnder: 2, epoch: 3, writer: 'C' },
      },
    ]);
  });

  it('starts an epoch without an entry once all entries before it are present', () => {
    const node = sampleNode();
    const newest = () =>
      `${node.replica.newestEpochStart.epoch}@${node.replica.newestEpochStart.firstSeq}`;
    const epochs = '1A@1 2B@4 3C@7';
    const full = sampleNode();
    full.disk.isFull = true;
    full.tryApply('3C', 5, '', { epochs: '1A@1 2B@4 3C@5' });
    assert.equal(full.applier.isLogMatchedBy({ epoch: 3, writer: 'C' }), false);
    node.apply('3C', 5, '', { epochs });
    assert.equal(newest(), '2@4', 'e and f are missing');
    node.apply('3C', 5, 'e');
    assert.equal(newest(), '2@4');
    node.apply('3C', 6, 'f');
    assert.equal(newest(), '3@7');
    assert.equal(
      node.disk.writes.at(-1),
      'append 6..6 under 2/B, from 7 under 3/C',
      'in one journal write',
    );
    node.apply('3C', 7, 'g');
    assert.equal(
      node.disk.writes.at(-1),
      'append 7..7 under 3/C',
      'the epoch start is written once',
    );
    assert.equal(node.epochs(), epochs);
  });

  it('that spans many epochs is written atomically, together with the buffered entries', () => {
    const epochs = '1A@1 2B@4 3C@6 4D@7 5E@8 6F@9';
    const node = sampleNode().apply('6F', 8, 'h', { epochs, keys: [[8, 'k']] });
    node.apply('6F', 7, 'g');
    const before = node.state();
    node.disk.isFull = true;
    const keys = [[5, 'l']] as const;
    assert.equal(node.tryApply('6F', 5, 'ef', { keys }), 'disk-full {}');
    assert.deepEqual(node.state(), before, 'nothing is partially applied');
    node.disk.isFull = false;
    node.disk.writesLeft = 1;
    node.apply('6F', 5, 'ef', { keys });
    assert.equal(node.expectLog('abcdefgh', epochs).applier.bufferedCount, 0);
    assert.deepEqual(node.replica.keys.within(1, 9).flat(), [5, 'l', 8, 'k']);
    const then = 'from 6 under 3/C, from 7 under 4/D, from 8 under 5/E, from 9 under 6/F';
    assert.equal(node.disk.writes.at(-1), `append 5..8 under 2/B, ${then}, keys 5,l,8,k`);
  });
});

describe('Applier: an epoch list sent in parts', () => {
  const more = (offset: number) => ({ offset, hasMore: true });
  const last = (offset: number) => ({ offset, hasMore: false });
  const EPOCHS = '1A@1 2B@4 3C@5 4D@7 5E@9';

  it('takes effect with the last part, and truncates nothing before', () => {
    const node = sampleNode()
      .apply('3C', 1, '', { epochs: '1A@1 2B@4 3C@6' })
      .apply('3C', 5, 'eXY');
    const before = [node.text(), node.epochs()];
    node.apply('5E', 1, '', { epochs: '1A@1 2B@4', part: more(0) });
    assert.equal(node.applier.isLogMatchedBy({ epoch: 5, writer: 'E' }), false);
    node.apply('5E', 1, '', { epochs: '4D@6', part: more(2) });
    assert.deepEqual([node.text(), node.epochs()], before);
    node.apply('5E', 6, 'fg', { epochs: '5E@7', part: last(3) });
    assert.equal(node.applier.isLogMatchedBy({ epoch: 5, writer: 'E' }), true);
    node.expectLog('abcdefg', '1A@1 2B@4 4D@6 5E@7');
    assert.equal(node.replica.discarded, 2);
  });

  it('may start at an epoch for which this log has only the start marker', () => {
    const node = sampleNode().apply('3C', 5, '', { epochs: '1A@1 2B@4 3C@5' });
    node.apply('5E', 5, '', { epochs: '3C@5', part: more(2) });
    const rest = { epochs: '4D@7 5E@9', part: last(3) };
    node.apply('5E', 5, 'efghi', rest).expectLog('abcdefghi', EPOCHS);
  });

  it('rejects a part that follows one sent before the log was trimmed', () => {
    const trimmed = { hasMore: false, start: 6 };
    const node = sampleNode().apply('5E', 5, '', { epochs: '1A@1 2B@4', part: more(0) });
    const rest = { epochs: '4D@7 5E@9', part: { ...trimmed, offset: 2 } };
    assert.equal(node.tryApply('5E', 9, '', rest), 'epochs-missing {}');
    const part = { ...trimmed, offset: 0, hasMore: true };
    node.apply('5E', 5, '', { epochs: '2B@4 3C@5', part });
    node.apply('5E', 5, 'efgh', rest).expectLog('abcdefgh', EPOCHS);
  });

  it('rejects an out-of-order part, and still accepts the whole list', () => {
    const node = sampleNode().apply('5E', 5, '', { epochs: '1A@1 2B@4 3C@5', part: more(0) });
    for (const epochs of ['3C@7 5E@9', '4D@4 5E@9']) {
      assert.equal(node.tryApply('5E', 5, '', { epochs, part: last(3) }), 'epochs-missing {}');
    }
    assert.equal(
      node.tryApply('5E', 5, '', { epochs: '5E@9', part: last(4) }),
      'epochs-missing {}',
    );
    node.apply('5E', 5, 'e', { epochs: EPOCHS }).expectLog('abcde');
  });

  it('starts over for a different master, or when a part is repeated', () => {
    const node = sampleNode().apply('4D', 5, '', { epochs: '1A@1 2B@4', part: more(0) });
    const rest = { epochs: '3C@5 5E@9', part: last(2) };
    assert.equal(
      node.tryApply('5E', 5, '', rest),
      'epochs-missing {}',
      "the part continues another master's list",
    );
    node.apply('5E', 5, '', { epochs: '1A@1 2B@4', part: more(0) });
    node.apply('5E', 5, '', { epochs: '1A@1 2B@4', part: more(0) }).apply('5E', 5, 'e', rest);
    node.expectLog('abcde', '1A@1 2B@4 3C@5');
  });
});

describe('Applier: a prepare', () => {
  it('lets a frame without a writer apply under the prepared epoch, without starting that epoch', () => {
    const node = sampleNode().prepare('3C').apply('3', 5, 'e').expectLog('abcde', '1A@1 2B@4 3@5');
    assert.equal(node.applier.isLogMatchedBy({ epoch: 3, writer: 'C' }), false);
    assert.equal(node.tryApply('3C', 6, 'f'), 'epochs-missing {}');
    node
      .apply('3C', 6, 'f', { epochs: '1A@1 2B@4 3C@5' })
      .expectLog('abcdef', '1A@1 2B@4 3@5 3C@6');
  });

  it('supersedes an unnamed writer of the same epoch, and clears the buffer and the log match', () => {
    const node = new ApplierHarness()
      .apply('1', 1, 'ab', { epochs: '1@1' })
      .apply('1', 4, 'd')
      .prepare('1A');
    assert.deepEqual(node.events(), ['joined-log', 'epoch-seen', 'epoch-seen']);
    assert.deepEqual(node.replica.ballot, { epoch: 1, writer: 'A' });
    assert.equal(node.applier.isLogMatchedBy({ epoch: 1, writer: 'A' }), false);
    assert.equal(node.applier.bufferedCount, 0);
    node.apply('1A', 3, '', { epochs: '1A@1' }).expectLog('ab', '1@1 1A@3');
    assert.equal(node.replica.discarded, 0);
  });

  it('for a different log replaces an empty log only with a newer ballot, so it cannot flap', () => {
    const node = new ApplierHarness().prepare('7B', { logId: 'M' });
    node.prepare('6Z', { logId: 'A' }).prepare('7A', { logId: 'A' });
    assert.deepEqual([node.replica.logId, node.replica.ballot.epoch], ['M', 7]);
    node.prepare('7C', { logId: 'N' });
    assert.deepEqual([node.replica.logId, node.replica.ballot], ['N', { epoch: 7, writer: 'C' }]);
    node.prepare('8B', { logId: 'K' }).prepare('7C', { logId: 'N' });
    assert.equal(node.replica.logId, 'K');
    const joinEvents = ['joined-log', 'epoch-seen'];
    assert.deepEqual(node.events(), [...joinEvents, ...joinEvents, ...joinEvents]);
    assert.deepEqual(node.disk.writes, [
      'begin M',
      'promise 7/B',
      'begin N, promised 7/B',
      'promise 7/C',
      'begin K, promised 7/C',
      'promise 8/B',
    ]);
    node.apply('8B', 1, 'a', { epochs: '8B@1', logId: 'K' }).prepare('9A', { logId: 'L' });
    assert.deepEqual([node.replica.logId, node.text()], ['K', 'a'], 'the log is no longer empty');
    assert.equal(node.replica.ballot.epoch, 8);
  });

  it('starts no log while the disk is full, and persists the promise once there is space', () => {
    const node = new ApplierHarness();
    node.disk.isFull = true;
    node.prepare('2B');
    assert.deepEqual([node.replica.logId, node.replica.ballot.epoch], [null, 0]);
    node.disk.isFull = false;
    node.prepare('7B', { logId: 'M' });
    node.disk.isFull = true;
    node.prepare('8B').prepare('8B', { logId: 'M' });
    assert.deepEqual([node.replica.logId, node.replica.durableBallot.epoch], ['M', 7]);
    node.disk.isFull = false;
    node.prepare('6A');
    assert.equal(node.replica.durableBallot.epoch, 8, 'also on a prepare from an older master');
  });
});

describe('Applier: a master whose log is trimmed', () => {
  /** The log has abcdef, all durable. */
  const durableNode = () => sampleNode().apply('2B', 5, 'e').sync();
  const spanOf = ({ replica: { log } }: ApplierHarness) => [log.start, log.length];

  it('trims the same entries once the trim is durable, and ignores a lower start afterwards', () => {
    const node = durableNode().apply('2B', 7, 'g', { start: 7, committed: 7 });
    assert.deepEqual([node.text(), node.replica.keys.find('k')?.seq], ['abcdefg', 6]);
    node.sync();
    assert.deepEqual([node.text(), node.replica.keys.find('k')], ['g', undefined]);
    node.prepare('2B', { start: 3 }).sync().prepare('2B', { start: 8 }).sync();
    assert.deepEqual([node.text(), node.epochs(), node.events()], ['', '1A@1 2B@4', []]);
  });

  it('trims nothing before the logs are matched, or beyond the end of this log', () => {
    const node = sampleNode().prepare('3C', { committed: 99, start: 4 }).sync();
    assert.deepEqual(spanOf(node), [1, 4]);
    node.apply('3C', 5, '', { epochs: '1A@1 2B@4 3C@5' });
    node.prepare('3C', { committed: 99, start: 9 }).sync();
    assert.deepEqual(spanOf(node), [4, 4], 'the log must restart, which the next stream triggers');
  });

  it("restarts a log that ends before the master's start, without counting a truncation", () => {
    const node = sampleNode().apply('3C', 9, 'I', { epochs: '1A@1 2B@4 3C@60', start: 9 });
    assert.deepEqual([spanOf(node), node.text(), node.epochs()], [[9, 9], 'I', '1A@1 2B@4']);
    assert.deepEqual(node.events(), ['epoch-seen', 'log-restarted']);
    const { discarded, isComplete, committed } = node.replica;
    assert.deepEqual([discarded, isComplete, committed], [0, false, 8]);
    const empty = new ApplierHarness().apply('3C', 9, 'I', { epochs: '1A@1 2B@4', start: 9 });
    assert.equal(empty.logEvents.at(-1)?.level, 'info', 'nothing is dropped');
  });

  it('restarts a log that diverges within the range being trimmed', () => {
    const node = durableNode().apply('2B', 7, '', { start: 5 });
    // The trim is not synced yet, so the entries are still present.
    node.apply('3C', 3, 'C', { epochs: '1A@1 3C@3' }).sync();
    assert.deepEqual([spanOf(node), node.events().at(-1)], [[1, 0], 'log-restarted']);
    node.apply('3C', 1, 'ab').expectLog('abC');
  });

  it('may start before this log, as long as the rest can be compared', () => {
    const node = durableNode().apply('2B', 7, '', { start: 6 });
    node.sync().apply('3C', 3, 'cdefg', { epochs: '1A@1 2B@4 3C@7', start: 2 });
    assert.deepEqual([spanOf(node), node.text()], [[6, 7], 'fg']);
    const part = { offset: 1, hasMore: false, start: 2 };
    const result = node.tryApply('4D', 6, '', { epochs: '2B@4 4D@5', part, start: 2 });
    assert.equal(result, 'epochs-missing {}', 'restarting the log needs the whole epoch list');
    node.apply('4D', 6, 'F', { epochs: '1A@1 4D@5', start: 2 });
    assert.deepEqual([spanOf(node), node.events().at(-1)], [[2, 1], 'log-restarted']);
  });
});

describe('Applier: a sequence of masters', () => {
  it('ends with exactly the log of the last master, in 300 random histories', () => {
    for (const seed of seeds(300)) runMasterSequence(new Dice(seed));
  });
});

/**
 * Each master continues a prefix of some earlier log, and the node receives part of each master's
 * log.
 */
function runMasterSequence(dice: Dice): void {
  const node = new ApplierHarness();
  interface Incarnation {
    readonly texts: string[];
    /** The ballot of each entry, indexed by seq - 1. */
    readonly by: string[];
  }
  const incarnations: Incarnation[] = [{ texts: [], by: [] }];
  let incarnation = incarnations[0] as Incarnation;
  for (let epoch = 1; epoch <= 6; epoch += 1) {
    const by = `${epoch}${dice.pick(['A', 'B', 'C'])}`;
    const base = dice.pick(incarnations);
    const kept = dice.integer(0, base.texts.length);
    incarnation = { texts: base.texts.slice(0, kept), by: base.by.slice(0, kept) };
    for (let count = dice.integer(1, 6); count > 0; count -= 1) {
      incarnation.texts.push(`${dice.integer(0, 99)}.`);
      incarnation.by.push(by);
    }
    incarnations.push(incarnation);
    const starts = incarnation.by.flatMap((ballot, i) =>
      ballot === incarnation.by[i - 1] ? [] : [`${ballot}@${i + 1}`],
    );
    const epochs = starts.join(' ');
    // Like a real master: the first frame starts anywhere, and later frames start at the end of the
    // node's log.
    const from = dice.integer(1, incarnation.texts.length + 1);
    const to = dice.integer(from - 1, incarnation.texts.length);
    node.apply(by, from, incarnation.texts.slice(from - 1, to), { epochs });
    const next = node.replica.log.length + 1;
    if (dice.chance(0.7)) node.apply(by, next, incarnation.texts.slice(next - 1));
    assert.equal(node.text(), incarnation.texts.slice(0, node.replica.log.length).join(''));
  }
  const next = node.replica.log.length + 1;
  const last = `${node.replica.ballot.epoch}${node.replica.ballot.writer}`;
  node.apply(last, next, incarnation.texts.slice(next - 1));
  assert.equal(node.text(), incarnation.texts.join(''));
}
