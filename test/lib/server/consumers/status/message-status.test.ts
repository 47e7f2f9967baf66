/** The rare cases of a message's status, and when it is sent. `message-status-model.test.ts` has the rest. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import {
  ConsumerHarness,
  consumerOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  consuming,
  electedWith,
  RequestHarness,
} from '../../../../../harness/server/consumers/request-harness.ts';
import { MAJORITY_WAIT_MS } from '../../../../../src/lib/protocol/consumers/limits.ts';
import { runRead } from '../../../../../src/lib/server/consumers/access.ts';
import { MeteredLog } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { readMessageStatus } from '../../../../../src/lib/server/consumers/status/message-status.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';

function readState(harness: ConsumerHarness, seq: number): string {
  const status = harness.readStatus(seq);
  return 'problem' in status ? status.problem : status.state;
}

function request(harness: RequestHarness, seq: number): RequestHarness {
  const read = readMessageStatus('c', seq, harness.time)(new MeteredLog(harness.node.log));
  runRead(harness.node, read, harness.now, (outcome) =>
    harness.outcomes.push('problem' in outcome ? outcome.problem : outcome.state),
  );
  return harness;
}

/** The master has applied the ack of message 1, and no other member has it. */
function withUnreplicatedAck(): RequestHarness {
  const harness = consuming(1);
  assert.equal(harness.begin({ ack: harness.take(), max: 0 }).step(), null);
  return harness;
}

/** A new master with a message of each of 100 keys in flight, and one more of each blocked. All are on disk. */
function withColdKeys() {
  const cold = new CachingColdLog(10, 10, 1);
  const tags = Array.from({ length: 200 }, (_, index) => `k:${index % 100}`);
  const harness = new ConsumerHarness(cold).append(tags).append(1).put({ orderBy: 'k:' });
  harness.pull();
  return { cold, harness: harness.takeOver() };
}

describe('the status of a message', () => {
  it('is in-flight until the ack has found the next message of its key', () => {
    const harness = consumerOf(['k:a', 'k:a'], { orderBy: 'k:' }).delivers(1);
    const { consumer, now, time } = harness;
    const ack = [harness.id(1)];
    const settled = consumer.settle({ ack, nack: [], extend: [], release: [] }, now, time);
    assert.deepEqual([readState(harness, 1), readState(harness, 2)], ['in-flight', 'blocked']);
    harness.run((log) => consumer.applyAcks(settled, 2, log));
    assert.deepEqual([readState(harness, 1), readState(harness, 2)], ['finished', 'ready']);
  });

  it('is pending although a new filter does not match it', () => {
    const harness = consumerOf(['x', 'x']);
    harness.pull(1);
    harness.setFilter([['y']]);
    assert.deepEqual([readState(harness, 1), readState(harness, 2)], ['in-flight', 'not-matched']);
  });

  it('loads one block and makes no search, once a new master has read the keys', () => {
    const { cold, harness } = withColdKeys();
    assert.equal(readState(harness, 200), 'blocked');
    const before = { ...cold.work };
    assert.equal(readState(harness, 150), 'blocked');
    assert.deepEqual(cold.work, { ...before, prefetches: before.prefetches + 1 });
  });

  it('is an error instead of finished if the key of an open message cannot be read', () => {
    const { cold, harness } = withColdKeys();
    cold.isOutOfFiles = true;
    assert.throws(() => harness.readStatus(200), DamagedError);
    cold.isOutOfFiles = false;
    assert.equal(readState(harness, 200), 'blocked');
  });
});

describe('a request for the status of a message', () => {
  it('waits until a majority has the ack and the entry, and has confirmed the master', () => {
    request(withUnreplicatedAck(), 1).beat().ended().replicate().ended('finished');
    request(withUnreplicatedAck().replicate(), 1).ended().beat().ended('finished');
    // A failover could replace this entry, and the consumer would deliver the other one.
    const harness = consuming(0, { from: 2 });
    harness.append('uncommitted', 1);
    request(harness, 1).tick(harness.now).reply('a', 0).tick(harness.now).reply('a', 0);
    harness.ended().replicate().ended('finished');
  });

  it('confirms a problem too', () => {
    request(electedWith(1), 1).ended().beat().ended('no-such-consumer');
    request(consuming(1), 2).ended().beat().ended('no-such-message');
  });

  it('fails if the master is deposed', () => {
    request(withUnreplicatedAck().replicate(), 1).heartbeat(9).ended('fenced');
    request(new RequestHarness().tick(0).heartbeat(2), 1).ended('not-master');
  });

  it('fails if no majority stores the entry in time', () => {
    const harness = consuming(0);
    harness.append('uncommitted', 1);
    request(harness, 1);
    for (const end = harness.now + MAJORITY_WAIT_MS; harness.now < end;)
      harness.tick(harness.now + 1000).reply('a', 0);
    harness.ended('not-replicated');
  });

  it('is rejected if too many requests wait', () => {
    const harness = consuming(3);
    for (const seq of [1, 2, 3]) request(harness, seq);
    harness.ended('overloaded').beat().ended('waiting', 'waiting');
  });
});
