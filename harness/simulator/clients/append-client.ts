/**
 * A client that appends and follows redirects to the master. Without a response it retries with the
 * same idempotency key at any machine that accepts appends. Some clients have a timeout and some
 * disconnect. A bulk append has one key per message, and may be retried in a different grouping.
 *
 * With workloads, some requests are pipelined behind another, and some reuse the key of another.
 */

import type { WriteConcern } from '../../../src/lib/protocol/appends/write-concern-value.ts';
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import { isResult } from '../checks/consumer-checks.ts';
import { mustEqual } from '../checks/invariant-ids.ts';
import type { Operation } from '../checks/linearizer.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { AppendAttempt, type AppendResult, type Connection } from './append-attempt.ts';
import { type AppendPlan, generatePlan, PLAIN } from './append-plan.ts';

/** The results after which a client does not send an append again. */
const FINAL = [
  'acked',
  'timeout',
  'trimmed',
  'w-exceeds-cluster',
  'conflict',
  'input-expired',
  'length-differs',
  'precondition-failed',
  'content-too-large',
  'idempotency-key-reused',
];

/** Where the first request of a client is sent. */
interface Route {
  readonly connection: Connection;
  readonly latencyMs: number;
  readonly afterKey: string | null;
}

interface Extras {
  readonly plan?: AppendPlan;
  readonly route?: Route;
}

export class AppendClient {
  readonly texts: readonly string[];
  /** No key, one key for the whole batch, or one key per message of a bulk append. */
  readonly keys: readonly string[];
  readonly w: WriteConcern;
  readonly timeoutMs: number;
  readonly operation: Operation;
  readonly plan: AppendPlan;
  isAcked = false;
  /** Whether it is a worker's result that got a 422, because another result has its key. */
  isKeyTaken = false;
  /** The seq of its first message; 0 until it is stored. */
  seq = 0;
  /** Whether it has stopped sending. */
  isOver = false;
  readonly #world: World;
  /** Whether the seed has chosen its options, and may add followers and rivals. */
  readonly #isRandom: boolean;
  #target: Machine | null = null;
  /** The master named by the last response. */
  #masterHint: string | null = null;
  /** The epoch in which an earlier attempt was stored. */
  #storedUnder: number | null = null;
  #attempt = 0;

  /**
   * @param w the write concern; if omitted, the seed chooses it, the timeout and the plan
   * @param operation the operation in progress, if this is a regrouped retry
   */
  constructor(
    world: World,
    texts: readonly string[],
    keys: readonly string[],
    w?: WriteConcern,
    operation = world.linearizer.begin(),
    { plan, route }: Extras = {},
  ) {
    this.#world = world;
    this.texts = texts;
    this.keys = keys;
    const choices = listWriteConcerns(world);
    this.w = w ?? world.pick(choices);
    const hasTimeout = w === undefined && world.happens(0.2);
    this.timeoutMs = hasTimeout ? world.random() * 3000 : Number.POSITIVE_INFINITY;
    this.operation = operation;
    this.#isRandom = w === undefined && world.tags !== null;
    this.plan = plan ?? (this.#isRandom ? generatePlan(world, texts, this.isBulk) : PLAIN);
    const sentOn = this.#try(route);
    const isConditional = this.plan.conditions.length > 0 || this.plan.expectedLength !== null;
    if (sentOn !== null && this.#isRandom && world.happens(isConditional ? 0.25 : 0.05))
      this.#addFollower(sentOn);
  }

  /** Whether each text is a separate append. */
  get isBulk(): boolean {
    return this.keys.length > 1;
  }

  /** Increases with every request and every failure. */
  get attempt(): number {
    return this.#attempt;
  }

  /** The number of appends. */
  get count(): number {
    return Math.max(1, this.keys.length);
  }

  /** Pipelines another client's request behind this one. */
  #addFollower(route: Route): void {
    const world = this.#world;
    const texts = (world.happens(0.3) ? ['+', '+b'] : ['+']).map((end) => this.texts[0] + end);
    const keys = texts.map((text) => `key-${text}`);
    const afterKey = world.happens(0.3) ? (this.keys.at(-1) ?? null) : null;
    const extras = { route: { ...route, afterKey } };
    world.clients.push(new AppendClient(world, texts, keys, undefined, undefined, extras));
  }

  /** Sends another message with this key to the same machine, while the original is replicated. */
  #addRival(machine: Machine, key: string): void {
    const world = this.#world;
    const text = `rival ${world.clients.length}`;
    const [texts, keys] = world.happens(0.3)
      ? [
          [text, `${text}b`],
          [key, `key-${text}`],
        ]
      : [[text], [key]];
    const route = { connection: connectTo(machine), latencyMs: world.latency(), afterKey: null };
    const w = world.pick(listWriteConcerns(world));
    world.clients.push(new AppendClient(world, texts, keys, w, undefined, { route }));
  }

