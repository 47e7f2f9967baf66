/** The room in a log that has reached `logBytesMax`. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settingsOf } from '../../../../harness/server/consumers/consumer-harness.ts';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { getCoordinator } from '../../../../src/lib/server/consumers/coordinator.ts';
import { deriveIdempotencyKey } from '../../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import { READY } from '../../../../src/lib/server/consumers/table/state.ts';
import { FULL_LOG_INTERVAL_MS } from '../../../../src/lib/server/core/log-limit.ts';
import { KEEP_ALL, type RetentionLimits } from '../../../../src/lib/server/core/retention.ts';

describe('a full log', () => {
  it('has `overflowBytesMax` more for the results of a consumer with holdRetention', () => {
    const harness = new MasterHarness({ names: [], logBytesMax: 16, overflowBytesMax: 100 });
    const { master } = harness.allUp().append([...'ab']);
    getCoordinator(master).put('c', settingsOf({ holdRetention: true }), 'IDIDIDIDIDID', 0);
    const { state } = getCoordinator(master).get('c') ?? assert.fail();
    const keyOf = (seq: number) => deriveIdempotencyKey(state, master.log.epochs, seq);
    for (const seq of [1, 2]) state.open.set(seq, { seq, status: READY } as never);
    for (const options of [{}, { key: 'other' }, { key: keyOf(3) }])
      assert.match(harness.tryAppend('x', options), /"log-full","limit":16,/);
    harness.expectAppend('seq 3 acked', 'x'.repeat(40), { key: keyOf(1) });
    assert.match(harness.tryAppend('x', { key: keyOf(2) }), /"log-full","limit":116,/);
  });

  it('has room again once the keys are trimmed with their messages', () => {
    const retention = { messages: 1, bytes: 0, ms: 0 };
    const harness = new MasterHarness({ names: [], logBytesMax: 3 * 37, retention }).allUp();
    for (const key of 'abc') harness.append(key, { key });
    assert.match(harness.tryAppend('d', { key: 'd' }), /log-full/);
    harness.tick(1000).expectAppend('seq 4 acked', 'd', { key: 'd' });
    harness.expectAppend('seq 5 acked', 'e', { key: 'e' });
  });
});

/** It counts as 100 bytes. */
const MESSAGE = 'x'.repeat(93);

/** A master whose log has room for 8 messages. */
function startMaster(
  retention: Partial<RetentionLimits>,
  isLogLimitDerived = false,
  names: string[] = [],
) {
  const limits = { logBytesMax: 800, isLogLimitDerived, overflowBytesMax: 200 };
  return new MasterHarness({ names, ...limits, retention: { ...KEEP_ALL, ...retention } }).allUp();
}

function hold({ master }: MasterHarness): void {
  getCoordinator(master).put('c', settingsOf({ holdRetention: true }), 'IDIDIDIDIDID', 0);
}

/** Appends up to 100 messages, one per ms, and returns how many were accepted before the first 507. */
function fill(harness: MasterHarness, { hasKeys = false, acking = [] as string[] } = {}): number {
  for (let count = 0; count < 100; count += 1) {
    const options = hasKeys ? { key: `${count}`.padStart(72, 'k') } : {};
    if (harness.tryAppend(MESSAGE, options).includes('log-full')) return count;
    for (const name of acking) harness.ack(name, harness.master.length);
    harness.tick(harness.now + 1);
  }
  return 100;
}

function listEvents({ logEvents }: MasterHarness, name: string) {
  return logEvents.filter(({ event }) => event === name).map(({ fields }) => fields);
}

describe('a derived limit', () => {
  for (const retention of [{ bytes: 2000 }, { messages: 20 }, { ms: 20 }])
    for (const hasKeys of [false, true])
      it(`does not undercut ${JSON.stringify(retention)}, ${hasKeys ? 'with' : 'without'} keys`, () => {
        const harness = startMaster(retention, true);
        assert.equal(fill(harness, { hasKeys }), 100);
        // A pass is due after a quarter of the limit, long before its interval is over.
        const { start, length } = harness.master.log;
        assert(length - start >= 19 && length - start < 25, `${start}..${length}`);
      });

  it('applies without retention', () => {
    assert.equal(fill(startMaster({}, true)), 8);
  });

  it('applies to a hold, also if most bytes are keys', () => {
    for (const [hasKeys, expected] of [
      [false, 8],
      [true, 4],
    ] as const) {
      const harness = startMaster({ messages: 1 }, true);
      hold(harness);
      assert.equal(fill(harness, { hasKeys }), expected);
    }
  });

  it('lets a hold exceed a larger retention by about a quarter of the limit, and results by the overflow', () => {
    const harness = startMaster({ messages: 20 }, true);
    hold(harness);
    assert.equal(fill(harness), 25);
    const { master } = harness;
    const { state } = getCoordinator(master).get('c') ?? assert.fail();
    const keyOf = (seq: number) => deriveIdempotencyKey(state, master.log.epochs, seq);
    for (const seq of [1, 2]) state.open.set(seq, { seq, status: READY } as never);
    harness.expectAppend('seq 26 acked', MESSAGE, { key: keyOf(1) }).tick(FULL_LOG_INTERVAL_MS * 2);
    assert.match(harness.tryAppend(MESSAGE, { key: keyOf(2) }), /"log-full","limit":2700,/);
    assert.match(`${listEvents(harness, 'log-full')[1]?.advice}`, /MAX_OVERFLOW_BYTES is derived/);
  });

  it('applies while a secondary lags, until it has caught up', () => {
    const harness = startMaster({ messages: 20 }, true, ['s1', 's2']);
    assert.equal(fill(harness, { acking: ['s1'] }), 25);
    harness.ack('s2', 25).tick(200);
    assert.equal(fill(harness, { acking: ['s1', 's2'] }), 100);
  });

  it('logs `log-over-limit` each time the log has grown by an eighth', () => {
    const harness = startMaster({ messages: 12 }, true);
    fill(harness);
    const sizes = listEvents(harness, 'log-over-limit').map(({ used }) => used);
    assert.deepEqual(sizes, [900, 1100, 1300, 1500]);
  });
});

