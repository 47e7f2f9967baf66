/** A raw connection, for bytes that no HTTP client would send. It uses TLS if the nodes do. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { connect, Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { isTls } from '../nodes/transport.ts';
import { DEADLINE_MS } from '../wait.ts';

export class RawConnection {
  received = '';
  isClosed = false;
  error: string | undefined;
  readonly socket: Socket;
  readonly #events = new EventEmitter();

  constructor(socket: Socket) {
    this.socket = socket;
    this.socket.on('data', (chunk) => {
      this.received += chunk;
      this.#events.emit('news');
    });
    this.socket.on('error', ({ code }: NodeJS.ErrnoException) => (this.error = code));
    this.socket.on('close', () => {
      this.isClosed = true;
      this.#events.emit('news');
    });
  }

  /** The local port, once connected. */
  get localPort(): number {
    return this.socket.localPort as number;
  }

  send(bytes: string | Uint8Array): this {
    this.socket.write(bytes);
    return this;
  }

  /** Sends bytes and resolves when the OS has accepted them or the connection has closed. */
  sendAll(bytes: string | Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      this.socket.once('close', resolve);
      this.socket.write(bytes, () => {
        this.socket.removeListener('close', resolve);
        resolve();
      });
    });
  }

  /** Stops reading. */
  pause(): this {
    this.socket.pause();
    return this;
  }

  resume(): this {
    this.socket.resume();
    return this;
  }

  /**
   * Waits until the received data contains this text. A `pause` right after it takes effect before
   * more data arrives.
   */
  until(text: string): Promise<string> {
    return this.#when(`'${text}' on a connection`, () => this.received.includes(text));
  }

  /** Waits until the peer has closed the connection; returns all received data. */
  closed(): Promise<string> {
    return this.#when('the connection to be closed', () => this.isClosed);
  }

  async #when(what: string, condition: () => boolean): Promise<string> {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const tooLate = () => assert.fail(`waited ${DEADLINE_MS} ms for ${what}`);
    while (!condition()) await once(this.#events, 'news', { signal }).catch(tooLate);
    return this.received;
  }

  destroy(): void {
    this.socket.destroy();
  }
}

/** Connects to a node, or wraps an existing socket. Closed after the test. */
export function openRaw(t: TestContext, to: { url: string } | { port: number } | Socket) {
  const connection = new RawConnection(to instanceof Socket ? to : socketTo(to));
  t.after(() => connection.destroy());
  return connection;
}

function socketTo(node: { url: string } | { port: number }): Socket {
  const port = 'port' in node ? node.port : Number(new URL(node.url).port);
  return isTls ? connectTls(port, '127.0.0.1') : connect(port, '127.0.0.1');
}

/** The bytes of a POST to `/messages`. */
export function rawAppend(body: object): string {
  const text = JSON.stringify(body);
  const head = 'POST /messages HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n';
  return `${head}Content-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`;
}
