/** The load generator's view of a protocol: the bytes of a request, and where its response ends. */

/** A serializable description of a request, sent to the load generator process. */
export type RequestSpec =
  | { readonly protocol: 'http'; readonly text: string }
  | { readonly protocol: 'redis'; readonly text: string; readonly replies: number }
  | { readonly protocol: 'nats'; readonly subject: string; readonly text: string };

export interface Protocol {
  /** The first bytes of a new connection; may be empty. */
  readonly greeting: Uint8Array;
  readonly request: Uint8Array;
  /**
   * Returns the end of the response that begins at `start`, or -1 if `bytes[start..end)` is
   * incomplete. Throws on an error response, because errors are fast and would inflate the result.
   */
  responseEnd(bytes: Buffer, start: number, end: number): number;
}

const CR = 0x0d;
const HEADERS_END = Buffer.from('\r\n\r\n');
const CONTENT_LENGTH = Buffer.from('\r\nContent-Length: ');
const CONTENT_LENGTH_LOWER = Buffer.from('\r\ncontent-length: ');

/** HTTP/1.1 with a `Content-Length`; every status other than 2xx is a failure. */
export class HttpProtocol implements Protocol {
  readonly greeting = new Uint8Array(0);
  readonly request: Uint8Array;

  constructor(text: string) {
    this.request = Buffer.from(text);
  }

  responseEnd(bytes: Buffer, start: number, end: number): number {
    const headersEnd = indexWithin(bytes, HEADERS_END, start, end);
    if (headersEnd < 0) return -1;
    // "HTTP/1.1 2"
    if (bytes[start + 9] !== 0x32) throw new Error(failure(bytes, start, end));
    // 204 has no body.
    if (bytes[start + 11] === 0x34) return headersEnd + HEADERS_END.length;
    let at = indexWithin(bytes, CONTENT_LENGTH, start, headersEnd + 2);
    if (at < 0) at = indexWithin(bytes, CONTENT_LENGTH_LOWER, start, headersEnd + 2);
    if (at < 0) throw new Error(`no Content-Length in ${failure(bytes, start, end)}`);
    let length = 0;
    for (let i = at + CONTENT_LENGTH.length; bytes[i] !== CR; i += 1) {
      length = length * 10 + (bytes[i] as number) - 0x30;
    }
    const responseEnd = headersEnd + HEADERS_END.length + length;
    return responseEnd <= end ? responseEnd : -1;
  }
}

function indexWithin(bytes: Buffer, what: Buffer, start: number, end: number): number {
  const at = bytes.indexOf(what, start);
  return at < 0 || at + what.length > end ? -1 : at;
}

function failure(bytes: Buffer, start: number, end: number): string {
  return `unexpected response: ${bytes.toString('latin1', start, Math.min(end, start + 400))}`;
}
