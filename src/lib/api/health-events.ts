/**
 * `GET /health` as server-sent events: the whole body immediately, and again whenever it changes,
 * at most ten times a second. Elapsed time and on-time heartbeats do not count as changes, because
 * a subscriber can extrapolate both. A periodic comment shows that the node is alive.
 *
 * Subscribing needs no token, so its cost is bounded: the node computes the body once for all
 * subscribers, and spends at most a quarter of its time sending it.
 */
import type { ServerResponse } from 'node:http';
import { setImmediate as turn } from 'node:timers/promises';
import { HEALTH_COMMENT_MS, HEALTH_PAUSE_FACTOR, HEALTH_POLL_MS } from '../http/limits.ts';
import type { RequestContext } from '../http/request-context.ts';
import { beginEvents } from './message-events.ts';
import type { NodePort } from './ports.ts';

/** How many subscribers get an event before the broadcast yields to the event loop. */
const TOLD_AT_ONCE = 128;
const COMMENT = Buffer.from(':\n\n');

/**
 * The fields of a secondary's health that change with time. Only a deviation from their expected
 * drift counts as a change.
 */
interface Moving {
  readonly lastSeenMsAgo: number | null;
  readonly nextAttemptInMs: number | null;
}

interface Body {
  readonly secondaries?: readonly Moving[];
  readonly readers?: readonly Moving[];
}

export class HealthFeed {
  readonly #port: Pick<NodePort, 'now' | 'awaitVisible'>;
  readonly #health: () => Body;
  readonly #onTimeMs: number;
  /** The subscribers, each with the last `#event` that it was sent. */
  readonly #watchers = new Map<ServerResponse, Buffer>();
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
  follow(context: RequestContext): void {
    if (!beginEvents(context)) return;
    const { res } = context;
    res.write(eventOf(this.#health()));
    this.#watchers.set(res, this.#event);
    res.once('close', () => this.#watchers.delete(res));
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      let told = { body: this.#health(), at: this.#port.now() };
      let commentAt = told.at + HEALTH_COMMENT_MS;
      let pauseMs = HEALTH_POLL_MS;
      while ((await this.#pause(pauseMs)) && this.#watchers.size > 0) {
        const [body, now] = [this.#health(), this.#port.now()];
        const hasNews = isNews(told.body, body, now - told.at, this.#onTimeMs);
        if (hasNews) [told, this.#event] = [{ body, at: now }, eventOf(body)];
        const isForAll = hasNews || now >= commentAt;
        if (isForAll) commentAt = now + HEALTH_COMMENT_MS;
        await this.#tell(isForAll);
        pauseMs = Math.max(HEALTH_POLL_MS, HEALTH_PAUSE_FACTOR * (this.#port.now() - now));
      }
    } finally {
      this.#isRunning = false;
      for (const res of this.#watchers.keys()) if (!res.destroyed) res.end();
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
  async #tell(isForAll: boolean): Promise<void> {
    let count = 0;
    for (const [res, had] of this.#watchers) {
      // A slow subscriber gets the current state later, not the backlog.
      if ((had === this.#event && !isForAll) || res.writableNeedDrain) continue;
      res.write(had === this.#event ? COMMENT : this.#event);
      this.#watchers.set(res, this.#event);
      count += 1;
      if (count % TOLD_AT_ONCE === 0) await turn();
    }
  }
}

function eventOf(body: Body): Buffer {
  return Buffer.from(`data: ${JSON.stringify(body)}\n\n`);
}

/**
 * Whether `after` differs from `before` by more than `elapsedMs` of elapsed time and on-time
 * heartbeats explain.
 */
export function isNews(before: Body, after: Body, elapsedMs: number, onTimeMs: number): boolean {
  if (fixed(before) !== fixed(after)) return true;
  // The times are rounded to ms, and a timer may fire slightly early.
  const ms = elapsedMs - 5;
  // All other fields are equal, so both bodies list the same nodes in the same order.
  const last = movingIn(before);
  return movingIn(after).some((now, index) => {
    const then = last[index] as Moving;
    const isPutOff = (now.nextAttemptInMs ?? 0) > Math.max(0, (then.nextAttemptInMs ?? 0) - ms);
    if (now.lastSeenMsAgo === null || then.lastSeenMsAgo === null) return isPutOff;
    const [isLate, wasLate] = [now.lastSeenMsAgo > onTimeMs, then.lastSeenMsAgo > onTimeMs];
    const wasSeen = wasLate && now.lastSeenMsAgo < then.lastSeenMsAgo + ms;
    return isPutOff || wasSeen || (isLate && !wasLate);
  });
}

function movingIn({ secondaries = [], readers = [] }: Body): readonly Moving[] {
  return [...secondaries, ...readers];
}

/** The body as JSON, with the time-dependent fields zeroed. */
function fixed(body: Body): string {
  return JSON.stringify(body, (name, value) =>
    (name === 'lastSeenMsAgo' || name === 'nextAttemptInMs') && value !== null ? 0 : value,
  );
}
