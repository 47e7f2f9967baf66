/** The room in a log that has reached `logBytesMax`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deriveKey } from '../../../src/lib/core/consumers/delivery-keys.ts';
import { READY } from '../../../src/lib/core/consumers/state.ts';
import { settingsOf } from './consumers/consumer-harness.ts';
import { MasterHarness } from './master-harness.ts';

describe('a full log', () => {
  it('has `overflowBytesMax` more for the results of a consumer with holdRetention', () => {
    const harness = new MasterHarness({ names: [], logBytesMax: 16, overflowBytesMax: 100 });
    const { master } = harness.allUp().append([...'ab']);
    master.putConsumer('c', settingsOf({ holdRetention: true }), 'IDIDIDIDIDID', 0);
    const { state } = master.consumers.get('c') ?? assert.fail();
    const keyOf = (seq: number) => deriveKey(state, master.log.epochs, seq);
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
