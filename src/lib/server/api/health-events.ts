/**
 * `GET /health` as server-sent events: the whole body immediately, and again whenever it changes,
 * at most ten times a second. Elapsed time and on-time heartbeats do not count as changes, because
 * a subscriber can extrapolate both. A periodic comment shows that the node is alive.
 *
 * Subscribing needs no token, so its cost is bounded: the node computes the body once for all
 * subscribers, and spends at most a quarter of its time sending it.
 */
import type { ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { RequestContext } from '../http/inbound/request-context.ts';
import { HEALTH_COMMENT_MS, HEALTH_PAUSE_FACTOR, HEALTH_POLL_MS } from './limits.ts';
import type { NodePort } from './ports.ts';
import { startEventStream } from './read/sse-tail.ts';

/** How many subscribers get an event before the broadcast yields to the event loop. */
const BROADCAST_BATCH_SIZE = 128;
const COMMENT = Buffer.from(':\n\n');

/**
 * The fields of a secondary's health that change with time. Only a deviation from their expected
 * drift counts as a change.
 */
interface TimedFields {
  readonly lastSeenMsAgo: number | null;
  readonly nextAttemptInMs: number | null;
}

interface Body {
  readonly secondaries?: readonly TimedFields[];
  readonly readers?: readonly TimedFields[];
}

export class HealthFeed {
  readonly #port: Pick<NodePort, 'now' | 'awaitVisible'>;
  readonly #health: () => Body;
  readonly #onTimeMs: number;
  /** The subscribers, each with the last `#event` that it was sent. */
  readonly #subscribers = new Map<ServerResponse, Buffer>();
  /** The event for the latest change. */
  #event: Buffer = COMMENT;
  #isRunning = false;

  /**
   * @param health computes the body of `GET /health`
   * @param onTimeMs the largest `lastSeenMsAgo` of a secondary that responds to its heartbeats in
   *   time
   */
  constructor(
    port: Pick<NodePort, 'now' | 'awaitVisible'>,
    health: () => Body,
    onTimeMs = Number.POSITIVE_INFINITY,
  ) {
    this.#port = port;
    this.#health = health;
    this.#onTimeMs = onTimeMs;
  }

  /** Streams events until the client disconnects or the node stops. */
  subscribe(context: RequestContext): void {
    if (!startEventStream(context)) return;
    const { res } = context;
    res.write(encodeEvent(this.#health()));
    this.#subscribers.set(res, this.#event);
    res.once('close', () => this.#subscribers.delete(res));
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      let lastSent = { body: this.#health(), at: this.#port.now() };
      let commentAt = lastSent.at + HEALTH_COMMENT_MS;
      let pauseMs = HEALTH_POLL_MS;
      while ((await this.#pause(pauseMs)) && this.#subscribers.size > 0) {
        const body = this.#health();
        const now = this.#port.now();
        const isChanged = hasChanged(lastSent.body, body, now - lastSent.at, this.#onTimeMs);
        if (isChanged) {
          lastSent = { body, at: now };
          this.#event = encodeEvent(body);
        }
        const isForAll = isChanged || now >= commentAt;
        if (isForAll) commentAt = now + HEALTH_COMMENT_MS;
        await this.#broadcast(isForAll);
        pauseMs = Math.max(HEALTH_POLL_MS, HEALTH_PAUSE_FACTOR * (this.#port.now() - now));
      }
    } finally {
      this.#isRunning = false;
      for (const res of this.#subscribers.keys()) if (!res.destroyed) res.end();
    }
  }

  /**
   * Resolves with true after `ms`, or with false when the node stops. It sleeps by waiting for a
   * seq that the log never reaches.
   */
  #pause(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const waiter = this.#port.awaitVisible(
        Number.MAX_SAFE_INTEGER,
        this.#port.now() + ms,
        (end) => resolve(end !== 'stopping'),
      );
      if (waiter === null) resolve(false);
    });
  }

  /**
   * Sends the latest event to the subscribers that have not had it. If `isForAll`, the others get a
   * keep-alive comment.
   */
  async #broadcast(isForAll: boolean): Promise<void> {
    let count = 0;
    for (const [res, sentEvent] of this.#subscribers) {
      // A slow subscriber gets the current state later, not the backlog.
      if ((sentEvent === this.#event && !isForAll) || res.writableNeedDrain) continue;
      res.write(sentEvent === this.#event ? COMMENT : this.#event);
      this.#subscribers.set(res, this.#event);
      count += 1;
      if (count % BROADCAST_BATCH_SIZE === 0) await nextTurn();
    }
  }
}

function encodeEvent(body: Body): Buffer {
  return Buffer.from(`data: ${JSON.stringify(body)}\n\n`);
}

/**
 * Whether `after` differs from `before` by more than `elapsedMs` of elapsed time and on-time
 * heartbeats explain.
 */
export function hasChanged(
  before: Body,
  after: Body,
  elapsedMs: number,
  onTimeMs: number,
): boolean {
  if (withoutTimes(before) !== withoutTimes(after)) return true;
  // The times are rounded to ms, and a timer may fire slightly early.
  const ms = elapsedMs - 5;
  // All other fields are equal, so both bodies list the same nodes in the same order.
  const last = pickTimedFields(before);
  return pickTimedFields(after).some((now, index) => {
    const previous = last[index] as TimedFields;
    const isPostponed =
      (now.nextAttemptInMs ?? 0) > Math.max(0, (previous.nextAttemptInMs ?? 0) - ms);
    if (now.lastSeenMsAgo === null || previous.lastSeenMsAgo === null) return isPostponed;
    const isLate = now.lastSeenMsAgo > onTimeMs;
    const wasLate = previous.lastSeenMsAgo > onTimeMs;
    const wasSeen = wasLate && now.lastSeenMsAgo < previous.lastSeenMsAgo + ms;
    return isPostponed || wasSeen || (isLate && !wasLate);
  });
}

function pickTimedFields({ secondaries = [], readers = [] }: Body): readonly TimedFields[] {
  return [...secondaries, ...readers];
}

/** The body as JSON, with the time-dependent fields zeroed. */
function withoutTimes(body: Body): string {
  return JSON.stringify(body, (name, value) =>
    (name === 'lastSeenMsAgo' || name === 'nextAttemptInMs') && value !== null ? 0 : value,
  );
}
