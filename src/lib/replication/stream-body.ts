/**
 * The request body of a replication stream. Frames are queued and sent as fast as the connection
 * accepts them, in chunks small enough that progress on a slow connection is visible. A large
 * queued frame is a view of the log, and needs no extra memory.
 */
import { FRAME_PIECE_BYTES } from '../http/limits.ts';

export class FrameBody {
  /** The body for `fetch`. */
  readonly stream: ReadableStream<Uint8Array>;
  readonly #onTaken: () => void;
  #controller!: ReadableStreamDefaultController<Uint8Array>;
  /** The queued chunks start at `#first`. Earlier ones were already sent. */
  #waiting: Uint8Array[] = [];
  #first = 0;
  /** Whether the connection pulled while the queue was empty. */
  #isWanted = false;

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
    if (this.#isWanted) {
      this.#isWanted = false;
      start = Math.min(FRAME_PIECE_BYTES, bytes.length);
      this.#controller.enqueue(bytes.subarray(0, start));
    }
    for (; start < bytes.length; start += FRAME_PIECE_BYTES) {
      this.#waiting.push(bytes.subarray(start, start + FRAME_PIECE_BYTES));
    }
  }

  /** Ends the body. Must not be called while chunks are queued. */
  close(): void {
    this.#controller.close();
  }

  #pull(): void {
    const piece = this.#waiting[this.#first];
    if (piece === undefined) {
      this.#isWanted = true;
      return;
    }
    this.#first += 1;
    if (this.#first === this.#waiting.length) this.#clear();
    this.#controller.enqueue(piece);
    this.#onTaken();
  }

  #clear(): void {
    this.#isWanted = false;
    this.#waiting = [];
    this.#first = 0;
  }
}
