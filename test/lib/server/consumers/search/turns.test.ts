/** Order keys take turns: how many deliveries start before the message of a key without a backlog. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import {
  ConsumerHarness,
  consumerOf,
  type Delivery,
  repeat,
  seqsOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { isWhole } from '../../../../../harness/support/depth.ts';
import {
  TURN_KEYS_MAX,
  TURN_RELEASES_MAX,
} from '../../../../../src/lib/protocol/consumers/limits.ts';
import type { ConsumerSettings } from '../../../../../src/lib/protocol/consumers/settings.ts';
import { WORK_MAX } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';
import { seededRandom } from '../../../../../src/lib/server/runtime/random.ts';

const ORDERED = { orderBy: 'k:' };
const SEEDS = isWhole ? 12 : 3;
const BLOCK = 10;
const CACHED_BLOCKS = 8;

/** Handlers that finish in random groups. Checks the order of each key. */
class Handlers {
  readonly harness: ConsumerHarness;
  /** The tag of each started message. */
  readonly started: string[] = [];
  readonly #count: number;
  readonly #random: () => number;
  readonly #tags = [''];
  /** The unfinished seqs of each key. */
  readonly #unfinished = new Map<string, number[]>();
  #running: Delivery[] = [];
  failureRate = 0;

  constructor(harness: ConsumerHarness, count: number, random: () => number) {
    this.harness = harness;
    this.#count = count;
    this.#random = random;
  }