  /** Returns where it has sent the request; null if no machine accepts appends. */
  #try(given?: Route): Route | null {
    const world = this.#world;
    const { appendTargets } = world.cluster;
    const machine =
      given?.connection.machine ??
      appendTargets.find(({ id }) => id === this.#masterHint) ??
      world.pick(appendTargets);
    this.#masterHint = null;
    this.#target = machine ?? null;
    this.#attempt += 1;
    const number = this.#attempt;
    if (machine === undefined) {
      this.#retry();
      return null;
    }
    const route = given ?? {
      connection: connectTo(machine),
      latencyMs: world.latency(),
      afterKey: null,
    };
    const attempt = new AppendAttempt(world, this, route.connection, route.afterKey, {
      onAccepted: (at, accepted, epoch) => this.#stored(machine, at, accepted, epoch),
      onWaiting: () => this.#mayDisconnect(machine, attempt, number),
      onResults: (results) => this.#ended(results, number),
    });
    world.clock.after(route.latencyMs, () => {
      if (!machine.isUp && this.#attempt === number) this.#retry();
      else machine.now(() => attempt.arrive());
    });
    // A hung connection gives no error, so the client times out and tries another machine.
    if (this.keys.length > 0) world.clock.after(6000, () => this.#giveUpOn(number));
    return route;
  }

  #giveUpOn(attempt: number): void {
    if (this.#attempt === attempt && !this.isOver && !this.#world.isHealed) this.#retry();
  }

  /** Retries after a missing response or a retryable error. That is safe only with a key. */
  #retry(): void {
    this.#target = null;
    this.#attempt += 1;
    if (this.keys.length === 0) {
      this.isOver = true;
      return;
    }
    const attempt = this.#attempt;
    this.#world.clock.after(50 + this.#world.random() * 500, () => {
      if (this.#attempt !== attempt || this.isOver) return;
      if (this.isBulk && this.#world.happens(0.5)) this.#regroup();
      else this.#try();
    });
  }

  /** Splits the appends among new clients, which retry them. */
  #regroup(): void {
    const { texts, keys, w, operation } = this;
    const world = this.#world;
    this.isOver = true;
    for (let from = 0; from < texts.length;) {
      const to = from + 1 + Math.floor(world.random() * (texts.length - 1));
      const part = [texts.slice(from, to), keys.slice(from, to)] as const;
      const conditions = this.plan.conditions.slice(from, to);
      const hasCondition = conditions.some((unless) => unless !== null);
      const plan = { ...this.plan, conditions: hasCondition ? conditions : [] };
      world.clients.push(new AppendClient(world, ...part, w, operation, { plan }));
      from = to;
    }
  }

  #stored(machine: Machine, at: number, { seq, count, isDuplicate }: Accepted, epoch: number) {
    const world = this.#world;
    world.log(`${machine.id}: append ${this.texts[at]} w=${this.w} -> ${seq}`);
    const before = this.#storedUnder;
    if (before !== null && before < epoch && !isDuplicate) world.reached('lost-key-appended');
    if (isDuplicate) world.reached('duplicate');
    this.#storedUnder = epoch;
    if (at === 0) this.seq = seq;
    const key = this.keys[this.isBulk ? at + count - 1 : 0];
    if (world.happens(0.02) && key !== undefined) this.#useKeyAgain(machine, key);
    const isOneMessage = this.texts.length === this.keys.length;
    if (this.#isRandom && isOneMessage && !world.isHealed && world.happens(0.1))
      this.#addRival(machine, key as string);
  }

  /** Simulates a client bug: the same key with a different message. It must be rejected. */
  #useKeyAgain({ id, clock, node }: Machine, key: string): void {
    const { w, texts } = this;
    const { log } = node;
    const { length } = log;
    const messages = packMessages([...(this.isBulk ? [] : texts.slice(1)), `not ${texts[0]}`]);
    const request = { messages, key, w, deadline: clock };
    const { kind } = (node.master as Master).append(request, clock, () => {});
    const message = `${id}: a key reused for a different message was not rejected cleanly`;
    mustEqual('rejection-has-no-effect', [kind, log.length], ['rejected', length], message);
    this.#world.reached('key-reused');
  }

  #mayDisconnect(machine: Machine, attempt: AppendAttempt, number: number): void {
    const world = this.#world;
    if (!world.happens(0.05) || world.isHealed) return;
    machine.later(world.random() * 2000, () => {
      if (this.isOver || this.#attempt !== number) return;
      attempt.cancel();
      this.isOver = true;
      world.log(`client ${this.texts[0]}: disconnects`);
    });
  }

  #ended(results: readonly AppendResult[], attempt: number): void {
    if (attempt !== this.#attempt || this.isOver) return;
    const [first] = results as [AppendResult];
    const names = results.map((result) => (typeof result === 'string' ? result : result.problem));
    for (const result of results)
      if (typeof result !== 'string') this.#world.reached(result.problem);
    if (new Set(names).size > 1) this.#world.reached('bulk-results-differ');
    if (typeof first === 'string') this.#world.log(`client ${this.texts[0]}: ${first}`);
    else if (first.problem === 'not-master') this.#masterHint = first.master.id;
    this.isAcked = names.every((name) => name === 'acked');
    // After a loss of committed entries, two messages may have had the same seq and result key.
    this.isKeyTaken = names[0] === 'idempotency-key-reused' && this.texts.some(isResult);
    this.isOver = names.every((name) => FINAL.includes(name));
    if (!this.isOver) this.#retry();
  }

  /** Retries if the client was waiting at the machine that crashed. */
  crashed(machine: Machine): void {
    if (this.#target === machine && !this.isOver) this.#retry();
  }
}

function connectTo(machine: Machine): Connection {
  return { machine, sent: 0, placed: 0 };
}

function listWriteConcerns(world: World): WriteConcern[] {
  const some = 1 + Math.floor(world.random() * world.profile.nodes);
  return ['majority', 'majority', 'all', 1, 1, some];
}
