import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  consuming,
  type RequestHarness,
  type TestPull,
} from '../../../../../harness/server/consumers/request-harness.ts';
import { DEAD_MAX, OPEN_MAX } from '../../../../../src/lib/protocol/consumers/limits.ts';
import { runCommand } from '../../../../../src/lib/server/consumers/access.ts';
import { deleteConsumer } from '../../../../../src/lib/server/consumers/commands.ts';
import type { Consumer } from '../../../../../src/lib/server/consumers/consumer.ts';
import { getCoordinator } from '../../../../../src/lib/server/consumers/coordinator.ts';
import type { PullWait } from '../../../../../src/lib/server/consumers/delivery/pull.ts';
import { Paused } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { explainStop } from '../../../../../src/lib/server/consumers/status/warnings.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';
import type { Prepare } from '../../../../../src/lib/server/core/rpc.ts';

const NOTHING = { expired: [], superseded: [], skipped: 0, isStopped: false };
const LONG = { deadline: 99_000 };

const getProblem = (pull: TestPull) => (pull.step() as { problem?: string }).problem;
const getConsumer = ({ master }: RequestHarness) => getCoordinator(master).get('c') as Consumer;

/** Begins the wait that the next step returns. Returns a function that counts its wakes. */
function beginWait(pull: TestPull): () => number {
  let wakes = 0;
  assert.ok(pull.core.beginWait(pull.step() as PullWait, () => ++wakes));
  return () => wakes;
}

