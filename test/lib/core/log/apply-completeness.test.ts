/** How applying frames makes a node complete and advances its commit index. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Node, type Told } from './apply-node.ts';

describe('Applier: becoming complete', () => {
  const complete = ({ replica }: Node) => replica.isComplete;

  it('requires the epoch start marker and completeFrom entries on disk, and is logged once', () => {
    const node = new Node();
    const epochs = '1A@1 2B@4';
    node.takes('2B', 1, 'ab', { epochs, bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), false, 'too short, and no epoch start marker');
    node.takes('2B', 3, 'c', { bootId: 'B' });
    assert.equal(complete(node), false, 'nothing is durable yet');
    assert.equal(complete(node.sync(2)), false, 'only part of the log is durable');
    node.logEvents.length = 0;
    assert.equal(complete(node.sync()), true);
    assert.equal(node.disk.told.at(-1), 'complete');
    const fields = { epoch: 2, completeFrom: 3 };
    assert.deepEqual(node.logEvents, [{ level: 'info', event: 'became-complete', fields }]);
    node.takes('2B', 4, 'd', { bootId: 'B' }).sync();
    assert.equal(node.logEvents.length, 1, 'it is logged once');
    assert.equal(node.disk.told.filter((step) => step === 'complete').length, 1);
  });

  it('is immediate if completeFrom is 0', () => {
    const node = new Node().takes('1A', 1, '', { epochs: '1A@1', bootId: 'B', completeFrom: 0 });
    assert.equal(complete(node), true);
    assert.deepEqual(node.disk.told, ['begin L', 'promise 1/A', 'epoch 1/A', 'complete']);
  });

  const byHand: [what: string, act: (node: Node) => void][] = [
    ['a frame without a bootId', (node) => node.take('1A', 3, 'c', { completeFrom: 0 })],
    ['a prepare without a bootId', (node) => node.hear('1A', { completeFrom: 0 })],
    ['a frame without completeFrom', (node) => node.take('1A', 3, 'c', { bootId: 'B' })],
    ['a prepare without completeFrom', (node) => node.hear('1A', { bootId: 'B' })],
    [
      'an older master',
      (node) => {
        node.take('0', 3, 'c', { bootId: 'B', completeFrom: 0 });
        node.hear('0Z', { bootId: 'B', completeFrom: 0 });
      },
    ],
  ];
  for (const [what, act] of byHand) {
    it(`is not triggered by ${what}`, () => {
      const node = new Node().takes('1A', 1, 'ab', { epochs: '1A@1' });
      act(node);
      assert.equal(complete(node.sync()), false);
      node.hear('1A', { bootId: 'B', completeFrom: 2 });
      assert.equal(complete(node), true);
    });
  }

  it('uses only the completeFrom of the newest master', () => {
    const node = new Node().takes('2B', 1, 'a', { epochs: '2B@1', bootId: 'B', completeFrom: 2 });
    node.hear('3C').takes('3C', 2, 'b', { epochs: '2B@1 3C@2', bootId: 'B' });
    assert.equal(complete(node.sync()), false, 'completeFrom came from an older master');
    assert.match(node.take('2B', 3, 'c', { bootId: 'B', completeFrom: 2 }), /^stale-epoch/);
    assert.equal(complete(node.sync()), false);
    node.takes('3C', 3, 'c', { bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), true);
  });
});

describe('Applier: a frame of a different log, addressed to this incarnation', () => {
  const heard = () => new Node().hear('7B', { logId: 'M' });
  const table: [what: string, node: () => Node, by: string, options: Told, result: string][] = [
    ['is accepted by a node without a log', heard, '7C', { bootId: 'B' }, 'ok'],
    ['is also accepted under the promised ballot', heard, '7B', { bootId: 'B' }, 'ok'],
    [
      'is rejected with log-mismatch if it has no bootId',
      heard,
      '7C',
      {},
      'log-mismatch {"logId":"M"}',
    ],
    [
      'is rejected with stale-epoch if it is from an older master',
      heard,
      '7A',
      { bootId: 'B' },
      'stale-epoch {"epoch":7}',
    ],
    [
      'is rejected with log-mismatch by a node that has a log',
      () => new Node().takes('1A', 1, '', { epochs: '1A@1', logId: 'M' }),
      '9Z',
      { bootId: 'B' },
      'log-mismatch {"logId":"M"}',
    ],
    [
      'is rejected with disk-full if the disk is full',
      () => {
        const node = heard();
        node.disk.isFull = true;
        return node;
      },
      '9Z',
      { bootId: 'B' },
      'disk-full {}',
    ],
  ];
  for (const [what, make, by, told, answer] of table) {
    it(what, () => {
      const node = make();
      const before = node.state();
      assert.equal(node.take(by, 1, ['a'], { ...told, epochs: `${by}@1` }), answer);
      if (answer !== 'ok') assert.deepEqual(node.state(), before);
      else assert.deepEqual([node.replica.logId, node.shown()], ['L', 'a']);
    });
  }
});

describe('Applier: the commit index', () => {
  const committed = ({ replica }: Node) => replica.committed;

  it("follows the master's commit index, capped at the local length", () => {
    const node = new Node().takes('1A', 1, 'ab', { epochs: '1A@1', committed: 1 });
    assert.equal(committed(node), 1);
    assert.equal(committed(node.hear('1A', { committed: 9 })), 2);
    node.takes('1A', 3, 'c');
    assert.equal(committed(node), 3, 'the master reported 9 earlier');
    assert.equal(
      committed(node.hear('1A', { committed: 2 })),
      3,
      'the commit index never decreases',
    );
    assert.equal(committed(node.hear('1A')), 3);
  });
});