  append(tags: readonly string[]): void {
    for (const tag of tags) {
      if (!this.#unfinished.has(tag)) this.#unfinished.set(tag, []);
      this.#unfinished.get(tag)?.push(this.#tags.push(tag) - 1);
    }
    for (let at = 0; at < tags.length; at += BLOCK) this.harness.append(tags.slice(at, at + BLOCK));
  }

  /** Fills the free slots, and a second later settles all running messages or about half of them. */
  step(): void {
    const { harness } = this;
    const free = this.#count - this.#running.length;
    for (const delivery of free > 0 ? harness.pull(free) : []) {
      const tag = this.#tags[delivery.seq] as string;
      assert.equal(delivery.seq, this.#unfinished.get(tag)?.[0]);
      this.started.push(tag);
      this.#running.push(delivery);
    }
    harness.tick(harness.now + 1000);
    const share = this.#random() < 0.5 ? 1 : 0.5;
    const ended = this.#running.filter(() => this.#random() < share);
    this.#running = this.#running.filter((delivery) => !ended.includes(delivery));
    const ack = ended.filter(() => this.#random() >= this.failureRate);
    const failed = ended.filter((delivery) => !ack.includes(delivery));
    harness.settle({ ack, nack: failed.map((id) => ({ id, error: '', retryMs: 0 })) });
    for (const { seq } of ack) this.#unfinished.get(this.#tags[seq] as string)?.shift();
  }

  runUntil(starts: number): void {
    while (this.started.length < starts) this.step();
  }

  /** How many other messages start before the next one of this key. */
  countStartsBefore(tag: string): number {
    const from = this.started.length;
    while (!this.started.includes(tag, from)) this.step();
    return this.started.indexOf(tag, from) - from;
  }
}

function createColdLog(): CachingColdLog {
  return new CachingColdLog(BLOCK, BLOCK, CACHED_BLOCKS);
}

/** One import after the other. */
function listImports(keys: number, length: number): string[] {
  return Array.from({ length: keys }, (_, key) => repeat(length, `k:${key}`)).flat();
}

function listAlternating(keys: number, length: number): string[] {
  return Array.from({ length: keys * length }, (_, index) => `k:${index % keys}`);
}

function listMixed(keys: number, length: number, random: () => number): string[] {
  return Array.from({ length: keys * length }, () => `k:${Math.floor(random() * keys)}`);
}

/** Acknowledges one message at a time, and returns how many are delivered before `seq`. */
function countAcksBefore(harness: ConsumerHarness, seq: number): number {
  for (let count = 0; ; count += 1) {
    const [delivery] = harness.pull(1) as [Delivery];
    if (delivery.seq === seq) return count;
    harness.ack(delivery.seq);
  }
}

/** 100 keys with two messages each take turns. Seq 2 is in flight, 3 is finished, and 5, 7, 9 and so on are ready. */
function beginTurns(): ConsumerHarness {
  const harness = consumerOf(listImports(100, 2), { ...ORDERED, ackTimeoutMs: 1000 });
  countAcksBefore(harness, 2);
  countAcksBefore(harness, 3);
  return harness.ack(3);
}

const BACKLOGS = [listImports, listAlternating, listMixed];

interface Situation {
  readonly isOnDisk?: true;
  readonly settings?: Partial<ConsumerSettings>;
  readonly failureRate?: number;
  readonly hasFailover?: true;
}

const SITUATIONS: Record<string, Situation> = {
  'in memory': {},
  'on disk': { isOnDisk: true },
  'after a failover': { isOnDisk: true, hasFailover: true },
  'at maxPerMinute': { settings: { maxPerMinute: 60 } },
  'at maxPerKeyPerMinute': { settings: { maxPerKeyPerMinute: 60 } },
  'while all other keys fail': { failureRate: 1 },
  'while half of the attempts fail on disk': { isOnDisk: true, failureRate: 0.5 },
};

describe('the first message of another key', () => {
  it('starts within 3 × (keys + handlers) starts, in every situation', () => {
    for (const [name, situation] of Object.entries(SITUATIONS)) {
      for (let seed = 1; seed <= SEEDS; seed += 1) {
        const random = seededRandom(seed);
        const keys = 2 + Math.floor(random() * 40);
        const count = 1 + Math.floor(random() * 16);
        const bound = 3 * (keys + count);
        const harness = new ConsumerHarness(situation.isOnDisk && createColdLog());
        const handlers = new Handlers(harness, count, random);
        handlers.failureRate = situation.failureRate ?? 0;
        const listBacklog = BACKLOGS[seed % BACKLOGS.length] as typeof listMixed;
        handlers.append(listBacklog(keys, 60, random));
        harness.put({ ...ORDERED, maxAttempts: 1000, ackTimeoutMs: 1e6, ...situation.settings });
        // The first key arrives before the workers start, and the others at random times.
        for (const tag of ['k:first', 'k:second', 'k:third']) {
          handlers.append([tag, ...repeat(situation.isOnDisk ? 2 * BLOCK : 0, 'k:0')]);
          if (situation.hasFailover) harness.takeOver();
          const starts = handlers.countStartsBefore(tag);
          assert.ok(
            starts <= bound,
            `${name}, seed ${seed}: ${tag} waited for ${starts} of ${bound}`,
          );
          handlers.runUntil(handlers.started.length + Math.floor(random() * 3 * keys));
        }
      }
    }
  });

  it('starts within 3 × (keys + handlers) starts behind the most keys that take turns', () => {
    for (const listBacklog of BACKLOGS) {
      const random = seededRandom(1);
      const handlers = new Handlers(new ConsumerHarness().put(ORDERED), 50, random);
      handlers.append([...listBacklog(TURN_KEYS_MAX, 10, random), 'k:small']);
      const starts = handlers.countStartsBefore('k:small');
      assert.ok(starts <= 3 * (TURN_KEYS_MAX + 50), `${listBacklog.name}: ${starts} starts`);
    }
  });

  it('starts within the bound if every key is finished before its next message is passed', () => {
    const harness = consumerOf([...listAlternating(TURN_KEYS_MAX, 5), 'k:small'], ORDERED);
    assert.ok(countAcksBefore(harness, 5 * TURN_KEYS_MAX + 1) <= 3 * (TURN_KEYS_MAX + 1));
  });

  it('starts within the bound if a few keys retry without a pause', () => {
    const harness = consumerOf(listImports(50, 1), { ...ORDERED, maxAttempts: 1000 });
    const seqs = Array.from({ length: 3 * 50 }, () => {
      const [{ seq }] = harness.pull(1) as [Delivery];
      if (seq <= 2) harness.nack(seq, 0);
      return seq;
    });
    assert.ok(seqs.includes(50));
  });

  it('is found behind a backlog of a million, in turns of bounded work', () => {
    const harness = new ConsumerHarness().put(ORDERED);
    const batch = repeat(10_000, 'k:a');
    for (let count = 0; count < 100; count += 1) harness.append(batch);
    harness.append(['k:b']);
    let next = 1;
    harness.onTurn = () => {
      assert.ok(
        harness.consumer.state.next - next <= WORK_MAX,
        'one turn has passed too many messages',
      );
      ({ next } = harness.consumer.state);
    };
    const seqs = [1, 2, 3, 4].flatMap(() => {
      const taken = harness.pull(1);
      harness.settle({ ack: taken });
      return seqsOf(taken);
    });
    assert.deepEqual(seqs, [1, 2, 3, 1_000_001]);
  });
});

describe('keys with a backlog', () => {
  it('get equal turns', () => {
    const handlers = new Handlers(new ConsumerHarness().put(ORDERED), 1, seededRandom(1));
    handlers.append(listImports(10, 50));
    handlers.runUntil(200);
    assert.equal(new Set(handlers.started.slice(190)).size, 10);
  });

  it('each get a turn within 4 × (keys + handlers) starts on disk', () => {
    const harness = new ConsumerHarness(createColdLog()).put(ORDERED);
    const handlers = new Handlers(harness, 4, seededRandom(1));
    handlers.append(listImports(30, 200));
    for (const key of [29, 29, 15, 15, 29, 0, 29])
      assert.ok(
        handlers.countStartsBefore(`k:${key}`) <= 4 * (30 + 4),
        `key ${key} has waited too long`,
      );
  });

  it('stay close together on disk, so that a block is loaded only a few times', () => {
    const cold = new CachingColdLog(BLOCK, BLOCK, 24);
    const random = seededRandom(1);
    const handlers = new Handlers(new ConsumerHarness(cold).put(ORDERED), 4, random);
    handlers.append(listMixed(30, 200, random));
    handlers.runUntil(30 * 200);
    const loadsPerBlock = (cold.work.prefetches + cold.work.syncLoads) / ((30 * 200) / BLOCK);
    assert.ok(loadsPerBlock < 4, `${loadsPerBlock} loads for each block`);
  });

  it('load each block at most once to find their next messages', () => {
    const cold = new CachingColdLog(BLOCK, BLOCK, 2);
    const harness = new ConsumerHarness(cold).put(ORDERED);
    const tags = listMixed(12, 50, seededRandom(1));
    new Handlers(harness, 1, seededRandom(1)).append(tags);
    const countLoads = () => cold.work.prefetches + cold.work.syncLoads;
    let loads = 0;
    for (let ack = harness.pull(4); ack.length > 0; ack = harness.pull(4)) {
      const before = countLoads();
      harness.settle({ ack });
      loads += countLoads() - before;
    }
    assert.equal(harness.consumer.state.acked, tags.length);
    assert.ok(loads <= tags.length / BLOCK, `${loads} loads`);
  });

  it('continue up to damage that lies ahead', () => {
    const cold = createColdLog();
    const handlers = new Handlers(new ConsumerHarness(cold).put(ORDERED), 1, seededRandom(1));
    handlers.append(listAlternating(5, 20));
    cold.corrupt(5 * BLOCK + 1);
    handlers.runUntil(5 * BLOCK);
    assert.throws(() => handlers.runUntil(5 * BLOCK + 1), DamagedError);
  });

  it(`are opened ahead only until ${TURN_KEYS_MAX} are ready`, () => {
    const handlers = new Handlers(new ConsumerHarness().put(ORDERED), 50, seededRandom(1));
    handlers.append(listImports(2 * TURN_KEYS_MAX, 5));
    handlers.runUntil(3 * TURN_KEYS_MAX);
    const { size } = handlers.harness.consumer.state.open;
    assert.ok(size >= TURN_KEYS_MAX - 50 && size <= TURN_KEYS_MAX + 51, `${size} are open`);
  });
});

describe('a message that is due again', () => {
  const CAUSES: Record<string, (harness: ConsumerHarness) => unknown> = {
    'a nack': (harness) => harness.nack(2, 500).idle(500),
    'a nack without a delay': (harness) => harness.nack(2, 0),
    'a snooze': (harness) => harness.snooze(2, 500).idle(500),
    'a timeout': (harness) => harness.idle(1000),
    'a retry of a snoozed message': (harness) =>
      harness.snooze(2, 500).retries({ delayed: true }, 1),
    'a retry of a dead letter': (harness) =>
      harness
        .put({ ...ORDERED, maxAttempts: 1 })
        .nack(2)
        .retries({}, 1),
    'a replay of its key': (harness) => harness.ack(2).replay({ from: 2, key: 'k:0' }),
    "a wait for its key's rate": (harness) => {
      harness.put({ ...ORDERED, maxPerKeyPerMinute: 60 }).nack(2, 0);
      countAcksBefore(harness, 2);
      harness.nack(2, 0).pull(1);
      harness.idle(1000);
    },
  };
  for (const [cause, makeDue] of Object.entries(CAUSES)) {
    it(`goes before the waiting keys after ${cause}`, () => {
      const harness = beginTurns();
      makeDue(harness);
      assert.equal(countAcksBefore(harness, 2), 0);
    });
  }

  it('goes first in every round, if one of four deliveries is a retry', () => {
    const harness = consumerOf(listImports(20, 50), { ...ORDERED, maxAttempts: 1000 });
    harness.pull(1);
    for (let count = 0; count < 100; count += 1) {
      assert.equal(countAcksBefore(harness.nack(1, 0), 1), 0);
      harness.settle({ ack: harness.pull(3) });
    }
  });

  it('goes first on disk, also late in a round', () => {
    const harness = new ConsumerHarness(createColdLog()).put({ ...ORDERED, maxAttempts: 1000 });
    new Handlers(harness, 1, seededRandom(1)).append(listImports(50, 20));
    harness.pull(1);
    for (let count = 0; count < 400; count += 1) {
      if (count % 30 === 0) assert.equal(countAcksBefore(harness.nack(1, 0), 1), 0);
      harness.settle({ ack: harness.pull(1) });
    }
  });

  it('waits for its turn after a snooze of 0 ms', () => {
    assert.equal(countAcksBefore(beginTurns().snooze(2, 0), 2), 99);
  });
});

describe('a released message', () => {
  it('keeps its turn if it was prefetched', () => {
    const harness = beginTurns();
    harness.settle({ release: harness.pull(3) });
    assert.deepEqual(seqsOf(harness.pull(4)), [5, 7, 9, 11]);
  });

  it('goes before those with fewer failed attempts', () => {
    const harness = beginTurns();
    const prefetched = harness.pull(2);
    harness.settle({ release: [...prefetched, ...harness.nack(2, 0).pull(1)] });
    assert.deepEqual(seqsOf(harness.pull(3)), [2, 5, 7]);
  });

  it('gets two deliveries in each turn if it has failed, however often it was released', () => {
    const harness = beginTurns().nack(2, 0);
    for (let count = 0; count <= TURN_RELEASES_MAX; count += 1)
      harness.settle({ release: harness.pull(1) });
    assert.equal(countAcksBefore(harness, 2), 99);
    harness.settle({ release: [harness.id(2)] });
    assert.equal(countAcksBefore(harness, 2), 0);
  });

  it('does not stop the others if it is released for ever', () => {
    const histories: Record<string, (harness: ConsumerHarness) => unknown> = {
      untried: (harness) => harness.settle({ release: [harness.id(1)] }),
      nacked: (harness) => harness.nack(1, 0),
      'timed out': (harness) => harness.idle(1000),
    };
    for (const orderBy of ['k:', null]) {
      for (const [history, prepare] of Object.entries(histories)) {
        const harness = consumerOf(listImports(21, 1), { orderBy, ackTimeoutMs: 1000 });
        harness.pull(1);
        prepare(harness);
        for (let count = 0; count < TURN_RELEASES_MAX + 3 * 21; count += 1) {
          const ids = harness.pull(1);
          harness.settle(ids[0]?.seq === 1 ? { release: ids } : { ack: ids });
        }
        assert.equal(harness.consumer.state.acked, 20, `${history}, orderBy ${orderBy}`);
      }
    }
  });

  it('keeps its turn if it has timed out, because the worker then frees its slots for it', () => {
    const harness = consumerOf(listImports(5, 1), { ...ORDERED, ackTimeoutMs: 1000 });
    harness.pull(1);
    harness.idle(1000).settle({ release: harness.pull(1) });
    harness.settle({ release: harness.pull(1) });
    harness.delivers(1, 2, 3, 4, 5);
  });
});

describe('no message is opened ahead', () => {
  it('while no key has a second message', () => {
    const harness = consumerOf(listImports(3 * TURN_KEYS_MAX, 1), ORDERED);
    for (let count = 0; count < 25; count += 1) harness.settle({ ack: harness.pull(100) });
    assert.deepEqual([harness.consumer.state.next, harness.consumer.state.open.size], [2501, 0]);
  });

  it('without orderBy, where a retry goes first', () => {
    const harness = consumerOf(3);
    for (let count = 0; count < 4; count += 1) {
      assert.deepEqual(seqsOf(harness.pull(1)), [1]);
      harness.nack(1, 0);
    }
    assert.equal(harness.consumer.state.next, 2);
  });
});
