/**
 * The secondary's side of a replication stream. Frames arrive as lines, and each is acknowledged as
 * soon as it is applied. A rejection before the first ack is an HTTP error; a later one just ends
 * the response. The master treats both as failures.
 */

import { ByteBudget } from '../../protocol/encoding/byte-buffer.ts';
import { LineSplitter, LineTooLong } from '../../protocol/encoding/lines.ts';
import { FRAME_LINE_BYTES_MAX } from '../../protocol/limits.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import type { MemberList } from '../core/member-list.ts';
import type { Rejection } from '../core/rejection.ts';
import type { Frame, HeartbeatRequest, HeartbeatResponse, Sender } from '../core/rpc.ts';
import type { FrameResponse, Secondary } from '../core/secondary.ts';
import { requireContentType } from '../http/headers.ts';
import { type RequestContext, STREAMED, writeHead } from '../http/inbound/request-context.ts';
import { toHttpProblem } from '../http/rejections.ts';
import { encodeAck } from '../wire/ack.ts';
import { readFrame } from '../wire/frame.ts';
import { FRAME_LINE_STALL_MS, FRAME_LINES_BYTES_MAX, FRAMES_PENDING_MAX } from './limits.ts';

/** The incarnation of the node that sent a request. */
export type CallerIdentity = Pick<Sender, 'id' | 'bootId'>;

/** The interface between the replication routes and the node. The driver implements it. */
export interface ReplicationPort {
  readonly core: { readonly secondary: Secondary; readonly memberList: MemberList | null };
  /** Aborts when the node stops. */
  readonly stopping: AbortSignal;
  /** @param from the URL of the sending node; null if it sent no port */
  heartbeat(request: HeartbeatRequest | null, from: string | null): HeartbeatResponse | Rejection;
  /** Called with the id or the host of a node whose heartbeat was rejected because it is too old. */
  recordOldSender(name: string): void;
  /**
   * Checks whether the caller belongs to another cluster. Returns null if it certainly does not,
   * and otherwise a promise of the rejection, or of null if the caller is accepted.
   */
  checkCluster(
    caller: CallerIdentity | undefined,
    list?: MemberList,
    isJoining?: boolean,
  ): Promise<Rejection | null> | null;
  receive(frame: Frame, onReply: (reply: FrameResponse) => void): void;
  /** Called when a replication stream has ended. */
  streamEnded(): void;
}

/** The memory budget shared by the partial lines of all streams. */
const lineBudget = new ByteBudget(FRAME_LINES_BYTES_MAX);

/** `POST /replicate`. */
export function replicate(port: ReplicationPort, context: RequestContext): void {
  requireContentType(context.req, 'application/x-ndjson');
  if (port.stopping.aborted) throw stopping();
  new IncomingStream(port, context).listen();
}

class IncomingStream {
  readonly #port: ReplicationPort;
  readonly #context: RequestContext;
  readonly #lines = new LineSplitter(FRAME_LINE_BYTES_MAX, lineBudget);
  /** The number of frames that await a reply. */
  #pending = 0;
  /** Whether the master has ended the body. */
  #isComplete = false;
  #isRejected = false;
  /** The rejection of a line, deferred until all earlier frames have their replies. */
  #deferred: HttpProblem | null = null;
  #stall: NodeJS.Timeout | undefined;

  constructor(port: ReplicationPort, context: RequestContext) {
    this.#port = port;
    this.#context = context;
  }

