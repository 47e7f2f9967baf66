/**
 * Follows the log indefinitely, yielding each entry once and in order. When a node fails, the tail
 * resumes at the next node after the last entry it received. The request carries that entry's id,
 * so the node can verify that it has the same entry. The tail backs off after all nodes have failed
 * in turn.
 */
import type { ReadConcern } from '../core/concerns/read-concern.ts';
import { TAIL_COMMENT_MS } from '../http/limits.ts';
import { nodeAhead } from './ahead.ts';
import type { Caller, NodeRequest, OpenAnswer } from './caller.ts';
import { eventsIn, type LogEvent } from './entries.ts';
import { LogResetError, mayPass, NoAnswerError } from './errors.ts';
import { HEDGE_MS, hedge, type Winner } from './hedge.ts';
import type { Nodes } from './nodes.ts';
import type { TailOptions } from './options.ts';
import { askPosition, positionOrNull } from './position.ts';
import type { Entry, TailEntry } from './receipt.ts';
import { Scope } from './scope.ts';
import { watchTail } from './unresponsive.ts';

/**
 * Yields the entries from the start position in `options`. Ends only by throwing.
 * @throws TypeError if `after` is not an entry id; ProblemError for a rejection that is not
 *   retryable; LogResetError on a reset without `onReset`; the reason of an abort; any error from
 *   `onReset`
 */
export async function* followEntries(
  caller: Caller,
  nodes: Nodes,
  scope: Scope,
  options: TailOptions,
): AsyncGenerator<TailEntry> {
  // A node sends a keep-alive comment at least every TAIL_COMMENT_MS. This allows for one late
  // comment.
  const quietMsMax = 2 * TAIL_COMMENT_MS + caller.timeoutMs;
  const { readConcern = 'local', onReset } = options;
  const query = new URLSearchParams(readConcern === 'local' ? {} : { readConcern });
  // `Last-Event-ID` overrides all three once there is an id. The node checks that at most one of
  // them is given.
  const { from, last, since } = options;
  if (from !== undefined) query.set('from', String(from));
  if (last !== undefined) query.set('last', String(last));
  if (since !== undefined) query.set('since', since.toISOString());
  const path = `/messages?${query}`;
  const place = new Place(options);
  const retries = caller.retries(nodes.urls, scope, 'tail');
  let failures = 0;
  for (;;) {
    let [url] = nodes.readers() as [string];
    try {
      const resume = place.id === null ? {} : { 'last-event-id': place.id };
      const headers = { accept: 'text/event-stream', ...resume };
      const winner = await connect(caller, nodes, scope, { path, headers });
      const answer = winner.value;
      url = winner.url;
      // A server that is not a node will never send entries, so the stall warning stays armed for
      // it.
      if (positionOrNull(answer.response.headers) !== null) retries.wait?.rests();
      leaveWhenBehind(caller, nodes, answer, url, () => place.last, readConcern);
      leaveWhenUnresponsive(caller, nodes, answer, url, () => place.last);
      try {
        for await (const event of eventsIn(answer, quietMsMax)) {
          const hasBegun = place.id !== null;
          if (!place.isMoved(event, url)) continue;
          failures = 0;
          retries.succeeded();
          // A resumed stream has all entries after the id, including those before `since`.
          if (event.entry !== undefined && isBefore(event.entry, since)) continue;
          if (event.entry !== undefined) yield { ...event.entry, id: event.id };
          // A reset before the first position only moves the start, so it is not reported.
          else if (!hasBegun || event.reset === undefined) continue;
          else if (onReset === undefined) throw new LogResetError(event.reset, event.id);
          else onReset(event.reset);
        }
      } finally {
        answer.scope.close();
        winner.scope.close();
        retries.heard();
      }
      throw new NoAnswerError(`${url} closed the event stream`);
    } catch (error) {
      scope.throwIfOver();
      if (!mayPass(error)) throw error;
      nodes.leaveReader(url);
      failures += 1;
      if (failures % nodes.urls.length === 0) await retries.pause(scope, error);
    }
  }
}

