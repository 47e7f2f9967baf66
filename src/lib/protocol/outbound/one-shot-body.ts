/** Request bodies that `fetch` cannot resend. */

/**
 * Browsers cannot stream a request body over HTTP/1.1: they fail, or send the string
 * `[object ReadableStream]`.
 */
export const IS_BROWSER = globalThis.process?.versions?.node === undefined;

const utf8 = new TextEncoder();

/**
 * Wraps a body in a stream, which can be read only once. `fetch` automatically resends any other
 * body after a 421, and may then hang. `credentials: 'omit'` is needed because `fetch` would
 * otherwise fail on a 401 instead of returning it. In a browser the body is left as it is.
 */
export function oneShotBody(
  body: string | Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array> | null | undefined,
): RequestInit & { duplex?: 'half' } {
  if (body === undefined || body === null) return {};
  if (IS_BROWSER) return { body };
  if (body instanceof ReadableStream) return { body, duplex: 'half', credentials: 'omit' };
  const bytes = typeof body === 'string' ? utf8.encode(body) : body;
  // `Blob.stream()` would take 0.1 ms longer.
  const stream = new ReadableStream({
    start: (controller) => {
      controller.enqueue(bytes);
      controller.close();
    },
  });
  return { body: stream, duplex: 'half', credentials: 'omit' };
}
