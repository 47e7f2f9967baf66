/** How secondaries learn the commit index. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ROUND_MS, Stage } from './stage.ts';

describe('Master: a commit notice', () => {
  /**
   * The time of the first prepare replies, which show that the secondaries support commit notices.
   * All times are relative to it.
   */
  const SPOKEN = ROUND_MS;
  const after = (ms: number) => SPOKEN + ms;
  /** One entry was sent at 100 ms. */
  const noticing = () => {
    const stage = new Stage({ commitNoticeMs: 10 }).allUp().tick(SPOKEN);
    for (const name of ['s1', 's2']) {
      stage.speak(name, 0, { isLogMatched: true, isComplete: true });
    }
    return stage.at(after(100)).append('a').at(after(101)).skip();
  };

  it('is an empty frame to a secondary that was sent nothing for commitNoticeMs', () => {
    const stage = noticing().ack('s1', 1).did().wakesAt(after(110)).tick(after(109)).did();
    assert.equal(stage.master.committed, 1);
    stage.tick(after(110)).did('send s1 2..1').ack('s1', 1).tick(after(150)).did();
    stage.sees('s1', { failures: 0 }).ack('s2', 1).did('send s2 2..1');
  });

  it('is not sent if the next entries carry the commit index', () => {
    const stage = noticing().ack('s1', 1).ack('s2', 1).at(after(105)).append('b');
    stage.did('send s1 2..2', 'send s2 2..2').tick(after(140)).did();
    stage.ack('s1', 2).did('send s1 3..2');
  });

  it('is repeated on a new stream, which may reach a different incarnation', () => {
    const stage = noticing().ack('s1', 1).ack('s2', 1).tick(after(110));
    stage
      .did('send s1 2..1', 'send s2 2..1')
      .fail('s2')
      .tick(after(200))
      .did('abort s2', 'heartbeat s2');
    stage.append('b').did('send s1 2..2', 'open s2#2', 'send s2 2..2');
  });
});