/** Opens the event stream at the current read node, or by a hedged request at another node if that one is slow to respond. */
function connect(
  caller: Caller,
  nodes: Nodes,
  scope: Scope,
  request: NodeRequest,
): Promise<Winner<OpenAnswer>> {
  return hedge(scope, {
    urls: nodes.readers(),
    send: (attempt) => caller.open(attempt.scope, attempt.url, request),
    isRetryable: mayPass,
    failsFast: true,
    onResponse: (url, overtaken) => {
      if (overtaken.length > 0) nodes.readFrom(url);
    },
    errorOf: (errors) => errors.at(-1),
  });
}

function isBefore({ time }: Entry, since: Date | undefined): boolean {
  return since !== undefined && time !== undefined && new Date(time) < since;
}

/** The position of a tail. */
class Place {
  /** The seq of the last entry that is still valid. */
  last: number;
  /**
   * The id to resume after. Null until one is known; the node then chooses the start from the
   * query.
   */
  id: string | null;
  readonly #isAtEnd: boolean;

  /** @throws TypeError if `after` is not an entry id */
  constructor({ after, from, last, since }: TailOptions) {
    if (after !== undefined && !/^\d{1,16}(-[\w.-]+)?$/.test(after)) {
      throw new TypeError(`after must be the id of a tail entry; got '${after}'`);
    }
    this.id = after ?? (from === undefined ? null : String(from - 1));
    this.last = Number.parseInt(this.id ?? '0', 10);
    this.#isAtEnd = last !== undefined || since !== undefined;
  }

  /**
   * Applies an event. Returns false for a duplicate entry or a bare id.
   * @throws NoAnswerError if the event would leave a gap
   */
  isMoved({ id, entry, reset }: LogEvent, url: string): boolean {
    if (entry === undefined && reset === undefined) {
      // The log grows while the tail is disconnected, so a tail with `last` or `since` must pin its
      // start.
      if (this.#isAtEnd) this.id ??= id;
      this.last = Math.max(this.last, Number.parseInt(this.id ?? '0', 10));
      return false;
    }
    const last = reset === undefined ? entry.seq : reset.from - 1;
    const isNext = reset === undefined ? last <= this.last + 1 : last <= this.last;
    if (!isNext && this.id !== null && reset?.reason !== 'trimmed') {
      throw new NoAnswerError(`${url} skipped seq ${this.last + 1}`);
    }
    if (reset === undefined && last <= this.last) return false;
    this.last = last;
    // An event may have no id, as behind a proxy. A bare seq is a valid id.
    this.id = id === '' ? String(last) : id;
    return true;
  }
}

/**
 * Closes the connection when its node keeps lagging behind another node, so that the tail resumes
 * there.
 */
function leaveWhenBehind(
  caller: Caller,
  nodes: Nodes,
  { response, scope }: OpenAnswer,
  url: string,
  last: () => number,
  concern: ReadConcern,
): void {
  const others = nodes.urls.filter((other) => other !== url);
  if (others.length === 0) return;
  nodeAhead(caller, scope, url, others, positionOrNull(response.headers), last, concern).then(
    (ahead) => {
      nodes.readFrom(ahead);
      scope.close();
    },
    () => {}, // The connection ended first.
  );
}

/** Closes the connection when another call suspects its node, and that node fails a check that another node passes. */
function leaveWhenUnresponsive(
  caller: Caller,
  nodes: Nodes,
  { scope: connection }: OpenAnswer,
  url: string,
  lastSeq: () => number,
): void {
  const others = nodes.urls.filter((other) => other !== url);
  if (others.length === 0) return;
  const findReplacement = async (): Promise<string | null> => {
    const scope = new Scope([connection]);
    const ping = async (node: string) => {
      if ((await askPosition(caller, scope, node)) === null) throw new NoAnswerError();
      return node;
    };
    try {
      const own = ping(url);
      const isAlive = await Promise.race([own, scope.sleep(HEDGE_MS)]).catch(() => undefined);
      if (isAlive !== undefined || scope.isOver) return null;
      const first = await Promise.any([own, ...others.map(ping)]).catch(() => url);
      return first === url ? null : first;
    } finally {
      scope.close();
    }
  };
  const moveTo = (replacement: string) => {
    nodes.readFrom(replacement);
    connection.close();
  };
  watchTail(connection, { url, lastSeq, findReplacement, moveTo });
}
