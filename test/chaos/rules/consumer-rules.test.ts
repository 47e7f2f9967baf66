/** Handcrafted histories of a consumer, each with the violations that the checker must report. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Mode } from '../clusters/cluster-kinds.ts';
import {
  type Append,
  type Consumer,
  type Delivery,
  emptyHistory,
  type History,
  TRIMMED,
} from '../history.ts';
import { check } from './checker.ts';

const NODES = ['a', 'b', 'c'];
/** Longer than any allowance for saving progress or for noticing a restart, in ms. */
const LONG_MS = 60_000;

interface Setup extends Partial<Consumer['settings']> {
  readonly mode?: Mode;
  readonly master?: string;
}

/**
 * Builds a history on a clock that advances with every step. Seqs 1 and 2 of its log are matches
 * with the same key, and seq 3 is no match.
 */
class HistoryBuilder {
  readonly #history: History;
  readonly #consumer: Consumer;
  readonly #log: string[] = [];
  #now = 0;

  constructor({ mode = 'disk', master, ...changes }: Setup) {
    this.#history = emptyHistory(mode, NODES, master ?? null);
    const settings = { tags: [['job']], orderBy: null, holdRetention: false, ...changes };
    this.#consumer = { name: 'jobs', settings, deliveries: [], retried: 0, skipped: 0 };
    this.#history.consumers.push(this.#consumer);
    for (const tag of ['job', 'job', 'other']) this.#append(['key:1', tag]);
  }

  wait(ms: number): this {
    this.#now += ms;
    return this;
  }

  /** Delivers these seqs. Their worker reports nothing. */
  deliver(...seqs: number[]): this {
    for (const seq of seqs) {
      const text = this.#log[seq - 1] ?? 'uncommitted';
      this.#consumer.deliveries.push({ seq, text, sentAt: this.#tick(), at: this.#tick() });
    }
    return this;
  }

  /** Appends a result of the last delivery. */
  result(): this {
    this.#last.result = this.#append(['result']);
    return this;
  }

  /** Acknowledges the last delivery. Without `isConfirmed`, the response is lost. */
  ack(isConfirmed = true): this {
    this.#last.ackSentAt = this.#tick();
    if (isConfirmed) this.#last.ackedAt = this.#tick();
    return this;
  }

  /** Delivers each seq, appends its result, and acknowledges it. */
  finish(...seqs: number[]): this {
    for (const seq of seqs) this.deliver(seq).result().ack();
    return this;
  }

  trim(before: number, skipped = 0): this {
    this.#history.trims.push({ sentAt: this.#tick(), before, isDone: true });
    this.#consumer.skipped += skipped;
    return this;
  }

  /** Like `trim`, for entries that no client has read. */
  trimUnread(before: number): this {
    this.#log.fill(TRIMMED, 0, before - 1);
    return this.trim(before);
  }

  kill(node: string, downMs = 10): this {
    const from = this.#tick();
    this.#history.kills.push({ node, what: 'kill', from, to: from + 1 });
    this.#history.outages.push({ node, what: 'down', from, to: from + downMs });
    return this;
  }

  fault(list: 'outages' | 'diskFaults', node: string, what: string): this {
    this.#history[list].push({ node, what, from: this.#tick(), to: this.#tick() });
    return this;
  }

  /** Faults exceed the fault model, and the cluster then converges. */
  breach(): this {
    this.#history.voids.push(this.#tick());
    this.#history.agreements.push(this.#tick());
    return this;
  }

  findings(): string[] {
    this.#history.final.set('a', this.#log);
    return check(this.#history).map(({ name }) => name);
  }

  get #last(): Delivery {
    return this.#consumer.deliveries.at(-1) as Delivery;
  }

