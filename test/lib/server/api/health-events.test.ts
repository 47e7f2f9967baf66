import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { range } from '../../../../harness/support/range.ts';
import { HealthFeed, hasChanged } from '../../../../src/lib/server/api/health-events.ts';
import type { RequestContext } from '../../../../src/lib/server/http/inbound/request-context.ts';

type Times = readonly [lastSeenMsAgo: number | null, nextAttemptInMs: number | null];

const ON_TIME_MS = 2000;

const body = ([lastSeenMsAgo, nextAttemptInMs]: Times, more: object = {}) => ({
  length: 1,
  ...more,
  secondaries: [{ id: 's1', lastSeenMsAgo, nextAttemptInMs }],
});

describe('change detection for health events', () => {
  const table: [what: string, before: Times, after: Times, elapsedMs: number, isNews: boolean][] = [
    ['elapsed time', [20, null], [520, null], 500, false],
    ['a fresh heartbeat that leaves lastSeenMsAgo the same', [20, null], [20, null], 1000, false],
    ['an on-time heartbeat', [1990, null], [0, null], 1000, false],
    ['a heartbeat that becomes overdue', [20, null], [2001, null], 1981, true],
    ['a heartbeat that stays overdue', [2001, null], [9001, null], 7000, false],
    ['the arrival of an overdue heartbeat', [2001, null], [10, null], 500, true],
    [
      'the arrival of an overdue heartbeat when the next is overdue too',
      [9000, null],
      [2500, null],
      3000,
      true,
    ],
    ['the countdown to a retry', [20, 800], [520, 300], 500, false],
    ['a retry that becomes due', [20, 100], [520, 0], 500, false],
    ['a postponed retry', [20, 100], [520, 700], 500, true],
    ['a postponed retry for a secondary that was never seen', [null, 100], [null, 700], 500, true],
    ['a newly scheduled retry', [20, null], [520, 700], 500, true],
    ['the first contact with a secondary', [null, 0], [10, 0], 100, true],
    ['a secondary that is still unseen', [null, 0], [null, 0], 100, false],
  ];
  for (const [what, before, after, elapsedMs, expected] of table) {
    it(`${expected ? 'reports' : 'ignores'} ${what}`, () => {
      assert.equal(hasChanged(body(before), body(after), elapsedMs, ON_TIME_MS), expected);
    });
  }

  it('treats read replicas like secondaries, and reports added and removed nodes', () => {
    const [s1, s2] = ['s1', 's2'].map((id) => ({ id, lastSeenMsAgo: 20, nextAttemptInMs: null }));
    const late = { ...s2, lastSeenMsAgo: 2001 };
    const isReported = (before: object, after: object) =>
      hasChanged(before, after, 1981, ON_TIME_MS);
    const both = { secondaries: [s1], readers: [s2] };
    assert.equal(isReported(both, both), false);
    assert.equal(isReported(both, { secondaries: [s1], readers: [late] }), true);
    assert.equal(isReported({ secondaries: [s1] }, both), true);
    assert.equal(isReported(both, { secondaries: [s1] }), true);
    assert.equal(isReported(both, { secondaries: [s1, s2] }), true);
    assert.equal(isReported({ secondaries: [s1, s2] }, { secondaries: [s2] }), true);
  });

  it('reports a change of any field that does not depend on time', () => {
    assert.equal(hasChanged(body([1, 1]), body([1, 1], { length: 2 }), 0, ON_TIME_MS), true);
    assert.equal(hasChanged({ secondaries: [] }, { secondaries: [] }, 5000, ON_TIME_MS), false);
  });
});

/** A fake node with a virtual clock and a health feed. */
class Node {
  now = 0;
  computations = 0;
  length = 0;
  onCompute = () => {};
  readonly #waits: { deadline: number; onEnd: (end: string) => void }[] = [];
  #isStopped = false;
  readonly feed = new HealthFeed(
    {
      now: () => this.now,
      awaitVisible: (_seq, deadline, onEnd) => {
        if (this.#isStopped) return null;
        this.#waits.push({ deadline, onEnd: onEnd as (end: string) => void });
        return {} as never;
      },
    },
    () => {
      this.computations += 1;
      this.onCompute();
      return { length: this.length } as object;
    },
  );

  /** Advances the clock in steps that are shorter than any wait. */
  async advance(ms: number): Promise<void> {
    for (const end = this.now + ms; this.now < end;) {
      this.now += 50;
      for (const wait of this.#waits.splice(0)) {
        if (wait.deadline <= this.now) wait.onEnd('timeout');
        else this.#waits.push(wait);
      }
      await this.settle();
    }
  }

  /** Waits until a broadcast has finished, which takes many turns of the event loop. */
  async settle(): Promise<void> {
    for (let i = 0; i < 40; i += 1) await turn();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const { onEnd } of this.#waits.splice(0)) onEnd('stopping');
    await this.settle();
  }
}

/** Adds `count` subscribers to the node. */
const subscribe = (node: Node, count: number) => range(1, count).map(() => new Subscriber(node));

/** A fake response that records writes. While it is stalled, it signals backpressure. */
class Subscriber {
  readonly written: string[] = [];
  isStalled = false;
  destroyed = false;
  isEnded = false;
  #onClose = () => {};
  /** Called on each write; may advance the clock. */
  onWrite = () => {};

