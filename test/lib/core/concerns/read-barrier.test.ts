import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ReadBarrier } from '../../../../src/lib/core/concerns/read-barrier.ts';
import type { ReadConcern } from '../../../../src/lib/core/concerns/read-concern.ts';
import type { Waiter } from '../../../../src/lib/core/concerns/write-concern.ts';
import { Transcript } from '../transcript.ts';

const NEVER = Number.POSITIVE_INFINITY;

/** A read barrier with named waiters, and a transcript of how their waits end. */
class Room extends Transcript {
  readonly barrier = new ReadBarrier();

  await(name: string, seq: number, concern: ReadConcern = 'local', deadline = NEVER) {
    const onEnd = (end: string) => this.note(`${name} ${end}`);
    return this.barrier.await(seq, concern, deadline, 0, onEnd);
  }

  shows(length: number, revision = 0, committed = 0): this {
    this.barrier.shows({ length, committed }, revision);
    return this;
  }
}

describe('ReadBarrier', () => {
  it('wakes a waiter at its deadline', () => {
    const room = new Room();
    room.await('a', 2, 'local', 100);
    assert.equal(room.barrier.nextDeadline, 100);
    room.barrier.expire(99);
    room.barrier.expire(100);
    assert.deepEqual([room.done(), room.barrier.nextDeadline], [['a time-is-up'], NEVER]);
  });

  it('wakes all waiters when the log shrinks or its revision changes', () => {
    const room = new Room().shows(5);
    room.await('a', 6);
    room.shows(3).did('a time-is-up');
    room.await('b', 4);
    room.shows(3, 1).shows(3, 1).did('b time-is-up');
    room.await('c', 7);
    room.shows(6, 2).did('c time-is-up');
    room.await('d', 7);
    room.shows(7, 2).did('d acked');
  });

  it('wakes a majority read once its seq is committed', () => {
    const room = new Room();
    room.await('a', 2, 'majority');
    room.await('b', 2);
    room.shows(3).did('b acked').shows(3, 0, 1);
    room.await('c', 1, 'majority');
    room.shows(3, 0, 2).did('c acked', 'a acked');
    room.barrier.cancel(room.await('d', 3, 'majority') as Waiter);
    // A committed entry does not wake a waiter until it is also visible.
    room.await('e', 4, 'majority');
    room.shows(3, 0, 9).shows(4, 0, 9).did('e acked');
  });
});
