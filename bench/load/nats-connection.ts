/**
 * A minimal NATS client: pipelined requests with headers, and a count of the messages that a pull
 * consumer delivers. The requests of one event loop turn are written together, as nats.js does.
 */
import { connect, type Socket } from 'node:net';

/** A message from the server. The payload is empty in a status message, such as 404 or 503. */
export interface NatsMessage {
  readonly subject: string;
  readonly headers: string;
  readonly payload: string;
}

/** Splits the bytes from a server, decoded as Latin-1, into messages and control lines. */
export class NatsParser {
  #rest = '';

  /** Returns what is complete after this chunk; a control line is returned as a string. */
  push(chunk: string): (NatsMessage | string)[] {
    const text = this.#rest + chunk;
    const parsed: (NatsMessage | string)[] = [];
    let at = 0;
    for (let end = text.indexOf('\r\n'); end >= 0; end = text.indexOf('\r\n', at)) {
      const line = text.slice(at, end);
      const fields = line.split(' ');
      if (fields[0] !== 'MSG' && fields[0] !== 'HMSG') {
        parsed.push(line);
        at = end + 2;
        continue;
      }
      const payloadAt = end + 2 + (fields[0] === 'HMSG' ? Number(fields.at(-2)) : 0);
      const payloadEnd = end + 2 + Number(fields.at(-1));
      if (payloadEnd + 2 > text.length) break;
      parsed.push({
        subject: fields[1] as string,
        headers: text.slice(end + 2, payloadAt),
        payload: text.slice(payloadAt, payloadEnd),
      });
      at = payloadEnd + 2;
    }
    this.#rest = text.slice(at);
    return parsed;
  }
}

interface PendingRequest {
  /** The number of messages that are still expected. */
  left: number;
  resolve(payload: string): void;
  reject(error: Error): void;
}

let inboxes = 0;

export class NatsConnection {
  readonly #socket: Socket;
  readonly #inbox = `_INBOX.${process.pid}.${++inboxes}.`;
  readonly #pending = new Map<number, PendingRequest>();
  #requests = 0;
  #unsent = '';
  #failure: Error | null = null;

  /** @param timeoutMs pending requests are rejected when the connection is idle for this long */
  constructor(port: number, timeoutMs = 60_000) {
    const parser = new NatsParser();
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1');
    socket.setTimeout(timeoutMs, () => socket.destroy(new Error('nats: no response')));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('nats: the connection was closed')));
    socket.on('data', (chunk: string) => {
      for (const message of parser.push(chunk)) this.#receive(message);
    });
    const options = JSON.stringify({ verbose: false, headers: true, no_responders: true });
    socket.write(`CONNECT ${options}\r\nSUB ${this.#inbox}* 1\r\n`);
    this.#socket = socket;
  }

  /**
   * Resolves with the response's payload; rejects on a status message. All text must be ASCII.
   * @param lastSeq the seq that the subject's newest message must have; 0 for no message
   */
  request(subject: string, payload: string, messageId?: string, lastSeq?: number): Promise<string> {
    let fields = messageId === undefined ? '' : `Nats-Msg-Id: ${messageId}\r\n`;
    if (lastSeq !== undefined) fields += `Nats-Expected-Last-Subject-Sequence: ${lastSeq}\r\n`;
    const headers = fields === '' ? '' : `NATS/1.0\r\n${fields}\r\n`;
    return this.#send(subject, headers, payload, 1);
  }

  /** Pulls `count` messages and discards them. No other request may be pending. */
  async pull(subject: string, count: number): Promise<void> {
    await this.#send(subject, '', JSON.stringify({ batch: count }), count);
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(subject: string, headers: string, payload: string, left: number): Promise<string> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    this.#requests += 1;
    if (this.#unsent === '') setImmediate(() => this.#flush());
    const route = `${subject} ${this.#inbox}${this.#requests}`;
    const command = headers === '' ? `PUB ${route}` : `HPUB ${route} ${headers.length}`;
    this.#unsent += `${command} ${headers.length + payload.length}\r\n${headers}${payload}\r\n`;
    return new Promise((resolve, reject) => {
      this.#pending.set(this.#requests, { left, resolve, reject });
    });
  }

  #flush(): void {
    this.#socket.write(this.#unsent, 'latin1');
    this.#unsent = '';
  }

  #receive(message: NatsMessage | string): void {
    if (typeof message === 'string') {
      if (message === 'PING') this.#socket.write('PONG\r\n');
      if (message.startsWith('-ERR')) this.#socket.destroy(new Error(`nats: ${message}`));
      return;
    }
    const { subject, headers, payload } = message;
    // A pulled message keeps its original subject, and belongs to the newest request.
    const isResponse = subject.startsWith(this.#inbox);
    const id = isResponse ? Number(subject.slice(this.#inbox.length)) : this.#requests;
    const request = this.#pending.get(id);
    if (request === undefined) return;
    request.left -= 1;
    if (payload === '') request.reject(new Error(`nats: ${headers.trim()}`));
    else if (request.left === 0) request.resolve(payload);
    else return;
    this.#pending.delete(id);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
  }
}
