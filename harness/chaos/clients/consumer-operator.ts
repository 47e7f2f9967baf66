/**
 * An operator who pauses, resumes and resets one consumer while its workers keep running. Each
 * request is retried until it is confirmed, before the next one is sent.
 */
import type { Dice } from '../../server/support.ts';
import type { Consumer, Delivery, Pause } from '../history.ts';
import { type JsonResponse, sleep } from '../http.ts';
import { isWithinFaultModel } from '../rules/durability.ts';
import type { ConsumerApi, RequestOptions } from './consumer-api.ts';
import type { Workload } from './workload.ts';

/** Longer than a fault, because an abandoned request may take effect at an unknown time. */
const TIMEOUT_MS = 10_000;
/** The longest wait for the workers to catch up before a reset, in ms. */
const CATCH_UP_MS = 6000;
/** A backward reset goes to one of this many newest deliveries, which keeps replays short. */
const RECENT_DELIVERIES = 60;

/** The body of a reset, and the bounds of the position that it sets, as far as they are known. */
interface Target {
  readonly body: { readonly from: number | 'end' } | { readonly since: string };
  readonly low: number;
  readonly high: number;
}

export class ConsumerOperator {
  readonly #run: Workload;
  readonly #consumer: Consumer;
  readonly #api: ConsumerApi;
  readonly #dice: Dice;
  #resetCount = 0;
  /** The last confirmed reset, which is sent again as a client would after a lost response. */
  #lastReset: RequestOptions | null = null;

  constructor(run: Workload, consumer: Consumer, api: ConsumerApi, dice: Dice) {
    this.#run = run;
    this.#consumer = consumer;
    this.#api = api;
    this.#dice = dice;
  }

  /** Operates the consumer until the run is closing. The last pause ends with a resume. */
  async operate(): Promise<void> {
    const dice = this.#dice;
    while (!this.#run.isClosing) {
      await sleep(dice.integer(200, 1500));
      await this.#sendHarmlessRequest();
      if (dice.chance(0.8)) await this.#waitForCheckpoint();
      if (dice.chance(0.5)) await this.#pause();
      else await this.#reset();
    }
  }

  /** Undoes a pause that a stray request or an accepted loss may have brought back. */
  async resumeIfInDoubt(): Promise<void> {
    const hasStrayPause = this.#consumer.strays.some(({ path }) => path === '/pause');
    if (hasStrayPause || this.#run.history.voids.length > 0) await this.#post('/resume');
  }

  async #pause(): Promise<void> {
    const { now } = this.#run;
    if ((await this.#post('/pause')) === null) return;
    const pause: Pause = { from: now(), to: Number.POSITIVE_INFINITY };
    this.#consumer.pauses.push(pause);
    if (this.#dice.chance(0.4)) await this.#reset();
    await this.#sendHarmlessRequest();
    await sleep(this.#dice.integer(100, 2500));
    pause.to = now();
    await this.#post('/resume');
  }

  /** Repeats the last reset, or sends a `PUT` without `delayMs`, as a worker without that option does. */
  async #sendHarmlessRequest(): Promise<void> {
    // In memory the consumer may have been lost, and these requests would then change it.
    if (this.#run.history.mode === 'memory') return;
    const { delayMs: _, ...olderSettings } = this.#consumer.settings;
    if (this.#dice.chance(0.5)) await this.#api.put(this.#dice, olderSettings);
    else if (this.#lastReset !== null) await this.#post('/reset', this.#lastReset);
  }

  /** Waits until all messages up to the newest delivery are finished, and records that. */
  async #waitForCheckpoint(): Promise<void> {
    const run = this.#run;
    const before = findNewestSeq(this.#listRecentDeliveries()) + 1;
    const deadline = run.now() + CATCH_UP_MS;
    while (run.now() < deadline && !run.isClosing) {
      const path = `/reset-preview?from=${before}`;
      const response = await this.#api.send(path, { mayBeTrimmed: true }, this.#dice);
      // A new master may not have committed these messages yet.
      const isComplete = Number(response?.headers['log-committed']) >= before - 1;
      if (response?.status === 410 || (isComplete && response?.body?.dropped === 0)) {
        this.#consumer.checkpoints.push({ at: run.now(), before });
        return;
      }
      await sleep(200);
    }
  }

  async #reset(): Promise<void> {
    const { now, history } = this.#run;
    const target = this.#pickTarget();
    if (target === null) return;
    const hasNewKeys = this.#dice.chance(0.25);
    const request = {
      headers: { 'idempotency-key': `"reset-${++this.#resetCount}"` },
      body: { ...target.body, newKeys: hasNewKeys },
    };
    const sentAt = now();
    const response = await this.#post('/reset', { ...request, mayBeTrimmed: true });
    if (response?.status !== 200) return;
    const reset = { sentAt, at: now(), low: target.low, high: target.high, hasNewKeys };
    this.#consumer.resets.push(reset);
    this.#lastReset = request;
    // A time before the start of the log means the start.
    if ('since' in target.body)
      reset.high = history.trims.reduce((max, { before }) => Math.max(max, before), reset.high);
    else if (target.body.from === 'end') {
      const preview = await this.#retry('/reset-preview?from=end', {});
      reset.high = preview?.body.from ?? reset.high;
    }
  }

  #pickTarget(): Target | null {
    const dice = this.#dice;
    const recent = this.#listRecentDeliveries();
    if (recent.length === 0) return null;
    const undelivered = findNewestSeq(recent) + 1;
    if (dice.chance(0.15))
      return { body: { from: 'end' }, low: undelivered, high: Number.POSITIVE_INFINITY };
    const { seq, time } = dice.pick(recent);
    if (dice.chance(0.3)) {
      const low = findNewestSeq(recent.filter((delivery) => delivery.time < time)) + 1;
      return { body: { since: new Date(time).toISOString() }, low, high: seq };
    }
    // A seq beyond the log's end gets 400, so a forward reset goes to where the fastest consumer is.
    const all = this.#run.history.consumers.flatMap((each) => this.#listRecentDeliveries(each));
    const from = dice.chance(0.25) ? findNewestSeq(all) + 1 : seq;
    return { body: { from }, low: from, high: from };
  }

  /** The newest deliveries, except those of messages that may have been lost. */
  #listRecentDeliveries({ deliveries } = this.#consumer): Delivery[] {
    return deliveries
      .slice(-RECENT_DELIVERIES)
      .filter(({ sentAt }) => isWithinFaultModel(this.#run.history, sentAt));
  }

  #post(path: string, options: RequestOptions = {}): Promise<JsonResponse | null> {
    return this.#retry(path, { method: 'POST', body: {}, ...options });
  }

  /** Sends a request until it gets 200, 400 or 410. Null if the run ends first. */
  async #retry(path: string, options: RequestOptions): Promise<JsonResponse | null> {
    const run = this.#run;
    while (!run.isOver) {
      const sentAt = run.now();
      // With elections, a node may have forwarded the request before it returned an error.
      let isStray = run.history.master === null;
      try {
        const timed = { ...options, timeoutMs: TIMEOUT_MS };
        const response = await this.#api.sendOrThrow(path, timed, this.#dice);
        if ([200, 400, 410].includes(response.status)) return response;
      } catch (error) {
        isStray = (error as NodeJS.ErrnoException).code !== 'ECONNREFUSED';
      }
      if (isStray) this.#consumer.strays.push({ path, sentAt, at: run.now() });
      await sleep(this.#dice.integer(10, 200));
    }
    return null;
  }
}

function findNewestSeq(deliveries: readonly Delivery[]): number {
  return Math.max(0, ...deliveries.map(({ seq }) => seq));
}
