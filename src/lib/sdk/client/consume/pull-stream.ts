/**
 * Sends the pulls of a worker with steady traffic to one node as lines of a pull stream, which cost far less than requests.
 *
 * A stream may be cut while a result is on its way. The worker then repeats the pull as a plain request that
 * names the lost one, whose messages the master releases.
 */

import { type AppendResult, findHeader } from '../../../protocol/appends/append-result.ts';
import {
  encodePullLine,
  type LinePoll,
  PULL_LINE_BYTES_MAX,
  PULL_LINE_WAIT_MS,
  PULL_PONG,
  PULL_STREAM,
} from '../../../protocol/consumers/pull-stream.ts';
import { utf8Length } from '../append/bulk-sender.ts';
import type { CancelScope } from '../cancel-scope.ts';
import type { Post } from '../line-stream/bulk-stream.ts';
import { RouteHealth } from '../line-stream/route-health.ts';
import { StreamOpener } from '../line-stream/stream-opener.ts';
import type { HeaderReader } from '../response-head.ts';
import { sendRequest, type Transport, toClientError } from '../transport.ts';

/** A worker is busy while its pulls are at most this far apart, in ms. */
const STREAM_IDLE_MS = 100;

export class PullStream {
  readonly url: string;
  /** The name of a pull whose result is lost, until a plain pull has reported that to the master. */
  lostPoll: string | undefined;
  /** Whether the last plain pull got a node's headers. Otherwise a mock or a proxy may ignore `max-after-wait`. */
  knowsMaxAfterWait = false;
  readonly #health = new RouteHealth();
  readonly #opener: StreamOpener;
  /** When the last pull got a response that offered a stream; -Infinity if it offered none. */
  #offeredAt = Number.NEGATIVE_INFINITY;
  readonly #timeoutMs: number;

  /** @param pullPath the path of the consumer's plain pulls */
  constructor(transport: Transport, url: string, pullPath: string) {
    this.url = url;
    this.#timeoutMs = transport.timeoutMs;
    const post: Post = (request, body, signal) => {
      const headers = { ...transport.headers, ...request.headers };
      return sendRequest(`${url}${pullPath}-stream`, { method: 'POST', headers, body, signal });
    };
    const times = { idleMs: STREAM_IDLE_MS, silenceMs: transport.timeoutMs + PULL_LINE_WAIT_MS };
    // The worker keeps the process alive, and closes the stream when it stops.
    const options = { ...times, mayPause: () => true, pong: PULL_PONG };
    this.#opener = new StreamOpener(post, options, this.#health);
  }

  /** Counts the response to a plain pull that was sent at `sentAt`, and has reported `lostPoll`. */
  noteResponse(headers: HeaderReader, sentAt: number, lostPoll: string | undefined): void {
    if (lostPoll === this.lostPoll) this.lostPoll = undefined;
    const now = performance.now();
    const offer = headers.get(PULL_STREAM);
    const isOffered = offer === '1';
    this.knowsMaxAfterWait = offer !== null;
    if (isOffered) this.#health.nodeResponded(now - sentAt);
    else this.#offeredAt = Number.NEGATIVE_INFINITY;
    this.#opener.noteRequest(now - this.#offeredAt);
    if (isOffered) this.#offeredAt = now;
  }

  /**
   * Resolves with the result of the line, or with null if the pull must be sent as a plain request.
   * @throws NoAnswerError if the node is unresponsive; the reason why the scope ended
   */
  async send(scope: CancelScope, body: string, poll: LinePoll): Promise<AppendResult | null> {
    this.#opener.closeIfFetchChanged();
    const stream = this.#opener.open;
    if (stream === null || this.lostPoll !== undefined) return null;
    scope.throwIfOver();
    const line = encodePullLine(body, poll);
    if (stream.isSpent) stream.close(false);
    if (!stream.isOpen || utf8Length(line) > PULL_LINE_BYTES_MAX) return null;
    const sentAt = performance.now();
    try {
      const result = await scope.within(
        new Promise<AppendResult>((onResult, onError) => {
          stream.send(line, { count: 1, onResult, onError });
        }),
      );
      const isRejected = result.status !== 200;
      const isOffered = findHeader(result, PULL_STREAM) === '1';
      this.#offeredAt = isOffered ? performance.now() : Number.NEGATIVE_INFINITY;
      if (!isOffered) stream.close(isRejected);
      return isRejected ? null : result;
    } catch (error) {
      this.lostPoll = poll.poll ?? this.lostPoll;
      // As with a cancelled request, the closed connection ends the pull at the master.
      stream.abort(error);
      scope.throwIfOver();
      // A cut, as by the reload of a proxy, is no failure unless the plain request fails too.
      if (performance.now() - sentAt < this.#timeoutMs) return null;
      throw toClientError(this.url, error);
    }
  }

  /** Outstanding results still arrive. */
  close(): void {
    this.#opener.close();
  }
}
