/**
 * Collects the next chunk of a response that has entries, and sends it within the memory budget.
 *
 * The bytes that a socket has been given cannot be taken back from a paused client. So the writer
 * passes a view of the log only if the buffer behind it fits the response's allowance, and copies
 * it otherwise. A message that exceeds the allowance is sent in pieces.
 */

import { BUFFER_FREE_BYTES } from '../../../protocol/encoding/byte-buffer.ts';
import type { Chunk } from '../../core/log/chunk.ts';
import type { Log } from '../../core/log/log.ts';
import { isClosed } from '../../http/inbound/closed.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import {
  endWith,
  type HeaderList,
  sendJson,
  writeAll,
  writeCompleteHead,
} from '../../http/inbound/request-context.ts';
import { Reservation } from '../../http/inbound/reservation.ts';
import { JOINED_BYTES_MAX } from '../../http/limits.ts';
import { memoryBudget, responseAllowance } from '../../http/memory-budget.ts';
import { BlockLease } from './block-lease.ts';
import { COPIED_CHUNK_BYTES } from './limits.ts';
import { hasReadTime, yieldToOthers } from './read-queue.ts';

/** A message that is sent in pieces. */
interface LargeMessage {
  readonly seq: number;
  readonly length: number;
  /** The number of parts that precede it. */
  readonly position: number;
  readonly truncations: number;
  readonly lease: BlockLease;
}

const utf8 = new TextDecoder();

export class ResponseWriter {
  readonly log: Log;
  readonly #res: Reply;
  readonly #reservation: Reservation;
  #parts: Uint8Array[] = [];
  /** The bytes of the parts and of the large message. */
  #bytes = 0;
  /** Follows the parts. It is kept short, because concatenated strings take much of the heap. */
  #text = '';
  #large: LargeMessage | null = null;

  constructor(res: Reply, log: Log) {
    this.log = log;
    this.#res = res;
    this.#reservation = new Reservation(res, memoryBudget.responses);
  }

  get isEmpty(): boolean {
    return this.#bytes === 0 && this.#text === '';
  }

  /** Whether the chunk has about `bytes`, or all that the budget allows. It takes no message then. */
  isFull(bytes: number): boolean {
    const size = this.#bytes + this.#text.length;
    return this.#large !== null || size >= Math.min(bytes, responseAllowance());
  }

  /** The exact size of the chunk. */
  countBytes(): number {
    return this.#bytes + Buffer.byteLength(this.#text);
  }

  addText(text: string): void {
    this.#text += text;
    if (this.#text.length >= BUFFER_FREE_BYTES) this.#encodeText();
  }

  /** Adds bytes that were allocated for this response. */
  addBytes(bytes: Uint8Array): void {
    if (bytes.length > JOINED_BYTES_MAX) this.#reservation.add(bytes.length);
    this.#push(bytes);
  }

  /** Adds a view of the log, which should not exceed the allowance. */
  addView(view: Uint8Array): void {
    const { buffer } = view;
    const fits = buffer.byteLength <= responseAllowance() || memoryBudget.responses.isHeld(buffer);
    if (fits && view.length > JOINED_BYTES_MAX) {
      this.#reservation.hold(buffer);
      this.#push(view);
    } else this.addBytes(Buffer.from(view));
  }

  /** Adds the JSON of the message at `seq`, of any size. */
  addMessage(seq: number): void {
    const { log } = this;
    const text = log.textAt(seq);
    const { length } = text;
    if (length <= JOINED_BYTES_MAX) this.addText(utf8.decode(text));
    else if (length <= responseAllowance() || this.#large !== null) this.addView(text);
    else {
      this.#encodeText();
      const lease = new BlockLease(this.#res, log);
      lease.add(seq);
      const position = this.#parts.length;
      this.#large = { seq, length, position, truncations: log.truncations, lease };
      this.#bytes += length;
    }
  }

  #push(bytes: Uint8Array): void {
    this.#encodeText();
    this.#parts.push(bytes);
    this.#bytes += bytes.length;
  }

  #encodeText(): void {
    const text = this.#text;
    this.#text = '';
    if (text !== '') this.addBytes(Buffer.from(text));
  }

  /** Drops the chunk. */
  clear(): void {
    this.#large?.lease.release();
    this.#large = null;
    this.#parts = [];
    this.#bytes = 0;
    this.#text = '';
    this.#reservation.release();
  }

  /**
   * Sends the chunk, and resolves when the socket has taken it or is closed. Destroys the response
   * if the rest of a large message is lost. Rejects with a `DamagedError` if it cannot be read.
   */
  async flush(): Promise<void> {
    this.#encodeText();
    if (this.#large !== null) await this.#sendLarge(this.#large);
    await writeAll(this.#res, this.#parts);
    this.clear();
  }

  /** Sends the chunk as `flush` does, and ends the response. */
  async end(): Promise<void> {
    const res = this.#res;
    if (res.req.method === 'HEAD') this.clear();
    if (this.#large !== null) await this.flush();
    this.#encodeText();
    if (!res.destroyed) endWith(res, this.#parts);
  }

  /**
   * Sends `head`, the messages `from` to `to` and `tail` as the whole body, with a single copy. Returns false, and
   * sends nothing, unless the range has messages that are in memory and exempt from the budget.
   */
  endIfSmall(head: Uint8Array, from: number, to: number, tail: Uint8Array): boolean {
    const { log } = this;
    if (from > to || from <= log.coldLength || log.sliceBytes(from, to) > JOINED_BYTES_MAX)
      return false;
    this.#res.end(Buffer.concat([head, ...log.slices(from, to), tail]));
    return true;
  }

  /** Sends the chunk as a complete response, with the same headers and newline as `sendJson`. */
  endAsJson(status: number, headers: HeaderList): Promise<void> {
    if (this.#bytes === 0) {
      // Node writes a string together with the headers, which is faster.
      sendJson(this.#res, status, this.#text, headers);
      return Promise.resolve();
    }
    this.addText('\n');
    headers.push('Content-Type', 'application/json');
    writeCompleteHead(this.#res, status, this.countBytes(), headers);
    return this.end();
  }

  /** Sends the large message and the parts before it. */
  async #sendLarge(message: LargeMessage): Promise<void> {
    const res = this.#res;
    const { seq, length, position, lease } = message;
    const piece = new Reservation(res, memoryBudget.responses);
    await writeAll(res, this.#parts.splice(0, position));
    for (let offset = 0; offset < length && !res.destroyed;) {
      await yieldToOthers();
      if (lease.find(seq) === undefined) {
        await lease.load([seq]);
        const { log } = this;
        const isLost = seq < log.start || log.lowestTruncationSince(message.truncations) < seq;
        if (isLost || isClosed(res)) {
          res.destroy();
          return;
        }
        lease.add(seq);
        if (!hasReadTime()) continue;
      }
      const bytes = Math.min(length - offset, COPIED_CHUNK_BYTES, responseAllowance());
      piece.add(bytes);
      await writeAll(res, [copyPiece(message, offset, bytes)]);
      piece.release();
      offset += bytes;
    }
  }
}

/** A function of its own, so that no variable keeps the block alive while the client is paused. */
function copyPiece({ seq, length, lease }: LargeMessage, offset: number, count: number): Buffer {
  const { bytes, ends, firstSeq } = lease.find(seq) as Chunk;
  const start = (ends[seq - firstSeq] as number) - ','.length - length + offset;
  return Buffer.from(bytes.subarray(start, start + count));
}