  #tick(): number {
    return this.wait(10).#now;
  }

  #append(tags: string[]): Append {
    const text = `m${this.#log.length + 1}`;
    const seq = this.#log.push(text);
    const request = { key: text, texts: [text], tags: [tags], w: 1, firstSentAt: this.#tick() };
    const by = { epoch: 1, acked: NODES, pending: [], node: 'a', incarnation: 1 };
    const receipts = [{ status: 201, seq, count: 1, at: this.#tick(), ...by }];
    const append: Append = { ...request, receipts, outcome: 'acknowledged' };
    this.#history.appends.push(append);
    return append;
  }
}

const run = (setup: Setup = {}) => new HistoryBuilder(setup);
const ordered = (setup: Setup = {}) => run({ orderBy: 'key:', ...setup });

/** Tests that the checker accepts some histories, and reports exactly `finding` for the others. */
function rule(
  finding: string,
  accepts: Record<string, HistoryBuilder>,
  rejects: Record<string, HistoryBuilder>,
): void {
  describe(`the rule '${finding}'`, () => {
    for (const [name, history] of Object.entries(accepts))
      it(`accepts ${name}`, () => assert.deepEqual(history.findings(), []));
    for (const [name, history] of Object.entries(rejects))
      it(`rejects ${name}`, () => assert.deepEqual(history.findings(), [finding]));
  });
}

rule(
  'missed message',
  {
    'a redelivery after a crash': run().deliver(1).finish(1, 2),
    'a trimmed match that is counted as skipped': run().trim(2, 1).finish(2),
    'a seq that was delivered before an accepted loss': run().deliver(1).breach().finish(2),
  },
  {
    'a match that is never delivered': run().finish(1),
    'a match that is not redelivered after a crash': run().finish(1).deliver(2),
    'a trimmed match that is not counted': run().trim(2).finish(2),
    'a skipped match that is not trimmed': run().trim(2, 1).finish(1),
    'a skipped match with holdRetention': run({ holdRetention: true }).trim(2, 1).finish(2),
    'a match after those of an accepted loss': run().finish(1).breach(),
  },
);

rule(
  'wrong delivery',
  { 'a message that is trimmed later': run().finish(1, 2).trimUnread(2) },
  {
    'a message that does not match': run().finish(1, 2).deliver(3),
    'a message that is not in the log': run().finish(1, 2).deliver(9),
  },
);

rule(
  'key out of order',
  {
    'any order without orderBy': run().finish(2, 1),
    'any order of messages without a key': run({ orderBy: 'user:' }).finish(2, 1),
    'the next message after an unconfirmed ack': ordered().deliver(1).result().ack(false).finish(2),
    'the next message after a skipped one': ordered().trim(2, 1).finish(2),
    'a replay after a restart': ordered().finish(1, 2).kill('a').deliver(1),
  },
  {
    'the later message first': ordered().finish(2, 1),
    'two messages of a key in flight': ordered().deliver(1, 2).kill('a').finish(1, 2),
    'a return to the earlier message': ordered()
      .deliver(1)
      .result()
      .ack(false)
      .finish(2)
      .deliver(1),
  },
);

const finished = (setup: Setup = {}) => run(setup).finish(1, 2);
const saved = (setup: Setup = {}) => finished(setup).wait(LONG_MS);
const FIXED = { master: 'a' };

rule(
  'acknowledged message returned',
  {
    'a redelivery after an unconfirmed ack': run()
      .finish(1)
      .deliver(2)
      .result()
      .ack(false)
      .deliver(2),
    'an election after a restart before the save': finished().kill('a').deliver(2),
    'an election after a failed sync': finished()
      .fault('diskFaults', 'a', 'failed sync')
      .deliver(2),
    'an election after a lost disk': saved().fault('diskFaults', 'a', 'wiped').deliver(2),
    'a restart after a full disk': finished()
      .fault('diskFaults', 'a', 'full')
      .wait(LONG_MS)
      .kill('a')
      .deliver(2),
    'a restart of a majority': finished(FIXED).kill('a').kill('b').deliver(2),
    'a recovery in memory without a secondary': saved({ ...FIXED, mode: 'memory' })
      .kill('a')
      .fault('outages', 'b', 'frozen')
      .deliver(2),
    'a replay with orderBy after a full disk, a trim and a restart': saved({ orderBy: 'key:' })
      .fault('diskFaults', 'b', 'full')
      .trim(2)
      .kill('a')
      .deliver(2),
    'a replay after an accepted loss': finished().breach().deliver(2),
  },
  {
    'a replay with orderBy after a trim and a restart': saved({ orderBy: 'key:' })
      .trim(2)
      .kill('a')
      .deliver(2),
    'a redelivery without a fault': finished().deliver(2),
    'a failover without a restart': finished().fault('outages', 'a', 'frozen').deliver(2),
    'a failover while the old master is down': finished().kill('a', LONG_MS).deliver(2),
    'a restart before the delivery': run().kill('a').finish(1, 2).deliver(2),
    'a restart after the redelivery': finished().deliver(2).kill('a'),
    'a restart of all nodes after the save': saved().kill('a').kill('b').kill('c').deliver(2),
    'a recovery that reaches all secondaries': finished({ ...FIXED, mode: 'memory' })
      .kill('a')
      .deliver(2),
  },
);

rule(
  'lost result',
  { 'a result that may be trimmed': run().finish(1).deliver(2).ack().trimUnread(4) },
  { 'an acknowledged message without a result': run().finish(1).deliver(2).ack() },
);

rule(
  'duplicate result',
  {
    'an ack after the result of an earlier attempt': run()
      .finish(1)
      .deliver(2)
      .result()
      .deliver(2)
      .ack(),
    'a second result after the first was trimmed': run()
      .deliver(1)
      .result()
      .deliver(1)
      .trim(5)
      .result()
      .ack()
      .finish(2),
  },
  {
    'a result of each attempt': run().deliver(1).result().finish(1, 2),
    'a second result before the first was trimmed': run().deliver(1).result().finish(1, 2).trim(5),
    'a second result after a restart': finished().kill('a').finish(2),
  },
);
