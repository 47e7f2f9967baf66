/**
 * Compares the status of every message with a naive model that keeps a record for each unfinished message.
 *
 * A consumer may take messages from the log at any time before it delivers them. So the model reads two things
 * from it: its position, and which undelivered messages are pending. Neither decides whether a message is finished,
 * except that a new filter and a replay are defined by them.
 */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import {
  ConsumerHarness,
  settingsOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import type { ConsumerSettings } from '../../../../../src/lib/protocol/consumers/settings.ts';
import { deriveIdPrefix } from '../../../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import { WORK_MAX } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import type { Pending } from '../../../../../src/lib/server/consumers/status/pending.ts';

const KEYS = ['k:a', 'k:b', 'k:c'];
const TAGS = ['', 'x', 'y', 'k:a,x', 'k:a,y', 'x,y,k:a', 'k:b,x', 'k:b,k:a,y', 'k:c', 'k:c,x'];
/** The tag that a message needs; null for none. */
const FILTERS = [null, 'x', 'y'] as const;
const ACK_TIMEOUT_MS = 2000;
const WAIT_MS = 700;

type Filter = (typeof FILTERS)[number];

interface Message {
  readonly seq: number;
  readonly time: number;
  readonly tags: readonly string[];
  readonly key: string | undefined;
}

/** An unfinished message. A `new` one has not been delivered. */
interface Job {
  readonly state: 'new' | 'ready' | 'in-flight' | 'retrying' | 'snoozed' | 'dead';
  readonly attempt: number;
  /** When its delay or its ack timeout ends. */
  readonly dueAt?: number;
  readonly error?: string;
}

const NEW: Job = { state: 'new', attempt: 0 };

function matches(filter: Filter, { tags }: Message): boolean {
  return filter === null || tags.includes(filter);
}

class Comparison {
  readonly #dice: Dice;
  readonly #harness: ConsumerHarness;
  readonly #settings: ConsumerSettings;
  /** The retained messages. */
  #messages: Message[] = [];
  readonly #jobs = new Map<number, Job>();
  /** The seqs that were reported as finished, and have not been replayed since. */
  readonly #finished = new Set<number>();
  #startsAt: number;
  #filter: Filter;
  #isPaused = false;
  /** Undefined unless the filter has changed during the current pause. */
  #filterAtPause: Filter | undefined;

  constructor(seed: number) {
    const dice = new Dice(seed);
    this.#dice = dice;
    this.#filter = dice.pick(FILTERS);
    this.#startsAt = dice.pick([1, 1, 4]);
    this.#settings = settingsOf({
      tags: this.#filter && [[this.#filter]],
      from: this.#startsAt,
      orderBy: dice.pick([null, 'k:', 'k:']),
      ackTimeoutMs: ACK_TIMEOUT_MS,
      maxAttempts: dice.integer(1, 3),
      maxInFlight: dice.pick([3, 1000]),
      holdRetention: dice.chance(0.3),
      delayMs: dice.pick([0, 0, 1500]),
    });
    const cold = dice.chance(0.5) ? new CachingColdLog(8, 3, 2) : undefined;
    this.#harness = new ConsumerHarness(cold).put(this.#settings);
    this.#harness.turnWork = dice.pick([1, 150, WORK_MAX]);
  }

  append(): void {
    const { replica, time } = this.#harness;
    for (let count = this.#dice.integer(1, 4); count > 0; count -= 1) {
      const text = this.#dice.pick(TAGS);
      const tags = text.split(',');
      const key = tags.find((tag) => this.#settings.orderBy !== null && tag.startsWith('k:'));
      const message = { seq: replica.log.length + 1, time, tags, key };
      this.#harness.append([text]);
      this.#messages.push(message);
      if (message.seq >= this.#startsAt) this.#renew(message);
    }
  }

  pull(): number[] {
    const { time } = this.#harness;
    return this.#harness.pull(this.#dice.pick([1, 3, 100])).map(({ seq }) => {
      assert.ok(!this.#finished.has(seq), `seq ${seq} is delivered after it was finished`);
      const attempt = (this.#jobs.get(seq) as Job).attempt + 1;
      this.#jobs.set(seq, { state: 'in-flight', attempt, dueAt: time + ACK_TIMEOUT_MS });
      return seq;
    });
  }

  settle(): void {
    const inFlight = this.#listJobs('in-flight');
    if (inFlight.length === 0) return;
    const [seq, job] = this.#dice.pick(inFlight);
    const dueAt = this.#harness.time + WAIT_MS;
    const kind = this.#dice.pick(['ack', 'ack', 'nack', 'snooze']);
    if (kind === 'ack') {
      this.#harness.ack(seq);
      this.#finish(seq, seq + 1);
    } else if (kind === 'snooze') {
      this.#harness.snooze(seq, WAIT_MS);
      this.#jobs.set(seq, { state: 'snoozed', attempt: job.attempt - 1, dueAt });
    } else {
      this.#harness.nack(seq, WAIT_MS, 'failed');
      this.#fail(
        seq,
        { state: 'retrying', attempt: job.attempt, dueAt, error: 'failed' },
        'failed',
      );
    }
  }

  discard(): void {
    const pending = this.#harness.listPending();
    if (pending.length === 0) return;
    const { seq, serial = 0 } = this.#dice.pick(pending);
    const prefix = deriveIdPrefix(
      this.#harness.consumer.state,
      this.#harness.replica.log.epochs,
      seq,
    );
    this.#harness.settle({ ack: [{ prefix, seq, serial }] });
    this.#finish(seq, seq + 1);
  }

  wait(ms = this.#dice.pick([300, 800, 2500])): void {
    this.#harness.tick(this.#harness.now + ms);
    for (const [seq, { attempt, dueAt = 0 }] of this.#listJobs('in-flight'))
      if (dueAt <= this.#harness.time)
        this.#fail(seq, { state: 'ready', attempt }, 'the ack timeout has passed');
  }

  retry(): void {
    const dead = this.#listJobs('dead');
    this.#harness.retries({}, dead.length);
    for (const [seq] of dead) this.#jobs.set(seq, { state: 'ready', attempt: 0 });
  }

  togglePause(): void {
    this.#isPaused = !this.#isPaused;
    this.#filterAtPause = undefined;
    this.#harness.setPaused(this.#isPaused);
  }

  /** The pending messages stay. The new filter applies to the messages that wait for them, and from the position on. */
  changeFilter(): void {
    const filter = this.#dice.pick(FILTERS.filter((other) => other !== this.#filter));
    if (this.#isPaused && this.#filterAtPause === undefined) this.#filterAtPause = this.#filter;
    this.#filter = filter;
    const pending = this.#readPending();
    for (const message of this.#messages) {
      const isAhead = message.seq >= this.#position || this.#isBlocked(message, pending);
      if (isAhead && !pending.has(message.seq)) this.#renew(message);
    }
    this.#harness.setFilter(filter && [[filter]]);
  }

  replay(): void {
    const from = this.#pickSeq();
    if (from < this.#position) {
      for (const [seq, { attempt }] of this.#listJobs('in-flight'))
        this.#jobs.set(seq, { state: 'ready', attempt: attempt - 1 });
      this.#repeatFrom(from, this.#messages);
      this.#startsAt = Math.min(this.#startsAt, from);
    }
    this.#harness.replay({ from });
  }

  replayKey(): void {
    const { replica } = this.#harness;
    if (this.#settings.orderBy === null || this.#position > replica.committed + 1) return;
    const from = this.#pickSeq();
    const key = this.#dice.pick(KEYS);
    const ofKey = this.#messages.filter((message) => message.key === key);
    const pending = this.#readPending();
    const last = ofKey.find(({ seq }) => pending.has(seq))?.seq ?? this.#position - 1;
    const first = ofKey.find((message) => message.seq >= from && matches(this.#filter, message));
    if (first !== undefined && first.seq <= last) this.#repeatFrom(from, ofKey);
    this.#harness.replay({ from, key });
  }

  reset(): void {
    this.#startsAt = this.#pickSeq();
    this.#jobs.clear();
    this.#repeatFrom(this.#startsAt, this.#messages);
    this.#harness.reset({ from: this.#startsAt });
  }

  trim(): void {
    const { holdRetention } = this.#settings;
    const wanted = Math.min(this.#pickSeq(), this.#pickSeq());
    const pending = this.#readPending();
    if (!holdRetention)
      for (const seq of [...this.#jobs.keys()].filter((seq) => seq < wanted))
        if (pending.has(seq)) this.#finish(seq, wanted);
        else this.#jobs.delete(seq);
    let start = this.#harness.trim(wanted);
    while (start < wanted && !holdRetention) start = this.#harness.trim(wanted);
    this.#messages = this.#messages.filter(({ seq }) => seq >= start);
    assert.ok(Math.min(...this.#jobs.keys()) >= start);
  }

  /** The new master has only the replicated state, and restarts the ack timeouts. */
  failOver(): void {
    const { table } = this.#harness.replica;
    table.replace(structuredClone(table.snapshot()));
    const dueAt = this.#harness.takeOver().time + ACK_TIMEOUT_MS;
    for (const [seq, job] of this.#listJobs('in-flight')) this.#jobs.set(seq, { ...job, dueAt });
  }

  /** Returns the states and problems that it has seen. */
  compare(): string[] {
    const { coordinator, replica } = this.#harness;
    const { version } = coordinator.feed;
    const pending = this.#readPending();
    const states = this.#messages.map((message) => {
      const { seq, key } = message;
      const status = this.#harness.readStatus(seq);
      const expected = this.#predict(message, pending);
      if ('problem' in status) assert.equal(status.problem, expected?.state ?? 'not-matched');
      else assert.equal(format(status), format({ seq, key, ...expected }));
      if (expected?.state === 'finished') this.#finished.add(seq);
      return expected?.state ?? 'not-matched';
    });
    const { start } = replica.log;
    const trimmed = { kind: 'rejected', problem: 'trimmed', start };
    if (start > 1) assert.deepEqual(this.#harness.readStatus(start - 1), trimmed);
    assert.equal(coordinator.feed.version, version);
    if (this.#settings.orderBy === null) return states;
    const listed = KEYS.flatMap((key) => this.#harness.listPending(`key=${key}&state=blocked`));
    assert.deepEqual(
      listed.map(({ seq }) => seq).sort((a, b) => a - b),
      this.#messages.filter((_, index) => states[index] === 'blocked').map(({ seq }) => seq),
    );
    return states;
  }

  /** Checks that each message that is not finished is delivered in the end. */
  drain(): void {
    if (this.#isPaused) this.togglePause();
    this.wait(ACK_TIMEOUT_MS);
    this.retry();
    for (let seqs = this.pull(); seqs.length > 0; seqs = this.pull()) {
      this.#harness.ack(...seqs);
      for (const seq of seqs) this.#jobs.delete(seq);
    }
    assert.deepEqual([...this.#jobs], []);
    this.compare();
  }

  /** Null if the message is not matched. */
  #predict(message: Message, pending: ReadonlyMap<number, Pending>) {
    const { seq } = message;
    const { time } = this.#harness;
    const job = this.#jobs.get(seq);
    if (job === undefined) return matches(this.#filter, message) ? { state: 'finished' } : null;
    const { state, attempt, dueAt = Number.POSITIVE_INFINITY } = job;
    if (state === 'in-flight') return { state, attempt };
    // An overdue retry keeps its error until the next pull.
    if (dueAt <= time) return { state: 'ready', attempt, error: pending.get(seq)?.error };
    if (state !== 'new') return job;
    if (this.#isBlocked(message, pending)) return { state: 'blocked', attempt };
    if (pending.has(seq)) return { state: 'ready', attempt };
    const delayedTo = message.time + this.#settings.delayMs;
    return { state: 'waiting', attempt, dueAt: delayedTo > time ? delayedTo : undefined };
  }

  get #position(): number {
    return this.#harness.consumer.state.next;
  }

  #readPending(): Map<number, Pending> {
    return new Map(this.#harness.listPending().map((pending) => [pending.seq, pending]));
  }

  #isBlocked({ seq, key }: Message, pending: ReadonlyMap<number, Pending>): boolean {
    const isBlocker = (other: Message) =>
      other.key === key && other.seq < seq && pending.has(other.seq);
    return key !== undefined && this.#messages.some(isBlocker);
  }

  #listJobs(state: Job['state']): [seq: number, job: Job][] {
    return [...this.#jobs].filter(([, job]) => job.state === state);
  }

  #pickSeq(): number {
    const { start, length } = this.#harness.replica.log;
    return this.#dice.integer(start, length + 1);
  }

  #renew(message: Message): void {
    if (matches(this.#filter, message)) this.#jobs.set(message.seq, NEW);
    else this.#jobs.delete(message.seq);
  }

  #repeatFrom(from: number, messages: readonly Message[]): void {
    for (const message of messages.filter(({ seq }) => seq >= from)) {
      this.#renew(message);
      this.#finished.delete(message.seq);
    }
  }

  #fail(seq: number, retry: Job, error: string): void {
    const { attempt } = retry;
    const isDead = attempt >= this.#settings.maxAttempts;
    this.#jobs.set(seq, isDead ? { state: 'dead', attempt, error } : retry);
  }

  /** Finishes a pending message. During a pause, its key continues at `from` with a match of either filter. */
  #finish(seq: number, from: number): void {
    this.#jobs.delete(seq);
    const filterAtPause = this.#filterAtPause;
    const { key } = this.#messages.find((message) => message.seq === seq) as Message;
    if (key === undefined || filterAtPause === undefined) return;
    const successor = this.#messages
      .filter((message) => message.key === key && message.seq >= from)
      .find((message) => matches(filterAtPause, message) || matches(this.#filter, message));
    if (successor !== undefined && successor.seq < this.#position)
      this.#jobs.set(successor.seq, NEW);
  }
}

/** Ignores the order of the fields, and those that are undefined. */
function format(status: object): string {
  return JSON.stringify(status, Object.keys(status).sort());
}

const ACTIONS = [
  ...(['append', 'pull', 'settle', 'settle'] as const).flatMap((name) => [name, name, name]),
  ...(['wait', 'wait', 'discard', 'retry', 'togglePause', 'changeFilter', 'failOver'] as const),
  ...(['replay', 'replayKey', 'reset', 'trim'] as const),
];

it('the status of every message agrees with a model, and no finished message is delivered', () => {
  const seen = new Set<string>();
  for (const seed of seeds(200)) {
    const comparison = new Comparison(seed);
    const dice = new Dice(-seed);
    const history: string[] = [];
    try {
      while (history.length < 100) {
        const action = dice.pick(ACTIONS);
        history.push(action);
        comparison[action]();
        // Otherwise a status would always have read the keys before the next action.
        if (dice.chance(0.7)) for (const state of comparison.compare()) seen.add(state);
      }
      comparison.drain();
    } catch (cause) {
      throw new Error(`seed ${seed} fails after ${history.join(', ')}`, { cause });
    }
  }
  const states = 'blocked dead finished in-flight not-matched ready retrying snoozed waiting';
  assert.equal([...seen].sort().join(' '), states);
});
