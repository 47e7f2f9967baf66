/**
 * Follows the log indefinitely, yielding each entry once and in order. When a node fails, the tail
 * resumes at the next node after the last entry it received. The request carries that entry's id,
 * so the node can verify that it has the same entry. The tail backs off after all nodes have failed
 * in turn.
 */

import { TAIL_COMMENT_MS } from '../../../protocol/limits.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { isBadRequest, isRetryable, LogResetError, NoAnswerError } from '../errors.ts';
import { noteLongCall } from '../line-stream/process-alive.ts';
import type { TailOptions } from '../options.ts';
import type { Entry, LogReset, TailEntry } from '../responses.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { addFilter } from '../tags.ts';
import type { NodeRequest, OpenResponse, Transport } from '../transport.ts';
import { DRAINED, type LogEvent, streamEvents } from './entries.ts';
import { hedge, type Winner } from './hedge.ts';
import { positionOrNull } from './position.ts';
import type { ReadPlan } from './read-router.ts';
import { TailMonitor } from './tail-monitor.ts';

/** The tail is about to wait, to report a reset or to fail, so a batch must end here. */
export interface BatchEnd {
  /** The position up to which the node has searched; null if the last entry's id must serve. */
  readonly searched: string | null;
}

/**
 * Yields the entries from the start position in `options`. Ends only by throwing.
 * @throws TypeError if `after` or `tags` is invalid; ProblemError for a rejection that is not
 *   retryable; LogResetError on a reset without `onReset`; the reason of an abort; any error from
 *   `onReset`
 */
export function followEntries(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  options: TailOptions,
): AsyncGenerator<TailEntry>;
export function followEntries(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  options: TailOptions,
  endsBatches: true,
): AsyncGenerator<TailEntry | BatchEnd>;
export async function* followEntries(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  options: TailOptions,
  endsBatches = false,
): AsyncGenerator<TailEntry | BatchEnd> {
  // A node sends a keep-alive comment at least every TAIL_COMMENT_MS. This allows for one late
  // comment.
  const idleTimeoutMs = 2 * TAIL_COMMENT_MS + transport.timeoutMs;
  const { readConcern = 'local', onReset } = options;
  const query = new URLSearchParams(readConcern === 'local' ? {} : { readConcern });
  // `Last-Event-ID` overrides all three once there is an id. The node checks that at most one of
  // them is given.
  const { from, last, since } = options;
  if (from !== undefined) query.set('from', String(from));
  if (last !== undefined) query.set('last', String(last));
  if (since !== undefined) query.set('since', since.toISOString());
  addFilter(query, options.tags);
  const path = `/messages?${query}`;
  const cursor = new ResumePoint(options);
  const retries = transport.retries(nodes.urls, scope, 'tail');
  let failures = 0;
  /** The nodes that have rejected the filter since the last connection, as older versions do. */
  const rejecting = new Set<string>();
  const onBadRequest = (url: string) => rejecting.add(url);
  /** Stays true if `onReset` fails. The cursor is then past the reset, so a retry would skip it. */
  let isInReset = false;
  const report = async (reset: LogReset, id: string) => {
    if (onReset === undefined) throw new LogResetError(reset, id);
    isInReset = true;
    await scope.within(Promise.resolve(onReset(reset)));
    isInReset = false;
  };
  noteLongCall(scope);
  for (;;) {
    const plan = await nodes.reads.plan(scope, true);
    let [url] = plan.urls as [string];
    let monitor: TailMonitor | undefined;
    try {
      const resume = cursor.id === null ? {} : { 'last-event-id': cursor.id };
      const headers = { accept: 'text/event-stream', ...resume };
      const winner = await connect(transport, nodes, scope, plan, { path, headers }, onBadRequest);
      rejecting.clear();
      const opened = winner.value;
      url = winner.url;
      const position = positionOrNull(opened.response.headers);
      // A server that is not a node will never send entries, so the stall warning stays armed for
      // it.
      if (position !== null) retries.stallWarning?.suspend();
      const tail = { url, connection: opened.scope, position, readConcern, cursor };
      monitor = new TailMonitor(transport, nodes, tail);
      try {
        for await (const event of streamEvents(opened, idleTimeoutMs, endsBatches)) {
          if (event === DRAINED) {
            yield { searched: cursor.id };
            continue;
          }
          if (endsBatches && event.reset !== undefined) yield { searched: null };
          const hasBegun = cursor.id !== null;
          if (!cursor.advance(event, url)) continue;
          failures = 0;
          retries.succeeded();
          // A resumed stream has all entries after the id, including those before `since`.
          if (event.entry !== undefined && isBefore(event.entry, since)) continue;
          if (event.entry !== undefined) yield { ...event.entry, id: event.id };
          // A reset before the first position only moves the start, so it is not reported.
          else if (hasBegun && event.reset !== undefined) await report(event.reset, event.id);
        }
      } finally {
        opened.scope.close();
        winner.scope.close();
        retries.noteResponse();
      }
      throw new NoAnswerError(`${url} closed the event stream`);
    } catch (error) {
      scope.throwIfOver();
      // The cursor may be past a reset that is being thrown, so the caller must not get its position.
      if (endsBatches) yield { searched: null };
      if (isInReset) throw error;
      const mayHaveNewerNode = options.tags !== undefined && rejecting.size < nodes.urls.length;
      if (!isRetryable(error) && !(isBadRequest(error) && mayHaveNewerNode)) throw error;
      const verdict = monitor?.verdict;
      if (verdict?.action === 'reset') {
        // A slow `onReset` is no outage.
        retries.stallWarning?.suspend();
        if (cursor.advance(verdict, url)) await report(verdict.reset, verdict.id);
        retries.noteResponse();
        continue;
      }
      if (verdict?.action === 'move' && !verdict.isFailure) continue;
      nodes.reads.leave(url, error);
      failures += 1;
      if (failures % nodes.urls.length === 0) await retries.pause(scope, error);
    }
  }
}