describe('the event `log-full`', () => {
  const causeOf = (harness: MasterHarness) => {
    const [{ used, limit, advice, ...cause } = assert.fail()] = listEvents(harness, 'log-full');
    assert.deepEqual([used, limit], [800, 800]);
    assert.match(`${advice}`, /507: raise MAX_LOG_BYTES; or .+\. .* raise the limit first/);
    return cause;
  };

  for (const [cause, retention] of [
    ['no-retention', {}],
    ['retention', { messages: 20 }],
    ['burst', { messages: 1 }],
  ] as const)
    it(`has the cause ${cause}`, () => {
      const harness = startMaster(retention);
      assert.equal(fill(harness.tick(1)), 8);
      assert.deepEqual(causeOf(harness), { cause });
    });

  it('names the consumers that hold the log', () => {
    const harness = startMaster({ messages: 1 });
    hold(harness);
    fill(harness);
    assert.deepEqual(causeOf(harness), { cause: 'hold', heldBy: ['c'] });
  });

  it('names the secondaries that delay the trim', () => {
    const harness = startMaster({ messages: 1 }, false, ['s1', 's2']);
    fill(harness, { acking: ['s1'] });
    assert.deepEqual(causeOf(harness), { cause: 'secondary', lagging: ['s2'] });
  });

  it('names unavailable secondaries if the commit needs them', () => {
    const retention = { ...KEEP_ALL, messages: 1 };
    const harness = new MasterHarness({
      logBytesMax: 800,
      quorumAppend: false,
      retention,
    }).noneUp();
    fill(harness);
    assert.deepEqual(causeOf(harness), { cause: 'secondary', lagging: ['s1', 's2'] });
  });

  it('is logged at most once in 10 s', () => {
    const harness = startMaster({});
    fill(harness);
    const fullAt = harness.now;
    const counts = [0, FULL_LOG_INTERVAL_MS - 1, FULL_LOG_INTERVAL_MS].map(
      (ms) => listEvents(harness.at(fullAt + ms).append(MESSAGE), 'log-full').length,
    );
    assert.deepEqual(counts, [1, 1, 2]);
  });
});

describe('the state of a full log', () => {
  const stateOf = ({ master, now }: MasterHarness) => [
    master.status(),
    master.explainFullLog(now)?.cause,
  ];
  /** Eight messages leave room for a smaller one. */
  const start = (retention = {}) =>
    new MasterHarness({
      names: [],
      logBytesMax: 880,
      retention: { ...KEEP_ALL, ...retention },
    }).allUp();

  it('outlasts a pause of the producers, and ends with a trim', () => {
    const harness = start({ ms: 3_600_000 });
    fill(harness);
    assert.deepEqual(stateOf(harness.tick(1000).tick(1_800_000)), ['degraded', 'retention']);
    assert.equal(harness.master.writeRejection(), null);
    assert.deepEqual(stateOf(harness.tick(7_200_000)), ['ok', undefined]);
  });

  it('ends when an append fits', () => {
    const harness = start();
    fill(harness);
    assert.deepEqual(stateOf(harness.append('x')), ['ok', undefined]);
  });

  it('neither begins nor ends with an oversized append', () => {
    const harness = start();
    for (let i = 0; i < 7; i += 1) harness.append(MESSAGE);
    assert.match(harness.tryAppend('x'.repeat(300)), /log-full.*trim the log/);
    assert.match(harness.tryAppend('x'.repeat(900)), /log-full.*send a smaller append/);
    assert.deepEqual(stateOf(harness), ['ok', undefined]);
    fill(harness);
    assert.deepEqual(stateOf(harness.append('x'.repeat(900))), ['degraded', 'no-retention']);
  });

  it('follows the cause without an append', () => {
    const harness = start({ ms: 60_000 });
    hold(harness);
    fill(harness);
    assert.deepEqual(stateOf(harness.tick(1000)), ['degraded', 'retention']);
    assert.deepEqual(stateOf(harness.tick(200_000)), ['degraded', 'hold']);
  });

  it('has a size, but no limit by default', () => {
    const { master } = new MasterHarness({ names: [] }).allUp().append([...'ab']);
    assert.deepEqual([master.sizeBytes, master.sizeLimitBytes], [16, null]);
  });

  it('has the memory as its limit, if a derived limit gives way to retention', () => {
    const limits = { logBytesMax: 800, isLogLimitDerived: true, logMemoryBytesMax: 5000 };
    const limitWith = (messages: number) =>
      new MasterHarness({ names: [], ...limits, retention: { ...KEEP_ALL, messages } }).master
        .sizeLimitBytes;
    assert.deepEqual([limitWith(0), limitWith(20)], [800, 5000]);
  });
});