  constructor(node: Node, method = 'GET') {
    node.feed.subscribe({ req: { method }, res: this } as unknown as RequestContext);
  }

  get writableNeedDrain(): boolean {
    return this.isStalled;
  }

  write(bytes: Buffer): void {
    this.written.push(bytes.toString());
    this.onWrite();
  }

  writeHead(): void {}
  flushHeaders(): void {}

  end(): void {
    this.isEnded = true;
  }

  once(_event: string, listener: () => void): void {
    this.#onClose = listener;
  }

  close(): void {
    this.destroyed = true;
    this.#onClose();
  }

  /** The events since the last call, without the comments. */
  takeEvents(): string[] {
    return this.written.splice(0).filter((text) => text !== ':\n\n');
  }
}

const event = (length: number) => `data: {"length":${length}}\n\n`;

describe('HealthFeed', () => {
  it('computes the health once per poll for 1000 subscribers, and sends each change once', async () => {
    const node = new Node();
    const subscribers = subscribe(node, 1000);
    await node.settle();
    for (const subscriber of subscribers) assert.deepEqual(subscriber.takeEvents(), [event(0)]);
    node.computations = 0;
    node.length = 1;
    await node.advance(1000);
    for (const subscriber of subscribers) assert.deepEqual(subscriber.takeEvents(), [event(1)]);
    assert.equal(node.computations, 10);
  });

  it('sends a comment every 2 s without changes, but not to a stalled subscriber', async () => {
    const node = new Node();
    const [subscriber, stalled] = [new Subscriber(node), new Subscriber(node)];
    stalled.isStalled = true;
    await node.advance(60_000);
    assert.match(subscriber.written.join(''), /^data: {"length":0}\n\n(:\n\n){29,30}$/);
    assert.deepEqual(stalled.written, [event(0)]);
  });

  it('sends a slow subscriber only the latest state once it has drained', async () => {
    const node = new Node();
    const [subscriber, slow] = [new Subscriber(node), new Subscriber(node)];
    slow.isStalled = true;
    for (const length of [1, 2, 3]) {
      node.length = length;
      await node.advance(100);
    }
    assert.deepEqual(subscriber.takeEvents(), [0, 1, 2, 3].map(event));
    assert.deepEqual(slow.takeEvents(), [event(0)]);
    slow.isStalled = false;
    await node.advance(100);
    assert.deepEqual([subscriber.takeEvents(), slow.takeEvents()], [[], [event(3)]]);
  });

  it('sends a new subscriber the current state immediately, and then the changes', async () => {
    const node = new Node();
    new Subscriber(node);
    await node.advance(350);
    node.length = 1;
    const late = new Subscriber(node);
    assert.deepEqual(late.takeEvents(), [event(1)]);
    await node.advance(200);
    node.length = 2;
    await node.advance(200);
    assert.equal(late.takeEvents().at(-1), event(2));
  });

  it('stops polling without subscribers, and resumes for the next one', async () => {
    const node = new Node();
    const subscriber = new Subscriber(node);
    subscriber.close();
    await node.advance(200);
    node.computations = 0;
    node.length = 5;
    await node.advance(10_000);
    assert.equal(node.computations, 0);
    const next = new Subscriber(node);
    await node.advance(200);
    assert.deepEqual([subscriber.written, next.takeEvents()], [[event(0)], [event(5)]]);
  });

  it('pauses for three times as long as a broadcast takes', async () => {
    const node = new Node();
    const subscribers = subscribe(node, 500);
    for (const subscriber of subscribers) {
      subscriber.onWrite = () => {
        node.now += 1;
      };
    }
    node.onCompute = () => {
      node.length += 1;
    };
    await node.advance(10_000);
    // 500 ms of sending, then a pause of 1500 ms.
    const { length } = subscribers[0]?.takeEvents() ?? [];
    assert(length >= 5 && length <= 7, `${length}`);
  });

  it('skips a subscriber that disconnects during a broadcast', async () => {
    const node = new Node();
    const subscribers = subscribe(node, 300);
    await node.settle();
    const last = subscribers.at(-1) as Subscriber;
    (subscribers[0] as Subscriber).onWrite = () => last.close();
    node.length = 1;
    await node.advance(100);
    assert.deepEqual(last.takeEvents(), [event(0)]);
    assert.deepEqual(subscribers[1]?.takeEvents(), [event(0), event(1)]);
  });

  it('ends its responses when the node stops, and does not restart', async () => {
    const node = new Node();
    const subscriber = new Subscriber(node);
    const gone = new Subscriber(node);
    await node.advance(100);
    gone.destroyed = true;
    await node.stop();
    assert.deepEqual([subscriber.isEnded, gone.isEnded], [true, false]);
    const late = new Subscriber(node);
    await node.settle();
    assert.deepEqual([late.takeEvents(), late.isEnded], [[event(0)], true]);
  });

  it('sends only headers for HEAD', async () => {
    const node = new Node();
    const head = new Subscriber(node, 'HEAD');
    await node.advance(100);
    assert.deepEqual([head.written, node.computations], [[], 0]);
  });
});
