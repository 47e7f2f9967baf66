import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import {
  KEEP_ALL,
  Retention,
  type RetentionLimits,
  STUCK_MS,
  TRIM_INTERVAL_MS,
} from '../../../../src/lib/server/core/retention.ts';

const NEVER = Number.POSITIVE_INFINITY;
const BALLOT = { epoch: 1, writer: 'A' };

/** A master's log of one-letter messages, with its retention policy. */
class RetentionHarness {
  readonly replica: Replica;
  readonly retention: Retention;

  constructor(limits: Partial<RetentionLimits> = {}, disk?: ManualDisk) {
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
  check(now: number, needed?: number, isAvailable = true): string {
    const secondaries =
      needed === undefined ? [] : [{ id: 's1', isAvailable, progress: { acked: needed - 1 } }];
    this.retention.enforce(now, secondaries);
    return messagesOf(this.replica.log).join('');
  }

  keeps(text: string, ...when: Parameters<RetentionHarness['check']>): this {
    assert.equal(this.check(...when), text);
    return this;
  }
}

describe('Retention: the limits', () => {
  it('keep everything by default, and schedule no check', () => {
    const harness = new RetentionHarness().append('abcdef');
    assert.deepEqual([harness.retention.nextAt, harness.check(1e9)], [NEVER, 'abcdef']);
  });

  it('keep the configured number of messages', () => {
    const harness = new RetentionHarness({ messages: 3 })
      .append('ab')
      .keeps('ab', 0)
      .append('cdef');
    assert.equal(harness.retention.nextAt, TRIM_INTERVAL_MS);
    harness.keeps('abcdef', TRIM_INTERVAL_MS - 1).keeps('def', TRIM_INTERVAL_MS);
    assert.equal(harness.retention.nextAt, NEVER);
  });

  it('keep at least the configured number of bytes', () => {
    // A letter takes 8 bytes: its JSON text, a comma and a 4-byte end offset.
    new RetentionHarness({ bytes: 17 }).append('abcdef').keeps('def', 0);
  });

  it('keep messages for at least the configured time', () => {
    const harness = new RetentionHarness({ ms: 1000 })
      .append('ab')
      .keeps('ab', 0)
      .append('c')
      .keeps('abc', 500);
    assert.equal(harness.retention.nextAt, 1000);
    harness.keeps('c', 1000);
    assert.equal(harness.retention.nextAt, 1500);
    harness.keeps('', 1500);
    assert.equal(harness.retention.nextAt, NEVER);
  });

  it('record the time once a minute if the time limit is long', () => {
    const noted: number[] = [];
    const disk = Object.assign(new ManualDisk(), {
      recordOpenTime: (openMs: number) => noted.push(openMs),
    });
    const harness = new RetentionHarness({ ms: 1e9 }, disk).append('a');
    for (let now = 500; noted.length < 4; now = harness.retention.nextAt) harness.check(now);
    for (let now = 181_000; now < 240_000; now += 1000) harness.append('b').check(now);
    assert.deepEqual(noted, [0, 60_000, 120_000, 180_000]);
  });

  it('trim whatever exceeds any one of them', () => {
    const harness = new RetentionHarness({ messages: 2, bytes: 33, ms: 1000 })
      .append('abcdef')
      .keeps('ef', 0);
    harness.keeps('', 1000);
  });
});

describe('Retention: entries that are still needed', () => {
  it('include uncommitted entries', () => {
    const harness = new RetentionHarness({ messages: 1 })
      .append('abc')
      .append('def', false)
      .keeps('def', 0);
    harness.replica.commit(6);
    harness.keeps('f', TRIM_INTERVAL_MS);
  });

  it('exclude those needed only by an unavailable or stuck secondary', () => {
    const harness = new RetentionHarness({ messages: 1 }).append('abcdef').keeps('bcdef', 0, 2);
    harness.keeps('bcdef', STUCK_MS - 1, 2).keeps('cdef', STUCK_MS + TRIM_INTERVAL_MS, 3);
    harness.keeps('cdef', 2 * STUCK_MS, 3).keeps('f', 3 * STUCK_MS, 3);
    new RetentionHarness({ messages: 1 }).append('abcdef').keeps('f', 0, 2, false);
  });
});

describe("Retention: a client's trim request", () => {
  /** Requests a trim before `seq`. The returned `isOver` becomes true when the wait ends. */
  const requestTrim = (
    { retention }: RetentionHarness,
    seq: number,
    now: number,
    deadline = NEVER,
  ) => {
    const wait = { isOver: false };
    retention.requestTrim(seq, deadline, now, () => {
      assert.equal(wait.isOver, false);
      wait.isOver = true;
    });
    return wait;
  };

  it('is applied immediately, up to the commit index', () => {
    const harness = new RetentionHarness().append('abcd').append('ef', false);
    const first = requestTrim(harness, 3, 7);
    assert.deepEqual([harness.retention.nextAt, first.isOver], [7, false]);
    assert.deepEqual([harness.check(7), first.isOver], ['cdef', true]);
    const all = requestTrim(harness, 99, 8);
    assert.deepEqual([harness.check(8), all.isOver], ['ef', true]);
    const nothing = requestTrim(harness, 1, 9);
    assert.deepEqual([harness.check(9), nothing.isOver], ['ef', true]);
    assert.equal(harness.retention.nextAt, NEVER);
  });

  it("waits for the secondaries, and still applies after the client's deadline", () => {
    const harness = new RetentionHarness().append('abcd');
    const noDeadline = requestTrim(harness, 4, 0);
    const withDeadline = requestTrim(harness, 4, 0, TRIM_INTERVAL_MS);
    harness.keeps('bcd', 0, 2).keeps('cd', TRIM_INTERVAL_MS, 3);
    assert.deepEqual([noDeadline.isOver, withDeadline.isOver], [false, true]);
    harness.keeps('d', 2 * TRIM_INTERVAL_MS);
    assert.equal(noDeadline.isOver, true);
  });

  it('ends when the node stops being the master', () => {
    const harness = new RetentionHarness().append('abcd');
    const wait = requestTrim(harness, 4, 0);
    harness.retention.end();
    assert.equal(wait.isOver, true);
  });
});