/** Opens the event stream at the current read node, or by a hedged request at another node if that one is slow to respond. */
function connect(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  plan: ReadPlan,
  request: NodeRequest,
  onBadRequest: (url: string) => void,
): Promise<Winner<OpenResponse>> {
  return hedge(scope, {
    ...plan,
    send: (attempt) =>
      transport.open(attempt.scope, attempt.url, request).catch((error) => {
        if (isBadRequest(error)) onBadRequest(attempt.url);
        throw error;
      }),
    isRetryable,
    failsFast: true,
    onResponse: (url, skipped) => nodes.reads.noteResponse(url, skipped),
    combineErrors: (errors) => errors.at(-1),
  });
}

function isBefore({ time }: Entry, since: Date | undefined): boolean {
  return since !== undefined && time !== undefined && new Date(time) < since;
}

/** The position of a tail. */
class ResumePoint {
  /** The seq of the last entry that is still valid. With a filter, it may have been only scanned. */
  last: number;
  /**
   * The id to resume after. Null until one is known; the node then chooses the start from the
   * query.
   */
  id: string | null;
  readonly #isRelativeStart: boolean;
  readonly #isFiltered: boolean;
  /**
   * The last seq that the caller may depend on: that of the last yielded entry, or of the tail's
   * start.
   */
  #consumed: number;

  /** @throws TypeError if `after` is not an entry id */
  constructor({ after, from, last, since, tags }: TailOptions) {
    if (after !== undefined && !/^\d{1,16}(-[\w.-]+)?$/.test(after)) {
      throw new TypeError(`after must be the id of a tail entry; got '${after}'`);
    }
    this.id = after ?? (from === undefined ? null : String(from - 1));
    this.last = Number.parseInt(this.id ?? '0', 10);
    this.#isRelativeStart = last !== undefined || since !== undefined;
    this.#isFiltered = tags !== undefined;
    this.#consumed = this.last;
  }

  /**
   * Applies an event. Returns false for a duplicate entry, a bare id, or the truncation of entries
   * that a filter has skipped.
   * @throws NoAnswerError if the event would leave a gap in a tail without a filter
   */
  advance({ id, isLone, entry, reset }: LogEvent, url: string): boolean {
    if (entry === undefined && reset === undefined) {
      // The log grows while the tail is disconnected, so a tail with `last` or `since` must pin its
      // start.
      if (this.#isRelativeStart) this.id ??= id;
      if (isLone && this.#isFiltered && Number.parseInt(id, 10) >= this.last) this.id = id;
      this.last = Math.max(this.last, Number.parseInt(this.id ?? '0', 10));
      return false;
    }
    const last = reset === undefined ? entry.seq : reset.from - 1;
    const isNext = reset === undefined ? last <= this.last + 1 : last <= this.last;
    if (!isNext && !this.#isFiltered && this.id !== null && reset?.reason !== 'trimmed') {
      throw new NoAnswerError(`${url} skipped seq ${this.last + 1}`);
    }
    if (reset === undefined && last <= this.last) return false;
    this.last = last;
    // An event may have no id, as behind a proxy. A bare seq is a valid id.
    this.id = id === '' ? String(last) : id;
    if (this.#isFiltered && reset?.reason === 'cut' && last >= this.#consumed) return false;
    this.#consumed = last;
    return true;
  }
}
