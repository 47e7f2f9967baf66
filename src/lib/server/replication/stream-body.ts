/**
 * The request body of a replication stream. Frames are queued and sent as fast as the connection
 * accepts them, in chunks small enough that progress on a slow connection is visible. A large
 * queued frame is a view of the log, and needs no extra memory.
 */
import { FRAME_CHUNK_BYTES } from './limits.ts';

export class FrameBody {
  /** The body for `fetch`. */
  readonly stream: ReadableStream<Uint8Array>;
  readonly #onTaken: () => void;
  #controller!: ReadableStreamDefaultController<Uint8Array>;
  /** The queued chunks start at `#first`. Earlier ones were already sent. */
  #queue: Uint8Array[] = [];
  #first = 0;
  /** Whether the connection pulled while the queue was empty. */
  #isPullPending = false;

  /** @param onTaken called when the connection takes a queued chunk */
  constructor(onTaken: () => void) {
    this.#onTaken = onTaken;
    const source = {
      start: (controller: ReadableStreamDefaultController<Uint8Array>) => {
        this.#controller = controller;
      },
      pull: () => this.#pull(),
      cancel: () => this.#clear(),
    };
    // With a high-water mark of 0, the stream pulls a chunk only when the connection has room for
    // it.
    this.stream = new ReadableStream<Uint8Array>(source, { highWaterMark: 0 });
  }

  /** Appends these bytes to the queue. */
  push(bytes: Uint8Array): void {
    let start = 0;
    if (this.#isPullPending) {
      this.#isPullPending = false;
      start = Math.min(FRAME_CHUNK_BYTES, bytes.length);
      this.#controller.enqueue(bytes.subarray(0, start));
    }
    for (; start < bytes.length; start += FRAME_CHUNK_BYTES) {
      this.#queue.push(bytes.subarray(start, start + FRAME_CHUNK_BYTES));
    }
  }

  /** Ends the body. Must not be called while chunks are queued. */
  close(): void {
    this.#controller.close();
  }

  #pull(): void {
    const chunk = this.#queue[this.#first];
    if (chunk === undefined) {
      this.#isPullPending = true;
      return;
    }
    this.#first += 1;
    if (this.#first === this.#queue.length) this.#clear();
    this.#controller.enqueue(chunk);
    this.#onTaken();
  }

  #clear(): void {
    this.#isPullPending = false;
    this.#queue = [];
    this.#first = 0;
  }
}
