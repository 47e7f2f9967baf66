/** `RETAIN_MESSAGES` and `RETAIN_BYTES` wait for every consumer, and the master says for which. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  consumerOf,
  repeat,
  settingsOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { MasterHarness } from '../../../../../harness/server/core/master-harness.ts';
import type { SettingsRequest } from '../../../../../src/lib/protocol/consumers/settings.ts';
import { getCoordinator } from '../../../../../src/lib/server/consumers/coordinator.ts';
import { WORK_MAX } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { WARNING_INTERVAL_MS } from '../../../../../src/lib/server/consumers/status/warnings.ts';
import { KEEP_ALL, type RetentionLimits } from '../../../../../src/lib/server/core/retention.ts';

const ONLY_X = { tags: [['x']] };

describe('a limit by count or size', () => {
  it('waits at the first unfinished match, until it is acknowledged', () => {
    const harness = consumerOf(['', '', 'x', ''], ONLY_X);
    assert.equal(harness.trimByCount(5), 3);
    harness.has({ skipped: 0 }).delivers(3);
    assert.equal(harness.trimByCount(5), 3);
    assert.equal(harness.ack(3).trimByCount(5), 5);
  });

  it('drops only the messages that age or a trim removes', () => {
    const harness = consumerOf(6);
    assert.equal(harness.trimByCount(6, 3), 3);
    harness.has({ skipped: 2 }).delivers(3, 4, 5, 6);
  });

  it('names no consumer that only lacks matches, although another one holds the log', () => {
    const harness = consumerOf(6, ONLY_X).put({ holdRetention: true }, 'holder');
    harness.trimByCount(6);
    assert.deepEqual(harness.coordinator.trimGate.listHolders(6, 1), ['holder']);
  });

  it('names no consumer that is still searching for its next match', () => {
    const length = 2.5 * WORK_MAX;
    const harness = consumerOf(repeat(length, 'x'), ONLY_X);
    harness.trimByCount(length, length - 1);
    assert.equal(harness.coordinator.holdWarning, undefined);
  });

  it('names a consumer with holdRetention before one that only waits with it', () => {
    const harness = consumerOf(6).put({ holdRetention: true, from: 3 }, 'holder');
    harness.trimByCount(6, 5);
    assert.match(
      harness.coordinator.holdWarning ?? '',
      /^retention waits for the consumer holder,/,
    );
  });
});

describe('a master whose retention waits', () => {
  /** Five messages, and a consumer `stuck` without workers. */
  function masterWith(limits: Partial<RetentionLimits>, settings: SettingsRequest = {}) {
    const retention = { ...KEEP_ALL, ...limits };
    const harness = new MasterHarness({ names: [], retention, logBytesMax: 40 }).allUp();
    const coordinator = getCoordinator(harness.master);
    coordinator.put('stuck', settingsOf(settings), 'ID', 0);
    harness.append([...'abcde']);
    const countWarnings = () =>
      harness.logEvents.filter(({ event }) => event === 'consumer-holds-log').length;
    return { harness, coordinator, countWarnings, log: harness.master.log };
  }

  for (const limits of [{ messages: 2 }, { bytes: 16 }]) {
    it(`keeps the messages with ${JSON.stringify(limits)}, and logs that once`, () => {
      const { harness, coordinator, countWarnings, log } = masterWith(limits);
      for (const now of [1000, 2000, 2 * WARNING_INTERVAL_MS]) harness.tick(now);
      assert.deepEqual([log.start, countWarnings()], [1, 1]);
      assert.match(
        coordinator.holdWarning ?? '',
        /"replicated-log consumers pending stuck".*"replicated-log consumers delete stuck"/,
      );
    });
  }

  it('ends the wait and the warning at RETAIN_MS', () => {
    const { harness, coordinator, log } = masterWith({ messages: 2, ms: 5000 });
    for (let now = 0; now < 5000; now += 500) harness.tick(now);
    assert.equal(log.start, 1);
    for (let now = 5000; now <= 8000; now += 500) harness.tick(now);
    assert.deepEqual([log.start, coordinator.holdWarning], [6, undefined]);
  });

  it('ends the wait and the warning when the consumer is deleted', () => {
    const { harness, coordinator, log } = masterWith({ messages: 2 });
    harness.tick(1000);
    coordinator.delete(coordinator.get('stuck') ?? assert.fail());
    harness.tick(2000);
    assert.deepEqual([log.start, coordinator.holdWarning], [4, undefined]);
  });

  it('names every holder in a 507, also before the first pass of retention', () => {
    const { harness, coordinator } = masterWith({ messages: 2 });
    coordinator.put('other', settingsOf(), 'OTHER', 0);
    coordinator.put('idle', settingsOf(ONLY_X), 'IDLE', 0);
    assert.match(
      harness.tryAppend('too much'),
      /"heldBy":\["stuck","other"\].*oldest messages of stuck, other .*consumers delete NAME/,
    );
  });

  it('lets a trim drop the messages', () => {
    const { harness, log } = masterWith({ messages: 2 });
    harness.tick(1000);
    const ends: (readonly string[])[] = [];
    harness.master.requestTrim(3, 5000, 1000, (heldBy) => ends.push(heldBy));
    harness.tick(1000);
    assert.deepEqual([log.start, ends], [3, [[]]]);
  });

  it('warns about a held delay only a whole RETAIN_MS after its end', () => {
    const settings = { holdRetention: true, delayMs: 3000 };
    const { harness, countWarnings, log } = masterWith({ ms: 2000 }, settings);
    for (let now = 0; now < 5000; now += 500) harness.tick(now);
    assert.deepEqual([log.start, countWarnings()], [1, 0]);
    for (let now = 5000; now <= 7000; now += 500) harness.tick(now);
    assert.deepEqual([log.start, countWarnings()], [1, 1]);
  });
});
