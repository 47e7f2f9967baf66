/** NATS: a publish with a reply subject. The response is the stream's acknowledgement. */
import type { Protocol } from './protocol.ts';

const LINE_END = Buffer.from('\r\n');
/** Lines that the server sends at any time, such as its first PING two seconds after the connect. */
const UNSOLICITED = /^(?:(?:PING|INFO .*)\r\n)+$/;
let inboxes = 0;

export class NatsProtocol implements Protocol {
  readonly greeting: Uint8Array;
  readonly request: Uint8Array;
  readonly #successMarker: string;

  /**
   * @param successMarker text that only a successful response contains; by default the `seq` field of an ack
   */
  constructor(subject: string, text: string, successMarker = '"seq"') {
    this.#successMarker = successMarker;
    inboxes += 1;
    const inbox = `_INBOX.bench.${process.pid}.${inboxes}`;
    const options = JSON.stringify({ verbose: false, pedantic: false });
    this.greeting = Buffer.from(`CONNECT ${options}\r\nSUB ${inbox} 1\r\n`);
    this.request = Buffer.from(`PUB ${subject} ${inbox} ${Buffer.byteLength(text)}\r\n${text}\r\n`);
  }

  responseEnd(bytes: Buffer, start: number, end: number): number {
    for (let at = start; at < end;) {
      const lineEnd = bytes.indexOf(LINE_END, at);
      if (lineEnd < 0 || lineEnd + 2 > end) return -1;
      const line = bytes.toString('latin1', at, lineEnd);
      at = lineEnd + 2;
      if (line.startsWith('-ERR')) throw new Error(`nats: ${line}`);
      if (!line.startsWith('MSG ')) continue;
      const length = Number(line.slice(line.lastIndexOf(' ') + 1));
      const payloadEnd = at + length + 2;
      if (payloadEnd > end) return -1;
      const payload = bytes.toString('latin1', at, payloadEnd - 2);
      if (!payload.includes(this.#successMarker)) throw new Error(`nats: ${payload}`);
      return UNSOLICITED.test(bytes.toString('latin1', payloadEnd, end)) ? end : payloadEnd;
    }
    return -1;
  }
}
