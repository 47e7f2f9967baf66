/** How secondaries learn the commit index. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HarnessOptions,
  MASTER,
  MasterHarness,
  ROUND_MS,
} from '../../../../harness/server/core/master-harness.ts';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import { LINGER } from '../../../../src/lib/server/core/replication/linger.ts';

describe('Master: a commit notice', () => {
  /**
   * The time of the first prepare replies, which show that the secondaries support commit notices.
   * All times are relative to it.
   */
  const START = ROUND_MS;
  const after = (ms: number) => START + ms;
  /** One entry was sent at 100 ms. */
  const withEntrySent = (options: HarnessOptions = {}) => {
    // The default is 1 ms.
    const harness = new MasterHarness({ commitNoticeMs: undefined, ...options })
      .allUp()
      .tick(START);
    for (const name of ['s1', 's2']) {
      harness.report(name, 0, { isLogMatched: true, isComplete: true });
    }
    return harness.at(after(100)).append('a').at(after(101)).skip();
  };

  it('is an empty frame to a secondary, 1 ms after its last ack', () => {
    const harness = withEntrySent().ack('s1', 1).did().wakesAt(after(102)).tick(after(101.5)).did();
    assert.equal(harness.master.committed, 1);
    harness.tick(after(102)).did('send s1 2..1').ack('s1', 1).tick(after(150)).did();
    harness.expectPeer('s1', { failures: 0 }).ack('s2', 1).tick(after(151)).did('send s2 2..1');
  });

  it('is not sent if the next entries carry the commit index', () => {
    const harness = withEntrySent().ack('s1', 1).ack('s2', 1).at(after(101.5)).append('b');
    harness.did('send s1 2..2', 'send s2 2..2').tick(after(140)).did();
    harness.ack('s1', 2).tick(after(141)).did('send s1 3..2');
  });

  it('does not make the next entries linger', () => {
    const harness = withEntrySent({ linger: LINGER }).ack('s1', 1).ack('s2', 1).tick(after(102));
    harness.did('send s1 2..1', 'send s2 2..1').append('b', { w: 2 });
    harness.did('send s1 2..2', 'send s2 2..2');
  });

  it('reaches a read replica only 10 ms after its last ack', () => {
    const secondaries = ['a', 'c'].map((id) => ({ id, url: `http://${id}` }));
    const master = { ...MASTER, nodeId: 'b', secondaries, commitNoticeMs: undefined };
    const harness = new NodeHarness({ config: { master } }).elected().joined('r');
    harness.append('x');
    harness.tick(3020).ack('a', 0).ack('a', 1).ack('r', 1).skip();
    assert.equal(harness.master.committed, 1);
    assert.ok(!harness.tick(3029).drain().includes('send r 2..1'));
    harness.tick(3030).did('send r 2..1');
  });

  it('is repeated on a new stream, which may reach a different incarnation', () => {
    const harness = withEntrySent().ack('s1', 1).ack('s2', 1).tick(after(110));
    harness
      .did('send s1 2..1', 'send s2 2..1')
      .fail('s2')
      .tick(after(200))
      .did('abort s2', 'heartbeat s2');
    harness.append('b').did('send s1 2..2', 'open s2#2', 'send s2 2..2');
  });
});
