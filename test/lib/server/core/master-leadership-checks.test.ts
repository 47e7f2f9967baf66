/** Which frames and heartbeats a leadership check sends, and which responses confirm it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HarnessOptions,
  MasterHarness,
  NEVER,
  ROUND_MS,
} from '../../../../harness/server/core/master-harness.ts';
import { HEARTBEAT_FALLBACK_MS } from '../../../../src/lib/server/core/concerns/leadership-checks.ts';
import { LINGER } from '../../../../src/lib/server/core/replication/linger.ts';

const START = ROUND_MS + 100;
const FALLBACK_AT = START + HEARTBEAT_FALLBACK_MS;
const COMPLETE = { isLogMatched: true, isComplete: true };

/** A master with two complete secondaries, an empty log and no stream. */
function withoutStreams(options: HarnessOptions = {}): MasterHarness {
  const harness = new MasterHarness(options).allUp().tick(ROUND_MS);
  return harness.report('s1', 0, COMPLETE).report('s2', 0, COMPLETE).at(START).skip();
}

/** The same with one entry, which both have acknowledged on streams that are now idle. */
function withStreams(options: HarnessOptions = {}): MasterHarness {
  const harness = withoutStreams(options).at(ROUND_MS).append('a');
  return harness.ack('s1', 1).ack('s2', 1).at(START).skip();
}

/** Starts a read. Returns the array that collects its outcome. */
function read(harness: MasterHarness, deadline = NEVER): string[] {
  const ends: string[] = [];
  harness.master.confirmRead(deadline, harness.now, (end) => ends.push(end));
  assert.ok(harness.master.nextWakeAt() <= harness.now + HEARTBEAT_FALLBACK_MS);
  harness.tick(harness.now);
  return ends;
}

describe('Master: a leadership check', () => {
  it('is confirmed by the ack of an empty frame, without a heartbeat', () => {
    const harness = withStreams();
    const ends = read(harness);
    harness.did('send s1 2..1', 'send s2 2..1').ack('s2', 1).tick(FALLBACK_AT).did();
    assert.deepEqual(ends, ['confirmed']);
  });

  it('opens streams if there are none', () => {
    const harness = withoutStreams();
    const ends = read(harness);
    harness.did('open s1#1', 'send s1 1..0', 'open s2#1', 'send s2 1..0').ack('s1', 0);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('is not confirmed by the ack of a frame that was sent before it began', () => {
    const harness = withStreams().append('b').skip();
    const ends = read(harness);
    harness.did().ack('s1', 2).did('send s1 3..2');
    assert.deepEqual(ends, []);
    harness.ack('s1', 2);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('is confirmed by the ack of a later append, without an empty frame', () => {
    const harness = withStreams().append('b').skip();
    const ends = read(harness);
    harness.append('c').ack('s1', 2).ack('s1', 3).did('send s1 3..3', 'send s2 3..3');
    assert.deepEqual(ends, ['confirmed']);
  });

  it('shares the next frame with all checks that begin while a frame is in flight', () => {
    const harness = withStreams();
    const ends = [read(harness), read(harness), read(harness)];
    harness.skip().ack('s1', 1).did('send s1 2..1');
    assert.deepEqual(ends, [['confirmed'], [], []]);
    harness.ack('s1', 1).did();
    assert.deepEqual(ends.flat(), ['confirmed', 'confirmed', 'confirmed']);
  });

  it('is not confirmed by the ack of another incarnation', () => {
    const harness = withStreams();
    const ends = read(harness);
    harness.ack('s1', 1, { bootId: 's1/2' });
    assert.deepEqual(ends, []);
  });

  it('ends if a secondary rejects its frame because of a newer master', () => {
    const harness = withStreams();
    const ends = read(harness);
    harness.rejectStale('s1', 2);
    assert.deepEqual(ends, ['fenced']);
  });

  it('falls back to heartbeats while the acks are delayed', () => {
    const harness = withStreams();
    const ends = read(harness);
    harness.skip().wakesAt(FALLBACK_AT).tick(FALLBACK_AT).did('heartbeat s1', 'heartbeat s2');
    harness.report('s1', 1, COMPLETE);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('falls back to heartbeats for a later check, although an earlier one was confirmed in time', () => {
    const harness = withStreams();
    read(harness);
    read(harness);
    harness.ack('s1', 1).skip().tick(FALLBACK_AT).did();
    harness.tick(FALLBACK_AT + HEARTBEAT_FALLBACK_MS).did('heartbeat s1', 'heartbeat s2');
  });

  it('sends nothing more after its deadline', () => {
    const harness = withStreams();
    read(harness, START + 1);
    read(harness, START + 1);
    harness.skip().tick(FALLBACK_AT).ack('s1', 1).did();
  });

  it('sends no frame to a secondary that is incomplete or not Healthy', () => {
    const harness = new MasterHarness().allUp().tick(ROUND_MS);
    harness.report('s1', 0, { isLogMatched: true }).report('s2', 0, COMPLETE);
    harness
      .tick(2 * ROUND_MS)
      .miss('s2')
      .skip();
    read(harness);
    harness.did();
  });

  it('does not wait for the linger time of entries that no append waits for', () => {
    const harness = withStreams({ linger: LINGER }).append('b').ack('s1', 2).ack('s2', 2);
    harness.append('c').skip();
    read(harness);
    harness.did('send s1 3..3');
  });

  it('prefers the secondary that has confirmed the previous check', () => {
    const harness = withStreams({ linger: LINGER });
    read(harness);
    harness.ack('s2', 1).ack('s1', 1).skip();
    read(harness);
    // s1 hangs, so the spare s2 gets its frame after the linger time.
    harness.did('send s1 2..1').tick(START + LINGER.awaitedMs);
    harness.did('send s2 2..1').ack('s2', 1);
    read(harness);
    harness.did('send s2 2..1');
  });
});