describe('a pull', () => {
  it('takes up to max messages, or as many as fit, and responds when a majority has them', () => {
    const harness = consuming(5);
    const [first, second] = [harness.begin({ max: 2 }), harness.begin()];
    second.onAdd = () => false;
    assert.deepEqual([first.step(), second.step()], [null, null]);
    assert.deepEqual([first.seqs, second.seqs], [[1, 2], [3]]);
    assert.equal(first.core.lastTaken?.seq, 2);
    first.confirm();
    harness.ended().replicate().ended(NOTHING);
  });

  it('warns at the limit of pending messages, and does not report a stop', () => {
    const harness = consuming(OPEN_MAX, { maxInFlight: 10_000 });
    for (let ids = harness.take({ max: 10_000 }); ids.length > 0;)
      ids = harness.take({ max: 10_000, snooze: ids.map((id) => ({ id, retryMs: 60_000 })) });
    harness.begin({ max: 0 }).confirm();
    harness.replicate().ended({ ...NOTHING, warning: explainStop(0, OPEN_MAX, 0) });
  });

  it('reports a stop at the limit of dead letters without a warning', () => {
    const harness = consuming(DEAD_MAX, { maxInFlight: DEAD_MAX, maxAttempts: 1 });
    const nack = harness.take({ max: DEAD_MAX }).map((id) => ({ id, error: '', retryMs: null }));
    harness.begin({ max: 0, nack }).confirm();
    harness.replicate().ended({ ...NOTHING, isStopped: true });
  });

  it('waits for a majority even if its settlement changes nothing', () => {
    const harness = consuming(1);
    const ack = harness.take();
    harness.take({ ack });
    const pull = harness.begin({ ack, max: 0 });
    assert.equal(pull.core.needsStep, false);
    pull.confirm();
    harness.ended().replicate().ended(NOTHING);
  });

  it('is woken before a newer pull, so that a snoozed message goes to another worker', () => {
    const harness = consuming(1);
    const snooze = harness.take().map((id) => ({ id, retryMs: 10 }));
    const other = harness.begin({}, LONG);
    harness.now += 1;
    const snoozer = harness.begin({ snooze }, LONG);
    const woken: TestPull[] = [];
    for (const pull of [snoozer, other])
      pull.core.beginWait(pull.step() as PullWait, () => woken.push(pull));
    harness.tick(harness.now + 10);
    assert.deepEqual([woken.indexOf(other), woken.indexOf(snoozer)], [0, 1]);
  });

  it('takes up to max from a backlog, but only maxAfterWait once it has waited', () => {
    const harness = consuming(2);
    const poll = { ...LONG, maxAfterWait: 1 };
    const [first, second] = [harness.begin({ max: 9 }, poll), harness.begin({ max: 9 }, poll)];
    assert.deepEqual([first.step(), first.seqs], [null, [1, 2]]);
    beginWait(second);
    for (const text of ['m3', 'm4']) harness.append(text);
    harness.replicate();
    assert.deepEqual([second.step(), second.seqs], [null, [3]]);
  });

  it('stops collecting after a tenth of the ack timeout', () => {
    const harness = consuming(5, { ackTimeoutMs: 1000 });
    const pull = harness.begin();
    assert.throws(() => pull.step(1), Paused);
    harness.now += 100;
    assert.throws(() => pull.step(1), Paused);
    harness.now += 1;
    assert.deepEqual([pull.step(), pull.seqs], [null, [1, 2]]);
  });

  it('adds no timed-out message to those that it took before a pause', () => {
    const harness = consuming(3, { ackTimeoutMs: 1000 });
    harness.take({ max: 1 });
    harness.now += 990;
    const pull = harness.begin();
    assert.throws(() => pull.step(1), Paused);
    harness.take({ max: 1 });
    harness.now += 20;
    assert.deepEqual([pull.step(), pull.seqs], [null, [2]]);
  });

  it('returns the messages before a damaged one, and fails only if that is the first', () => {
    const harness = consuming(3);
    const [first, second] = [harness.begin(), harness.begin()];
    first.onAdd = ({ seq }) => {
      if (seq === 2) throw new DamagedError(2, 2, 'bad checksum');
      return true;
    };
    second.onAdd = first.onAdd;
    assert.deepEqual([first.step(), first.seqs], [null, [1]]);
    assert.throws(() => second.step(), DamagedError);
  });

  it('takes nothing for a worker that has disconnected', () => {
    const pull = consuming(1).begin();
    pull.isGone = true;
    assert.deepEqual([pull.step(), pull.seqs], [null, []]);
  });

  it('costs no attempt if it is undone, and leaves its skipped messages to the next pull', () => {
    const harness = consuming(3);
    getConsumer(harness).retention.dropBefore(2);
    for (let round = 0; round < 2; round += 1) {
      const pull = harness.begin();
      pull.step();
      pull.confirm();
      harness.replicate().ended({ ...NOTHING, skipped: 1 });
      assert.deepEqual(
        pull.taken.map(({ attempt }) => attempt),
        [1, 1],
      );
      pull.core.undo(harness.now);
    }
  });

  it('fails if its consumer is deleted or its master deposed, and then changes nothing', () => {
    const harness = consuming(1);
    const [first, second] = [harness.begin(), harness.begin()];
    first.step();
    const consumer = getConsumer(harness);
    runCommand(harness.node, deleteConsumer('c'), harness.now, () => {});
    assert.equal(getProblem(second), 'no-such-consumer');
    harness.heartbeat(9);
    assert.equal(getProblem(second), 'fenced');
    first.confirm().core.undo(harness.now);
    harness.ended('fenced');
    assert.equal(consumer.inFlight, 1);
  });

  it('applies its acks at a stopping master, but takes nothing', () => {
    const harness = consuming(2, { orderBy: 'k:' });
    const ack = harness.take({ max: 1 });
    const [settling, taking] = [harness.begin({ ack, max: 0 }), harness.begin()];
    harness.master.stop(harness.now, 1000);
    assert.deepEqual([settling.core.needsStep, settling.step()], [true, null]);
    assert.deepEqual([getProblem(taking), getConsumer(harness).inFlight], ['shutting-down', 0]);
  });
});

