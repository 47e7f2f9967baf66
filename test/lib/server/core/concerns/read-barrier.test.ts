import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Transcript } from '../../../../../harness/server/core/transcript.ts';
import type { ReadConcern } from '../../../../../src/lib/protocol/reads/read-concern.ts';
import { ReadBarrier } from '../../../../../src/lib/server/core/concerns/read-barrier.ts';
import type { Waiter } from '../../../../../src/lib/server/core/concerns/write-concern.ts';

const NEVER = Number.POSITIVE_INFINITY;

/** A read barrier with named waiters, and a transcript of how their waits end. */
class BarrierHarness extends Transcript {
  readonly barrier = new ReadBarrier();

  await(name: string, seq: number, concern: ReadConcern = 'local', deadline = NEVER) {
    const onEnd = (end: string) => this.record(`${name} ${end}`);
    return this.barrier.await(seq, concern, deadline, 0, onEnd);
  }

  publish(length: number, revision = 0, committed = 0): this {
    this.barrier.update({ length, committed }, revision);
    return this;
  }
}

describe('ReadBarrier', () => {
  it('wakes a waiter at its deadline', () => {
    const harness = new BarrierHarness();
    harness.await('a', 2, 'local', 100);
    assert.equal(harness.barrier.nextDeadline, 100);
    harness.barrier.expire(99);
    harness.barrier.expire(100);
    assert.deepEqual([harness.drain(), harness.barrier.nextDeadline], [['a timeout'], NEVER]);
  });

  it('wakes all waiters when the log shrinks or its revision changes', () => {
    const harness = new BarrierHarness().publish(5);
    harness.await('a', 6);
    harness.publish(3).did('a timeout');
    harness.await('b', 4);
    harness.publish(3, 1).publish(3, 1).did('b timeout');
    harness.await('c', 7);
    harness.publish(6, 2).did('c timeout');
    harness.await('d', 7);
    harness.publish(7, 2).did('d acked');
  });

  it('wakes a majority read once its seq is committed', () => {
    const harness = new BarrierHarness();
    harness.await('a', 2, 'majority');
    harness.await('b', 2);
    harness.publish(3).did('b acked').publish(3, 0, 1);
    harness.await('c', 1, 'majority');
    harness.publish(3, 0, 2).did('c acked', 'a acked');
    harness.barrier.cancel(harness.await('d', 3, 'majority') as Waiter);
    // A committed entry does not wake a waiter until it is also visible.
    harness.await('e', 4, 'majority');
    harness.publish(3, 0, 9).publish(4, 0, 9).did('e acked');
  });
});

describe('a stopped ReadBarrier', () => {
  it('has ended all waits, and accepts no new ones', () => {
    const harness = new BarrierHarness();
    harness.await('a', 1);
    harness.barrier.stop();
    assert.equal(harness.did('a stopping').await('b', 1), null);
    harness.publish(1).did();
  });
});
