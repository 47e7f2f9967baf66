/** Builds histories of a consumer, and tests which violations the checker reports for them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Mode } from '../clusters/cluster-kinds.ts';
import {
  type Append,
  type Consumer,
  type Delivery,
  emptyConsumer,
  emptyHistory,
  type History,
  type Reset,
  TRIMMED,
} from '../history.ts';
import { check } from './checker.ts';

const NODES = ['a', 'b', 'c'];
/** Longer than any allowance for saving progress or for noticing a restart, in ms. */
export const LONG_MS = 60_000;

export interface Setup extends Partial<Consumer['settings']> {
  readonly mode?: Mode;
  readonly master?: string;
}

/**
 * Builds a history on a clock that advances with every step. Seqs 1 and 2 of its log are matches
 * with the same key, and seq 3 is no match. All entries have the time 0.
 */
class HistoryBuilder {
  readonly #history: History;
  readonly #consumer: Consumer;
  readonly #log: string[] = [];
  #now = 0;

  constructor({ mode = 'disk', master, ...changes }: Setup) {
    this.#history = emptyHistory(mode, NODES, master ?? null);
    const settings = { tags: [['job']], orderBy: null, holdRetention: false, ...changes };
    this.#consumer = emptyConsumer('jobs', settings);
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
      const times = { sentAt: this.#tick(), at: this.#tick(), time: 0, wallTime: this.#now };
      this.#consumer.deliveries.push({ seq, text, ...times });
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

  /** Delivers and acknowledges each seq, whose result is in the log already. */
  replay(...seqs: number[]): this {
    for (const seq of seqs) this.deliver(seq).ack();
    return this;
  }

  /** Delays the response with the last delivery until now. */
  late(): this {
    Object.assign(this.#last, { at: this.#tick() });
    return this;
  }

  /** Snoozes the last delivery. Without `isConfirmed`, the response is lost. */
  snooze(retryMs: number, isConfirmed = true): this {
    this.#last.snooze = { retryMs, sentAt: this.#tick() };
    if (isConfirmed) this.#last.snooze.confirmedAt = this.#tick();
    return this;
  }

  pause(): this {
    this.#consumer.pauses.push({ from: this.#tick(), to: Number.POSITIVE_INFINITY });
    return this;
  }

  /** With `hasStray`, the first attempt gets no response. */
  resume(hasStray = false): this {
    const sentAt = this.#tick();
    Object.assign(this.#consumer.pauses.at(-1) as object, { to: sentAt });
    if (hasStray) this.#consumer.strays.push({ path: '/resume', sentAt, at: this.#tick() });
    return this;
  }

  reset(from: number, changes: Partial<Reset> = {}): this {
    const times = { sentAt: this.#tick(), at: this.#tick() };
    this.#consumer.resets.push({ ...times, low: from, high: from, hasNewKeys: false, ...changes });
    return this;
  }

  checkpoint(before: number): this {
    this.#consumer.checkpoints.push({ at: this.#tick(), before });
    return this;
  }

  /** Shifts a node's clock for the next 100 ms. */
  skew(offsetMs: number): this {
    const from = this.#tick();
    this.#history.skews.push({ node: 'a', what: 'skew', from, to: from + 100, offsetMs });
    return this;
  }

  converge(): this {
    this.#history.agreements.push(this.#tick());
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
    return this.converge();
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

export const run = (setup: Setup = {}) => new HistoryBuilder(setup);
export const ordered = (setup: Setup = {}) => run({ orderBy: 'key:', ...setup });

/** Tests that the checker accepts some histories, and reports exactly `finding` for the others. */
export function rule(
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