describe('a long poll', () => {
  it('waits for the next seq or match, or only for a settlement if the consumer is at its limit', () => {
    assert.deepEqual(consuming(0).begin({}, LONG).step(), { ...LONG, entry: 1 });
    const filtered = consuming(2, { tags: [['x']] });
    assert.deepEqual(filtered.begin({}, LONG).step(), {
      ...LONG,
      entry: getConsumer(filtered).matches.filter,
    });
    const harness = consuming(2, { maxInFlight: 1 });
    const ack = harness.take();
    const pull = harness.begin({}, LONG);
    assert.deepEqual(pull.step(), { ...LONG, entry: null });
    const countWakes = beginWait(pull);
    harness.take({ ack, max: 0 });
    pull.core.endWait();
    assert.deepEqual([countWakes(), pull.step(), pull.seqs], [1, null, [2]]);
  });

  it('returns at its deadline, and at once with expired or skipped messages', () => {
    const harness = consuming(1);
    assert.equal(
      harness.begin({ extend: [{ prefix: 'x', seq: 1, serial: 1 }] }, LONG).step(),
      null,
    );
    assert.equal(harness.begin({}, { deadline: harness.now }).step(), null);
    getConsumer(harness).retention.dropBefore(2);
    assert.equal(harness.begin({}, LONG).step(), null);
  });

  it('does not begin to wait if another request has released a message since its step', () => {
    const harness = consuming(1);
    const release = harness.take();
    const pull = harness.begin({}, LONG);
    const wait = pull.step() as PullWait;
    harness.take({ release, max: 0 });
    assert.equal(pull.core.beginWait(wait, assert.fail), false);
  });

  it('is ended by its name, and then takes nothing', () => {
    const harness = consuming(1);
    const release = harness.take();
    const [ended, other] = ['p', 'q'].map((name) => harness.begin({}, { ...LONG, name })) as [
      TestPull,
      TestPull,
    ];
    const wait = ended.step() as PullWait;
    const counts = [ended, other].map(beginWait);
    for (const ends of ['unknown', 'p']) harness.begin({ max: 0 }, { deadline: 0, ends });
    assert.deepEqual(
      counts.map((count) => count()),
      [1, 0],
    );
    assert.equal(ended.core.beginWait(wait, assert.fail), false);
    harness.take({ release, max: 0 });
    assert.deepEqual([ended.step(), ended.seqs], [null, []]);
    ended.core.finish();
    assert.deepEqual([...getConsumer(harness).polls.keys()], ['q']);
  });
});

describe('a leadership transfer', () => {
  /** Whether the master accepts the prepare of its successor `a`. */
  const isOffered = (harness: RequestHarness) => {
    harness.tick(harness.now + 5);
    const { leadership } = harness.master;
    return harness.prepareFrom('a', 9, { handover: leadership as Prepare }) === null;
  };

  it('makes pulls wait until it fails', () => {
    const harness = consuming(1);
    harness.handOver('c');
    const pull = harness.begin();
    const wait = pull.step() as PullWait;
    const countWakes = beginWait(pull);
    while (harness.node.isHandingOver) harness.tick(harness.now + 1000).beat();
    assert.deepEqual([countWakes(), pull.core.beginWait(wait, assert.fail)], [1, false]);
    assert.deepEqual([pull.step(), pull.seqs], [null, [1]]);
  });

  it('is offered only when the taken messages are sent', () => {
    const harness = consuming(2);
    const pull = harness.begin();
    assert.throws(() => pull.step(1), Paused);
    harness.handOver('a');
    assert.deepEqual([pull.step(), pull.seqs], [null, [1]]);
    pull.confirm();
    assert.equal(isOffered(harness.replicate()), false);
    pull.core.finish();
    assert.equal(isOffered(harness), true);
  });

  it('is offered only when a majority has the release of unsent messages', () => {
    const harness = consuming(2);
    const pull = harness.begin();
    pull.step();
    harness.replicate().handOver('a');
    pull.core.undo(harness.now);
    assert.equal(isOffered(harness), false);
    assert.equal(isOffered(harness.replicate()), true);
  });
});

it('a pull reports the ack of a dead letter that has been retried as ignored', () => {
  const harness = consuming(1);
  const pull = harness.begin();
  pull.step();
  const consumer = getConsumer(harness);
  const nack = pull.taken.map((id) => ({ id, error: 'e', retryMs: null, isPermanent: true }));
  harness.begin({ nack, max: 0 });
  assert.equal(consumer.retry([1], 0), 1);
  harness.begin({ ack: pull.taken, max: 0 }).confirm();
  harness.replicate().ended({ ...NOTHING, expired: pull.taken, ignored: pull.taken });
});

it('a pull lists the dead and delayed messages that it discards, and no ack of a worker', () => {
  const harness = consuming(4);
  const ids = harness.take({ max: 4 });
  const failure = { error: 'e', retryMs: 9000 };
  const nack = ids.slice(1).map((id) => ({ id, ...failure, isPermanent: id.seq === 2 }));
  harness.begin({ nack, max: 0 });
  // Seqs 2 and 3 get the ids that a listing shows, and seq 4 a late ack.
  const ack = ids.map((id) => ([2, 3].includes(id.seq) ? { ...id, serial: id.serial + 1 } : id));
  assert.deepEqual(harness.begin({ ack, max: 0 }).core.discarded, [2, 3]);
  assert.deepEqual(harness.begin({ ack, max: 0 }).core.discarded, []);
});
