/**
 * A request whose body goes from the HTTP parser straight to a buffer. For a small request, a
 * readable stream in between (buffer, schedule a read, emit the end, close) costs as much as all
 * other handling. Bun accepts this class too, but delivers a body only when the stream is read. So
 * Bun keeps its own request class, and `readBody` reads it as an ordinary stream.
 */
import { IncomingMessage } from 'node:http';

/** Receives the chunks of a body. */
export interface BodySink {
  onChunk(chunk: Uint8Array): void;
  onEnd(): void;
}

export class BufferedRequest extends IncomingMessage {
  #sink: BodySink | null = null;

  /**
   * Sends the body to `sink` instead of through the stream. Must be called before any of the body
   * is read.
   */
  bufferInto(sink: BodySink): void {
    this.#sink = sink;
  }

  /** Called by the parser with each chunk of the body, and with null at its end. */
  override push(chunk: Uint8Array | null, encoding?: BufferEncoding): boolean {
    const sink = this.#sink;
    if (sink === null) return super.push(chunk, encoding);
    if (chunk === null) sink.onEnd();
    else sink.onChunk(chunk);
    // No backpressure is needed: a sink keeps a bounded number of bytes and discards the rest.
    return true;
  }
}

/** The request class for `http.createServer` on this runtime. */
export const RequestClass = process.versions.bun === undefined ? BufferedRequest : IncomingMessage;