  listen(): void {
    const { req, res } = this.#context;
    const signal = this.#port.stopping;
    const onStop = () => this.#reject(stopping());
    signal.addEventListener('abort', onStop);
    res.once('close', () => {
      signal.removeEventListener('abort', onStop);
      clearTimeout(this.#stall);
      this.#lines.clear();
      this.#port.streamEnded();
    });
    req.on('data', (chunk: Buffer) => this.#onData(chunk));
    req.on('end', () => this.#onEnd());
    res.on('drain', () => this.#resumeIfRoom());
  }

  #onData(chunk: Buffer): void {
    this.#guarded(() => {
      for (const line of this.#lines.push(chunk)) if (!this.#isRejected) this.#receiveLine(line);
      if (this.#lines.hasPartialLine) this.#port.core.secondary.received(chunk.length);
    });
    if (!this.#isRejected && !this.#hasRoom()) this.#context.req.pause();
    this.#watchLine();
  }

  #onEnd(): void {
    const { res } = this.#context;
    clearTimeout(this.#stall);
    this.#guarded(() => {
      const line = this.#lines.remainder();
      if (line !== null) this.#receiveLine(line);
    });
    this.#isComplete = true;
    if (this.#isRejected || this.#pending > 0) return;
    if (res.headersSent) res.end();
    else this.#reject(new HttpProblem('bad-request', 'the body has no frame'));
  }

  #receiveLine(line: Uint8Array): void {
    const frame = readFrame(line);
    this.#pending += 1;
    this.#port.receive(frame, (reply) => this.#onReply(reply));
  }

  #onReply(reply: FrameResponse): void {
    const { res } = this.#context;
    this.#pending -= 1;
    if (this.#isRejected || res.destroyed) return;
    if (reply.kind === 'rejected') {
      this.#reject(toHttpProblem(reply));
      return;
    }
    const headers = ['Content-Type', 'application/x-ndjson', 'Cache-Control', STREAMED];
    if (!res.headersSent) writeHead(res, 200, headers);
    res.write(encodeAck(reply.ack));
    if (this.#pending === 0 && this.#deferred !== null) this.#reject(this.#deferred);
    else if (this.#pending === 0 && this.#isComplete) res.end();
    this.#resumeIfRoom();
  }

  #hasRoom(): boolean {
    return this.#pending < FRAMES_PENDING_MAX && !this.#context.res.writableNeedDrain;
  }

  #resumeIfRoom(): void {
    const { req } = this.#context;
    if (!req.isPaused() || !this.#hasRoom()) return;
    req.resume();
    this.#watchLine();
  }

  /**
   * A partial line uses memory budget, so it is rejected if it stalls. The timer does not run while
   * this side has paused the socket.
   */
  #watchLine(): void {
    clearTimeout(this.#stall);
    if (!this.#lines.hasPartialLine || this.#isRejected || this.#context.req.isPaused()) return;
    this.#stall = setTimeout(() => this.#rejectAfterPending(stalled()), FRAME_LINE_STALL_MS);
  }

  /** Runs `work` unless the stream was rejected. An invalid line rejects the stream. */
  #guarded(work: () => void): void {
    if (this.#isRejected || this.#deferred !== null) return;
    try {
      work();
    } catch (error) {
      if (error instanceof HttpProblem) this.#rejectAfterPending(error);
      else if (error instanceof LineTooLong) {
        const fields = { limit: FRAME_LINE_BYTES_MAX };
        this.#rejectAfterPending(new HttpProblem('content-too-large', error.message, fields));
      } else throw error;
    }
  }

  #rejectAfterPending(problem: HttpProblem): void {
    this.#lines.clear();
    if (this.#pending === 0) this.#reject(problem);
    else this.#deferred = problem;
  }

  #reject(problem: HttpProblem): void {
    const { req, res } = this.#context;
    if (this.#isRejected) return;
    this.#isRejected = true;
    this.#lines.clear();
    // The rest of the body is not read, so the connection ends with the response.
    if (res.headersSent) res.end(() => req.socket.destroySoon());
    else {
      res.setHeader('Connection', 'close');
      this.#context.sendProblem(problem);
    }
  }
}

function stopping(): HttpProblem {
  return new HttpProblem('shutting-down', 'this node is stopping');
}

function stalled(): HttpProblem {
  const detail = `a partly received frame stalled for ${FRAME_LINE_STALL_MS} ms`;
  return new HttpProblem('request-timeout', detail);
}
