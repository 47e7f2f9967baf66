/**
 * The parts of a request and of its response that reads use. A `ServerResponse` implements them, and so does a line of
 * `POST /reads`.
 */
import type { IncomingMessage } from 'node:http';

export interface RequestHead extends Pick<IncomingMessage, 'method' | 'url' | 'headers'> {
  readonly socket: { readonly destroyed: boolean };
}

type ReplyEvent = 'close' | 'drain' | 'socket';

export interface Reply {
  readonly req: RequestHead;
  /** Null while the response waits behind an earlier one on its connection. */
  readonly socket: object | null;
  readonly destroyed: boolean;
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
  readonly writableNeedDrain: boolean;
  /** Only a line has a limit on its body. */
  readonly bodyLimit?: BodyLimit;
  writeHead(status: number, headers: string[]): this;
  flushHeaders(): void;
  write(chunk: string | Uint8Array, onWritten?: () => void): unknown;
  end(chunk?: string | Uint8Array): unknown;
  end(chunk: string, encoding: BufferEncoding): unknown;
  destroy(): unknown;
  on(event: ReplyEvent, listener: () => void): this;
  once(event: ReplyEvent, listener: () => void): this;
  removeListener(event: ReplyEvent, listener: () => void): this;
}

/** Lets a handler stop building a body that the response would decline. */
export interface BodyLimit {
  readonly bytesMax: number;
  /** Closes the response, because its body would have at least this size. */
  decline(bytes: number): void;
}
