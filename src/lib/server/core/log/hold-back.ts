/**
 * The hold-back buffer: messages that arrived out of order wait here until the gap before them
 * closes. Like a TCP receive window, it is bounded both by distance from the end of the log and by
 * bytes.
 */

/**
 * How far beyond the end of the log a message may be buffered. A frame further ahead is rejected
 * with `gap`.
 */
export const BUFFERED_MESSAGES_MAX = 10_000;
/** Limit on the buffered bytes. A frame that exceeds it is also rejected with `gap`. */
export const BUFFERED_BYTES_MAX = 16 * 1024 * 1024;

export interface BufferedMessage {
  readonly text: Uint8Array;
  readonly key: string | undefined;
  /** In ms since 1970; 0 for none. */
  readonly time: number;
  readonly tags?: string | undefined;
}

/** What a message counts towards `BUFFERED_BYTES_MAX`. */
export function bufferedBytes({ text, tags = '' }: Pick<BufferedMessage, 'text' | 'tags'>): number {
  return text.length + tags.length;
}

export class HoldBack {
  readonly #bySeq = new Map<number, BufferedMessage>();
  #bytes = 0;

  /** The number of buffered messages. */
  get size(): number {
    return this.#bySeq.size;
  }

  /**
   * Whether `bytes` more bytes, for messages up to seq `to`, may be buffered ahead of a log of
   * `length`.
   */
  hasRoom(to: number, bytes: number, length: number): boolean {
    return to <= length + BUFFERED_MESSAGES_MAX && this.#bytes + bytes <= BUFFERED_BYTES_MAX;
  }

  /** The buffered seqs, unordered. */
  seqs(): Iterable<number> {
    return this.#bySeq.keys();
  }

  get(seq: number): BufferedMessage | undefined {
    return this.#bySeq.get(seq);
  }

  /**
   * Buffers copies of the messages that are not buffered yet. All copies are made before the first
   * is added, so a failed allocation never leaves a partial append.
   */
  put(messages: readonly (readonly [seq: number, message: BufferedMessage])[]): void {
    const copies = messages.flatMap(([seq, message]) =>
      this.#bySeq.has(seq)
        ? []
        : [[seq, { ...message, text: new Uint8Array(message.text) }] as const],
    );
    for (const [seq, copy] of copies) {
      this.#bytes += bufferedBytes(copy);
      this.#bySeq.set(seq, copy);
    }
  }

  /** Removes and returns the message at `seq`. */
  take(seq: number): BufferedMessage | undefined {
    const message = this.#bySeq.get(seq);
    if (message !== undefined) {
      this.#bytes -= bufferedBytes(message);
      this.#bySeq.delete(seq);
    }
    return message;
  }

  clear(): void {
    this.#bySeq.clear();
    this.#bytes = 0;
  }
}
