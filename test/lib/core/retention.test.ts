import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packMessages } from '../../../src/lib/core/log/messages.ts';
import { Replica } from '../../../src/lib/core/log/replica.ts';
import {
  KEEP_ALL,
  LOOK_AGAIN_MS,
  Retention,
  type RetentionLimits,
  STUCK_MS,
} from '../../../src/lib/core/retention.ts';
import { messagesOf } from '../support.ts';
import { SlowDisk } from './log/slow-disk.ts';

const NEVER = Number.POSITIVE_INFINITY;
const BALLOT = { epoch: 1, writer: 'A' };

/** A master's log of one-letter messages, with its retention policy. */
class Stage {
  readonly replica: Replica;
  readonly retention: Retention;

  constructor(limits: Partial<RetentionLimits> = {}, disk?: SlowDisk) {
    this.replica = new Replica(disk);
    this.replica.begin('L');
    this.retention = new Retention({ ...KEEP_ALL, ...limits }, this.replica);
  }

  append(texts: string, isCommitted = true): this {
    this.replica.append(packMessages([...texts]), BALLOT, []);
    if (isCommitted) this.replica.commit(this.replica.log.length);
    return this;
  }

  /**
   * Runs retention if it is due, and returns the remaining log. If given, a secondary still needs
   * the entries from `needed` on.
   */
  look(now: number, needed?: number, isAvailable = true): string {
    const secondaries =
      needed === undefined ? [] : [{ isAvailable, progress: { acked: needed - 1 } }];
    this.retention.look(now, secondaries);
    return messagesOf(this.replica.log).join('');
  }

  keeps(text: string, ...when: Parameters<Stage['look']>): this {
    assert.equal(this.look(...when), text);
    return this;
  }
}

describe('Retention: the limits', () => {
  it('keep everything by default, and schedule no check', () => {
    const stage = new Stage().append('abcdef');
    assert.deepEqual([stage.retention.nextAt, stage.look(1e9)], [NEVER, 'abcdef']);
  });

  it('keep the configured number of messages', () => {
    const stage = new Stage({ messages: 3 }).append('ab').keeps('ab', 0).append('cdef');
    assert.equal(stage.retention.nextAt, LOOK_AGAIN_MS);
    stage.keeps('abcdef', LOOK_AGAIN_MS - 1).keeps('def', LOOK_AGAIN_MS);
    assert.equal(stage.retention.nextAt, NEVER);
  });

  it('keep at least the configured number of bytes', () => {
    // A letter takes 8 bytes: its JSON text, a comma and a 4-byte end offset.
    new Stage({ bytes: 17 }).append('abcdef').keeps('def', 0);
  });

  it('keep messages for at least the configured time', () => {
    const stage = new Stage({ ms: 1000 }).append('ab').keeps('ab', 0).append('c').keeps('abc', 500);
    assert.equal(stage.retention.nextAt, 1000);
    stage.keeps('c', 1000);
    assert.equal(stage.retention.nextAt, 1500);
    stage.keeps('', 1500);
    assert.equal(stage.retention.nextAt, NEVER);
  });

  it('record the time once a minute if the time limit is long', () => {
    const noted: number[] = [];
    const disk = Object.assign(new SlowDisk(), {
      recordOpenTime: (openMs: number) => noted.push(openMs),
    });
    const stage = new Stage({ ms: 1e9 }, disk).append('a');
    for (let now = 500; noted.length < 4; now = stage.retention.nextAt) stage.look(now);
    for (let now = 181_000; now < 240_000; now += 1000) stage.append('b').look(now);
    assert.deepEqual(noted, [0, 60_000, 120_000, 180_000]);
  });

  it('trim whatever exceeds any one of them', () => {
    const stage = new Stage({ messages: 2, bytes: 33, ms: 1000 }).append('abcdef').keeps('ef', 0);
    stage.keeps('', 1000);
  });
});

describe('Retention: entries that are still needed', () => {
  it('include uncommitted entries', () => {
    const stage = new Stage({ messages: 1 }).append('abc').append('def', false).keeps('def', 0);
    stage.replica.commit(6);
    stage.keeps('f', LOOK_AGAIN_MS);
  });

  it('exclude those needed only by an unavailable or stuck secondary', () => {
    const stage = new Stage({ messages: 1 }).append('abcdef').keeps('bcdef', 0, 2);
    stage.keeps('bcdef', STUCK_MS - 1, 2).keeps('cdef', STUCK_MS + LOOK_AGAIN_MS, 3);
    stage.keeps('cdef', 2 * STUCK_MS, 3).keeps('f', 3 * STUCK_MS, 3);
    new Stage({ messages: 1 }).append('abcdef').keeps('f', 0, 2, false);
  });
});

describe("Retention: a client's trim request", () => {
  /** Requests a trim before `seq`. The returned `isOver` becomes true when the wait ends. */
  const ask = ({ retention }: Stage, seq: number, now: number, deadline = NEVER) => {
    const wait = { isOver: false };
    retention.ask(seq, deadline, now, () => {
      assert.equal(wait.isOver, false);
      wait.isOver = true;
    });
    return wait;
  };

  it('is applied immediately, up to the commit index', () => {
    const stage = new Stage().append('abcd').append('ef', false);
    const first = ask(stage, 3, 7);
    assert.deepEqual([stage.retention.nextAt, first.isOver], [7, false]);
    assert.deepEqual([stage.look(7), first.isOver], ['cdef', true]);
    const all = ask(stage, 99, 8);
    assert.deepEqual([stage.look(8), all.isOver], ['ef', true]);
    const nothing = ask(stage, 1, 9);
    assert.deepEqual([stage.look(9), nothing.isOver], ['ef', true]);
    assert.equal(stage.retention.nextAt, NEVER);
  });

  it("waits for the secondaries, and still applies after the client's deadline", () => {
    const stage = new Stage().append('abcd');
    const patient = ask(stage, 4, 0);
    const hasty = ask(stage, 4, 0, LOOK_AGAIN_MS);
    stage.keeps('bcd', 0, 2).keeps('cd', LOOK_AGAIN_MS, 3);
    assert.deepEqual([patient.isOver, hasty.isOver], [false, true]);
    stage.keeps('d', 2 * LOOK_AGAIN_MS);
    assert.equal(patient.isOver, true);
  });

  it('ends when the node stops being the master', () => {
    const stage = new Stage().append('abcd');
    const wait = ask(stage, 4, 0);
    stage.retention.end();
    assert.equal(wait.isOver, true);
  });
});
