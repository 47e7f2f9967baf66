/** How applying frames makes a node complete and advances its commit index. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Node, type Told } from './apply-node.ts';

describe('Applier: becoming complete', () => {
  const complete = ({ replica }: Node) => replica.isComplete;

  it('takes the mark of the master and the length it has told, both on the disk; then it is logged', () => {
    const node = new Node();
    const epochs = '1A@1 2B@4';
    node.takes('2B', 1, 'ab', { epochs, bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), false, 'too short, and without the mark');
    node.takes('2B', 3, 'c', { bootId: 'B' });
    assert.equal(complete(node), false, 'not on the disk');
    assert.equal(complete(node.sync(2)), false, 'not all of it');
    node.logEvents.length = 0;
    assert.equal(complete(node.sync()), true);
    assert.equal(node.disk.told.at(-1), 'complete');
    const fields = { epoch: 2, completeFrom: 3 };
    assert.deepEqual(node.logEvents, [{ level: 'info', event: 'became-complete', fields }]);
    node.takes('2B', 4, 'd', { bootId: 'B' }).sync();
    assert.equal(node.logEvents.length, 1, 'it is logged once');
    assert.equal(node.disk.told.filter((step) => step === 'complete').length, 1);
  });

  it('comes at once where there is nothing to catch up with', () => {
    const node = new Node().takes('1A', 1, '', { epochs: '1A@1', bootId: 'B', completeFrom: 0 });
    assert.equal(complete(node), true);
    assert.deepEqual(node.disk.told, ['begin L', 'promise 1/A', 'epoch 1/A', 'complete']);
  });

  const byHand: [what: string, act: (node: Node) => void][] = [
    ['a frame that names no incarnation', (node) => node.take('1A', 3, 'c', { completeFrom: 0 })],
    ['a prepare to no incarnation', (node) => node.hear('1A', { completeFrom: 0 })],
    ['a frame that tells no length', (node) => node.take('1A', 3, 'c', { bootId: 'B' })],
    ['a prepare that tells no length', (node) => node.hear('1A', { bootId: 'B' })],
    [
      'an older master',
      (node) => {
        node.take('0', 3, 'c', { bootId: 'B', completeFrom: 0 });
        node.hear('0Z', { bootId: 'B', completeFrom: 0 });
      },
    ],
  ];
  for (const [what, act] of byHand) {
    it(`does not come of ${what}`, () => {
      const node = new Node().takes('1A', 1, 'ab', { epochs: '1A@1' });
      act(node);
      assert.equal(complete(node.sync()), false);
      node.hear('1A', { bootId: 'B', completeFrom: 2 });
      assert.equal(complete(node), true);
    });
  }

  it('goes by what the newest master says alone', () => {
    const node = new Node().takes('2B', 1, 'a', { epochs: '2B@1', bootId: 'B', completeFrom: 2 });
    node.hear('3C').takes('3C', 2, 'b', { epochs: '2B@1 3C@2', bootId: 'B' });
    assert.equal(complete(node.sync()), false, 'the length was told by another');
    assert.match(node.take('2B', 3, 'c', { bootId: 'B', completeFrom: 2 }), /^stale-epoch/);
    assert.equal(complete(node.sync()), false);
    node.takes('3C', 3, 'c', { bootId: 'B', completeFrom: 3 });
    assert.equal(complete(node.sync()), true);
  });
});

describe('Applier: a frame of another log, for this incarnation', () => {
  const heard = () => new Node().hear('7B', { logId: 'M' });
  const table: [what: string, node: () => Node, by: string, told: Told, answer: string][] = [
    ['is followed by who has no log', heard, '7C', { bootId: 'B' }, 'ok'],
    ['is followed also if it is of the same master', heard, '7B', { bootId: 'B' }, 'ok'],
    ['is not followed by hand', heard, '7C', {}, 'log-mismatch {"logId":"M"}'],
    ['is not followed to an older master', heard, '7A', { bootId: 'B' }, 'stale-epoch {"epoch":7}'],
    [
      'is not followed by who has one',
      () => new Node().takes('1A', 1, '', { epochs: '1A@1', logId: 'M' }),
      '9Z',
      { bootId: 'B' },
      'log-mismatch {"logId":"M"}',
    ],
    [
      'is not followed where there is no room',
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

describe('Applier: what is committed', () => {
  const committed = ({ replica }: Node) => replica.committed;

  it('is what the master says, up to the end of what is here', () => {
    const node = new Node().takes('1A', 1, 'ab', { epochs: '1A@1', committed: 1 });
    assert.equal(committed(node), 1);
    assert.equal(committed(node.hear('1A', { committed: 9 })), 2);
    node.takes('1A', 3, 'c');
    assert.equal(committed(node), 3, 'it said so before');
    assert.equal(committed(node.hear('1A', { committed: 2 })), 3, 'it never falls');
    assert.equal(committed(node.hear('1A')), 3);
  });
});
