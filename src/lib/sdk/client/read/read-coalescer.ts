/**
 * Coalesces the small reads of one turn of the event loop into lines of `POST /reads` to one node. Steady traffic
 * keeps that request open as a read stream. A read has no effect, so after any failure the caller sends it as a `GET`.
 */
import {
  type AppendResult,
  findHeader,
  readResultLine,
} from '../../../protocol/appends/append-result.ts';
import { encodeLines } from '../../../protocol/appends/bulk-request.ts';
import { readLines } from '../../../protocol/outbound/chunks.ts';
import {
  DECLINED_STATUS,
  OPEN_READ_LINES_MAX,
  type ReadLine,
  type ReadResultBody,
} from '../../../protocol/reads/read-lines.ts';
import { CancelScope } from '../cancel-scope.ts';
import { DeadlineError } from '../errors.ts';
import type { BulkStream, Post } from '../line-stream/bulk-stream.ts';
import { isProcessKeptAlive } from '../line-stream/process-alive.ts';
import { RouteHealth } from '../line-stream/route-health.ts';
import { StreamOpener } from '../line-stream/stream-opener.ts';
import { nextTurn } from '../real-timers.ts';
import type { LineResponse, ResponseHead } from '../response-head.ts';
import { isInRender } from '../static-render.ts';
import { DeclinedReads } from './declined-reads.ts';

/** Reads are steady while they are at most this far apart, in ms. */
const STREAM_IDLE_MS = 25;
/** The reads become requests after this long without a byte, in ms. A node sends one every second while a line waits. */
export const SILENCE_MS = 2500;
/** The size of one batch. Many proxies accept 1 MiB. */
const BATCH_CHARACTERS_MAX = 64 * 1024;
const BATCH_LINES_MAX = OPEN_READ_LINES_MAX / 2;
/** A path is ASCII, so a line of this length is well below the node's limit. */
const LINE_CHARACTERS_MAX = 4096;

/**
 * What a read may wait for at its node. A proxy may hold back a whole response until its last result, and only a stream
 * has proved otherwise. So the reads of a request with a complete body all wait for the master, or none waits. A read
 * with a `minSeq` takes part without its wait, and is repeated as a request if the node lacks that seq.
 */
export type ReadWait = 'nothing' | 'master' | 'seq';

interface PendingRead {
  readonly line: ReadLine;
  readonly text: string;
  readonly waitsFor: ReadWait;
  readonly scope: CancelScope;
  /** Null means that the read must be sent as a request. */
  readonly resolve: (response: LineResponse | null) => void;
}

export class ReadCoalescer {
  readonly #url: string;
  readonly #post: Post;
  readonly #health = new RouteHealth();
  readonly #declined = new DeclinedReads();
  readonly #opener: StreamOpener;
  #batch: PendingRead[] = [];
  #batchCharacters = 0;
  /** When a read was last sent, or got its response. */
  #lastActiveAt = Number.NEGATIVE_INFINITY;

  /** @param post sends to `POST /reads` of the node at `url` */
  constructor(url: string, post: Post) {
    this.#url = url;
    this.#post = post;
    const options = { idleMs: STREAM_IDLE_MS, silenceMs: SILENCE_MS, mayPause: isProcessKeptAlive };
    this.#opener = new StreamOpener(post, options, this.#health);
  }

