/** Collects the response to a line of `POST /reads`. It declines a response that is too large, or that is cut. */
import { EventEmitter } from 'node:events';
import {
  DECLINED_STATUS,
  type DeclineReason,
  READ_RESULT_BYTES_MAX,
} from '../../../protocol/reads/read-lines.ts';
import type { BodyLimit, Reply, RequestHead } from '../../http/inbound/reply.ts';
import { Reservation } from '../../http/inbound/reservation.ts';
import { memoryBudget } from '../../http/memory-budget.ts';

const utf8 = new TextDecoder();

/** The request whose line it is. */
export interface LineOwner {
  /** The bytes that its unfinished lines have collected. */
  collectedBytes: number;
  /** How many more bytes its lines may buffer together. */
  readonly freeBytes: number;
  /** @param fields the JSON members of the result; null if nothing awaits it */
  finish(index: number, fields: string | null): void;
}

export class LineReply extends EventEmitter implements Reply, BodyLimit {
  readonly req: RequestHead;
  readonly socket: object;
  readonly writableNeedDrain = false;
  readonly bytesMax = READ_RESULT_BYTES_MAX;
  readonly bodyLimit: BodyLimit = this;
  destroyed = false;
  headersSent = false;
  readonly #owner: LineOwner;
  readonly #index: number;
  #status = 0;
  #headers: readonly string[] = [];
  /** A chunk may end within a character, so they are decoded together. */
  #chunks: Uint8Array[] = [];
  #collectedBytes = 0;
  #reservation: Reservation | null = null;

  constructor(owner: LineOwner, index: number, req: RequestHead) {
    super();
    this.#owner = owner;
    this.#index = index;
    this.req = req;
    this.socket = req.socket;
  }

  get writableEnded(): boolean {
    return this.destroyed;
  }

  writeHead(status: number, headers: string[]): this {
    this.headersSent = true;
    this.#status = status;
    this.#headers = headers;
    const lengthAt = headers.indexOf('Content-Length');
    if (lengthAt >= 0) this.#requireRoom(Number(headers[lengthAt + 1]));
    return this;
  }

  flushHeaders(): void {}

  write(chunk: string | Uint8Array, onWritten?: () => void): void {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    if (this.#requireRoom(bytes.length)) {
      this.#chunks.push(bytes);
      this.#collectedBytes += bytes.length;
      this.#owner.collectedBytes += bytes.length;
      this.#reservation ??= new Reservation(this, memoryBudget.responses);
      this.#reservation.add(bytes.length);
    }
    onWritten?.();
  }

  end(chunk: string | Uint8Array = ''): void {
    if (!this.#requireRoom(Buffer.byteLength(chunk))) return;
    const text = JSON.stringify(this.#decodeBody(chunk));
    const headers = JSON.stringify(this.#headers);
    this.#close(`"status":${this.#status},"headers":${headers},"body":{"text":${text}}`);
  }

  destroy(): void {
    this.declineFor('interrupted');
  }

  decline(bytes: number): void {
    this.declineFor(bytes >= this.bytesMax ? 'too-large' : 'overloaded');
  }

  declineFor(reason: DeclineReason): void {
    this.#close(`"status":${DECLINED_STATUS},"body":{"reason":"${reason}"}`);
  }

  /** Closes the response without a result. */
  cancel(): void {
    this.#close(null);
  }

  /** Declines the line unless it can take this many more bytes. Returns whether it is still open. */
  #requireRoom(bytes: number): boolean {
    const total = this.#collectedBytes + bytes;
    if (total > this.bytesMax || bytes > this.#owner.freeBytes) this.decline(total);
    return !this.destroyed;
  }

  #decodeBody(last: string | Uint8Array): string {
    const isText = typeof last === 'string';
    const chunks = isText ? this.#chunks : [...this.#chunks, last];
    const [first] = chunks;
    const text = first === undefined ? '' : utf8.decode(chunks[1] ? Buffer.concat(chunks) : first);
    return isText ? text + last : text;
  }

  #close(fields: string | null): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#chunks = [];
    this.#owner.collectedBytes -= this.#collectedBytes;
    this.#owner.finish(this.#index, fields);
    this.emit('close');
  }
}
