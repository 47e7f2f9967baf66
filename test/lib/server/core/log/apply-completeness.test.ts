/** How applying frames makes a node complete and advances its commit index. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ApplierHarness,
  type ApplyOptions,
} from '../../../../../harness/server/core/log/applier-harness.ts';

describe('Applier: becoming complete', () => {
  const complete = ({ replica }: ApplierHarness) => replica.isComplete;

  it('requires the epoch start marker and completeFrom entries on disk, and is logged once', () => {
    const node = new ApplierHarness();
    const epochs = '1A@1 2B@4';
    node.apply('2B', 1, 'ab', { epochs, bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), false, 'too short, and no epoch start marker');
    node.apply('2B', 3, 'c', { bootId: 'B' });
    assert.equal(complete(node), false, 'nothing is durable yet');
    assert.equal(complete(node.sync(2)), false, 'only part of the log is durable');
    node.logEvents.length = 0;
    assert.equal(complete(node.sync()), true);
    assert.equal(node.disk.writes.at(-1), 'complete');
    const fields = { epoch: 2, completeFrom: 3 };
    assert.deepEqual(node.logEvents, [{ level: 'info', event: 'became-complete', fields }]);
    node.apply('2B', 4, 'd', { bootId: 'B' }).sync();
    assert.equal(node.logEvents.length, 1, 'it is logged once');
    assert.equal(node.disk.writes.filter((step) => step === 'complete').length, 1);
  });

  it('is immediate if completeFrom is 0', () => {
    const node = new ApplierHarness().apply('1A', 1, '', {
      epochs: '1A@1',
      bootId: 'B',
      completeFrom: 0,
    });
    assert.equal(complete(node), true);
    assert.deepEqual(node.disk.writes, ['begin L', 'promise 1/A', 'epoch 1/A', 'complete']);
  });

  const insufficient: [what: string, act: (node: ApplierHarness) => void][] = [
    ['a frame without a bootId', (node) => node.tryApply('1A', 3, 'c', { completeFrom: 0 })],
    ['a prepare without a bootId', (node) => node.prepare('1A', { completeFrom: 0 })],
    ['a frame without completeFrom', (node) => node.tryApply('1A', 3, 'c', { bootId: 'B' })],
    ['a prepare without completeFrom', (node) => node.prepare('1A', { bootId: 'B' })],
    [
      'an older master',
      (node) => {
        node.tryApply('0', 3, 'c', { bootId: 'B', completeFrom: 0 });
        node.prepare('0Z', { bootId: 'B', completeFrom: 0 });
      },
    ],
  ];
  for (const [what, act] of insufficient) {
    it(`is not triggered by ${what}`, () => {
      const node = new ApplierHarness().apply('1A', 1, 'ab', { epochs: '1A@1' });
      act(node);
      assert.equal(complete(node.sync()), false);
      node.prepare('1A', { bootId: 'B', completeFrom: 2 });
      assert.equal(complete(node), true);
    });
  }

  it('uses only the completeFrom of the newest master', () => {
    const node = new ApplierHarness().apply('2B', 1, 'a', {
      epochs: '2B@1',
      bootId: 'B',
      completeFrom: 2,
    });
    node.prepare('3C').apply('3C', 2, 'b', { epochs: '2B@1 3C@2', bootId: 'B' });
    assert.equal(complete(node.sync()), false, 'completeFrom came from an older master');
    assert.match(node.tryApply('2B', 3, 'c', { bootId: 'B', completeFrom: 2 }), /^stale-epoch/);
    assert.equal(complete(node.sync()), false);
    node.apply('3C', 3, 'c', { bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), true);
  });
});

describe('Applier: a frame of a different log, addressed to this incarnation', () => {
  const preparedForOtherLog = () => new ApplierHarness().prepare('7B', { logId: 'M' });
  const table: [
    what: string,
    node: () => ApplierHarness,
    by: string,
    options: ApplyOptions,
    result: string,
  ][] = [
    ['is accepted by a node without a log', preparedForOtherLog, '7C', { bootId: 'B' }, 'ok'],
    [
      'is also accepted under the promised ballot',
      preparedForOtherLog,
      '7B',
      { bootId: 'B' },
      'ok',
    ],
    [
      'is rejected with log-mismatch if it has no bootId',
      preparedForOtherLog,
      '7C',
      {},
      'log-mismatch {"logId":"M"}',
    ],
    [
      'is rejected with stale-epoch if it is from an older master',
      preparedForOtherLog,
      '7A',
      { bootId: 'B' },
      'stale-epoch {"epoch":7}',
    ],
    [
      'is rejected with log-mismatch by a node that has a log',
      () => new ApplierHarness().apply('1A', 1, '', { epochs: '1A@1', logId: 'M' }),
      '9Z',
      { bootId: 'B' },
      'log-mismatch {"logId":"M"}',
    ],
    [
      'is rejected with disk-full if the disk is full',
      () => {
        const node = preparedForOtherLog();
        node.disk.isFull = true;
        return node;
      },
      '9Z',
      { bootId: 'B' },
      'disk-full {}',
    ],
  ];
  for (const [what, make, by, options, result] of table) {
    it(what, () => {
      const node = make();
      const before = node.state();
      assert.equal(node.tryApply(by, 1, ['a'], { ...options, epochs: `${by}@1` }), result);
      if (result !== 'ok') assert.deepEqual(node.state(), before);
      else assert.deepEqual([node.replica.logId, node.text()], ['L', 'a']);
    });
  }
});

describe('Applier: the commit index', () => {
  const committed = ({ replica }: ApplierHarness) => replica.committed;

  it("follows the master's commit index, capped at the local length", () => {
    const node = new ApplierHarness().apply('1A', 1, 'ab', { epochs: '1A@1', committed: 1 });
    assert.equal(committed(node), 1);
    assert.equal(committed(node.prepare('1A', { committed: 9 })), 2);
    node.apply('1A', 3, 'c');
    assert.equal(committed(node), 3, 'the master reported 9 earlier');
    assert.equal(
      committed(node.prepare('1A', { committed: 2 })),
      3,
      'the commit index never decreases',
    );
    assert.equal(committed(node.prepare('1A')), 3);
  });
});