  /** Returns or resolves with null if the read must be sent as a request. It also does when the scope ends. */
  send(
    scope: CancelScope,
    line: ReadLine,
    waitsFor: ReadWait,
  ): Promise<LineResponse | null> | null {
    // Only its own `fetch` marks a page of Next.js as dynamic.
    if (!this.#health.isNode || !this.#health.canBulk || isInRender()) return null;
    const text = encodeReadLine(line);
    if (text.length > LINE_CHARACTERS_MAX || this.#declined.skips(line.path)) return null;
    return new Promise((resolve) => {
      scope.onEnd(() => resolve(null));
      const count = this.#batch.push({ line, text, waitsFor, scope, resolve });
      if (count === 1) nextTurn(() => this.#flush());
      this.#batchCharacters += text.length;
      if (count === BATCH_LINES_MAX || this.#batchCharacters > BATCH_CHARACTERS_MAX) this.#flush();
    });
  }

  /** Records the response to a read that was sent as a request at `sentAt`. */
  noteResponse({ headers, status }: ResponseHead, sentAt: number): void {
    this.#lastActiveAt = performance.now();
    if (headers.get('node-protocol') !== null)
      this.#health.nodeResponded(this.#lastActiveAt - sentAt);
    if (status < 500) this.#health.singleWorked();
    else this.noteFailure();
  }

  /** Records that such a request has failed. */
  noteFailure(): void {
    this.#health.singleFailed();
    this.#opener.noteFailure();
  }

  #flush(): void {
    const reads = this.#batch.filter(({ scope }) => !scope.isOver);
    this.#batch = [];
    this.#batchCharacters = 0;
    if (reads.length === 0) return;
    const opener = this.#opener;
    opener.closeIfFetchChanged();
    if (opener.open?.isSpent) opener.open.close(false);
    const stream = opener.open;
    const now = performance.now();
    if (stream === null) opener.noteRequest(now - this.#lastActiveAt);
    this.#lastActiveAt = now;
    if (stream !== null && stream.openLines + reads.length <= OPEN_READ_LINES_MAX) {
      this.#sendOnStream(stream, reads);
      return;
    }
    const waiting = reads.filter(({ waitsFor }) => waitsFor === 'master');
    const others = reads.filter(({ waitsFor }) => waitsFor !== 'master').map(withoutWait);
    for (const group of [waiting, others]) {
      if (group.length > 1) void this.#sendBulk(group);
      else for (const { resolve } of group) resolve(null);
    }
  }

  #sendOnStream(stream: BulkStream, reads: readonly PendingRead[]): void {
    const listeners = reads.map((read) => ({
      count: 1,
      onResult: (result: AppendResult) => this.#settle(read, result),
      onError: () => read.resolve(null),
    }));
    const cancels = stream.sendAll(joinLines(reads), listeners);
    for (const [index, cancel] of cancels.entries()) {
      reads[index]?.scope.onEnd((reason) => {
        cancel();
        // The connection may be dead, and a short timeout ends before the stream's own.
        if (reason instanceof DeadlineError) stream.close(true);
      });
    }
  }

  /** Sends one request with a complete body. Never rejects. */
  async #sendBulk(reads: readonly PendingRead[]): Promise<void> {
    const health = this.#health;
    const scope = new CancelScope([]);
    const unsettled = new Set(reads);
    let isAbandoned = false;
    for (const read of reads) {
      read.scope.onEnd((reason) => {
        if (!unsettled.delete(read) || unsettled.size > 0) return;
        // A timeout may be the fault of the route. An open request would keep a script from exiting.
        isAbandoned = !(reason instanceof DeadlineError);
        scope.close();
      });
    }
    try {
      scope.expireIn(SILENCE_MS);
      const response = await scope.within(
        this.#post(encodeLines(''), joinLines(reads), scope.signal),
      );
      if (response.status >= 400 && response.status < 500) {
        health.bulkRejected();
        return;
      }
      if (!response.ok) throw new Error(`POST /reads was rejected with ${response.status}`);
      for await (const lines of readLines(response, scope.signal)) {
        scope.expireIn(SILENCE_MS);
        for (const line of lines) {
          const result = line === '' ? null : readResultLine(line);
          const read = result && reads[result.at];
          if (read && unsettled.delete(read)) this.#settle(read, result);
        }
      }
      if (unsettled.size > 0) throw new Error('the response lacks some results');
      health.bulkWorked();
      scope.done();
    } catch {
      if (!isAbandoned) health.bulkFailed();
    } finally {
      scope.close();
      for (const { resolve } of unsettled) resolve(null);
    }
  }

  #settle({ line: { path }, resolve }: PendingRead, result: AppendResult): void {
    const { status, body } = result;
    const { text, reason } = body as ReadResultBody;
    this.#lastActiveAt = performance.now();
    if (status === DECLINED_STATUS || typeof text !== 'string') {
      this.#declined.noteDeclined(path, reason);
      resolve(null);
      return;
    }
    this.#declined.noteServed(path, text.length);
    const get = (name: string) => findHeader(result, name);
    resolve({ url: this.#url + path, status, ok: status < 300, headers: { get }, bodyText: text });
  }
}

function joinLines(reads: readonly PendingRead[]): string {
  return reads.map(({ text }) => text).join('');
}

function encodeReadLine(line: ReadLine): string {
  return `${JSON.stringify(line)}\n`;
}

function withoutWait(read: PendingRead): PendingRead {
  if (read.waitsFor !== 'seq') return read;
  const text = encodeReadLine({ ...read.line, prefer: 'wait=0' });
  const resolve = (response: LineResponse | null) =>
    read.resolve(response?.status === 503 ? null : response);
  return { ...read, text, resolve };
}
