/**
 * `POST /consumers/{name}/pull` at the master. It settles deliveries, takes messages, and waits for
 * them in a long poll. It responds only when a majority has stored the consumer's new state, so a
 * deposed master delivers nothing.
 */
import type { ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  type Consumer,
  type DeliveryId,
  deliveryKeyPrefix,
} from '../../core/consumers/consumer.ts';
import { DamagedError } from '../../core/log/cold-log.ts';
import type { Master } from '../../core/master.ts';
import { parsePrefer, type WaitPreference } from '../../http/headers.ts';
import { toHttpProblem } from '../../http/problems.ts';
import { type RequestContext, sendJson } from '../../http/server/request-context.ts';
import { deliveryIdText, type PullRequest } from '../../wire/consumer-requests.ts';
import { PULL_BYTES_MAX, PULL_WAIT_MS_MAX } from '../limits.ts';
import type { NodePort } from '../ports.ts';
import { awaitVisible } from '../read/visibility.ts';
import { noSuchConsumer, replicated } from './access.ts';
import { deliveryEncoder, STOPPED } from './encoding.ts';

/** The wait of a long poll. Its deadline stays the same if the request moves to another master. */
export interface PullWait {
  readonly preference: WaitPreference;
  readonly deadline: number;
}

/** The wait that a pull asks for, up to `PULL_WAIT_MS_MAX`; null without a preference. */
export function parsePullWait({ req }: RequestContext, now: number): PullWait | null {
  const asked = parsePrefer(req.headers.prefer);
  if (asked === null) return null;
  const longest = { waitMs: PULL_WAIT_MS_MAX, applied: `wait=${PULL_WAIT_MS_MAX / 1000}` };
  const preference = asked.waitMs > PULL_WAIT_MS_MAX ? longest : asked;
  return { preference, deadline: now + preference.waitMs };
}

export class Pull {
  readonly #port: NodePort;
  readonly #master: Master;
  readonly #consumer: Consumer;
  readonly #context: RequestContext;
  readonly #request: PullRequest;
  readonly #ids: DeliveryId[] = [];
  /**
   * The JSON of the delivered messages. They are encoded as soon as they are taken, because
   * retention may remove them before the response is sent.
   */
  #messages = '';
  #skipped = 0;

  constructor(
    port: NodePort,
    master: Master,
    consumer: Consumer,
    context: RequestContext,
    request: PullRequest,
  ) {
    this.#port = port;
    this.#master = master;
    this.#consumer = consumer;
    this.#context = context;
    this.#request = request;
  }

  async run(wait: PullWait | null): Promise<void> {
    const port = this.#port;
    const consumer = this.#consumer;
    const request = this.#request;
    const { res } = this.#context;
    const { ack, nack, extend, release } = request;
    // Even a settlement that changes nothing here must reach a majority. The delivery may come from
    // a newer master that this node does not know about.
    if (ack.length + nack.length + extend.length + release.length > 0)
      this.#master.consumers.changed(consumer);
    try {
      const expired = consumer.settle(request, port.now());
      // The settlement must not wait for the end of a long poll.
      if (wait !== null) port.flushSoon();
      if (request.max > 0) await this.#collect(expired.length > 0 ? 0 : (wait?.deadline ?? 0));
      if (this.#isActive) this.#skipped = consumer.reportSkipped();
      await replicated(port, this.#master);
      const rest = JSON.stringify({
        expired: expired.map(deliveryIdText),
        skipped: this.#skipped || undefined,
        stopped: consumer.isStopped ? STOPPED : undefined,
      });
      const headers = this.#context.logHeaders();
      if (wait !== null) headers.push('Preference-Applied', wait.preference.applied);
      if (res.destroyed) this.#release();
      else sendJson(res, 200, `{"messages":[${this.#messages}],${rest.slice(1)}`, headers);
    } catch (error) {
      this.#release();
      throw error;
    }
  }

  /** Whether this master may still change the consumer. */
  get #isActive(): boolean {
    const { consumers, fencedBy } = this.#master;
    return fencedBy === null && consumers.get(this.#consumer.state.name) === this.#consumer;
  }

  /**
   * Undoes a pull whose response will not reach the worker. Its messages are released, so that they
   * need not wait for their ack timeout, and the next pull reports the skipped messages again.
   */
  #release(): void {
    if (!this.#isActive) return;
    this.#consumer.state.reported -= this.#skipped;
    this.#master.consumers.changed(this.#consumer);
    this.#consumer.settle({ ack: [], nack: [], extend: [], release: this.#ids }, this.#port.now());
    this.#port.flushSoon();
  }

  /** Takes messages. If none is available and none was skipped, waits for one until `deadline`. */
  async #collect(deadline: number): Promise<void> {
    const port = this.#port;
    const consumer = this.#consumer;
    const { res } = this.#context;
    for (;;) {
      const hasMore = this.#take();
      const { skipped, reported, name } = consumer.state;
      const hasNews = this.#ids.length > 0 || skipped > reported;
      if (hasMore) await nextTurn();
      else if (hasNews || port.now() >= deadline) return;
      else if (await this.#awaitWork(res, deadline)) return;
      const rejection = this.#master.writeRejection();
      if (rejection !== null) throw toHttpProblem(rejection);
      if (!this.#isActive) throw toHttpProblem(noSuchConsumer(name));
      if (res.destroyed) return;
    }
  }

  /**
   * Takes the available messages. Returns true if it has paused to let other requests run, and must
   * be called again.
   */
  #take(): boolean {
    const { log, committed } = this.#master;
    const { state } = this.#consumer;
    const encode = deliveryEncoder(log, state);
    const prefix = deliveryKeyPrefix(state);
    try {
      return this.#consumer.take(committed, this.#port.now(), (seq, attempt, serial) => {
        this.#messages += (this.#ids.length > 0 ? ',' : '') + encode(seq, attempt, serial);
        this.#ids.push({ prefix, seq, serial });
        return this.#ids.length < this.#request.max && this.#messages.length < PULL_BYTES_MAX;
      });
    } catch (error) {
      // The messages before the damage are delivered, and the next pull reports it.
      if (error instanceof DamagedError && this.#ids.length > 0) return false;
      throw error;
    }
  }

  /** Waits until a match is committed or the consumer changes. Returns true if the node is stopping. */
  async #awaitWork(res: ServerResponse, deadline: number): Promise<boolean> {
    const port = this.#port;
    const { filter, isBlocked, listeners, state } = this.#consumer;
    const wake = { now: () => {} };
    const onChange = () => wake.now();
    const watch = port.tagWatches.majority;
    const watcher = filter === null || isBlocked ? null : watch.watch(filter, onChange);
    const seq = filter === null && !isBlocked ? state.next : Number.MAX_SAFE_INTEGER;
    listeners.add(onChange);
    const end = await awaitVisible(port, res, seq, deadline, 'majority', wake);
    listeners.delete(onChange);
    if (watcher !== null) watch.cancel(watcher);
    return end === 'stopping';
  }
}
