/** Bodies that `fetch` sends once. */

/** By HTTP/1.1 browsers send no stream, or its name in place of it. */
export const IS_BROWSER = globalThis.process?.versions?.node === undefined;

const utf8 = new TextEncoder();

/**
 * A body that cannot be read twice: `fetch` sends any other one again by itself when the answer is 421, and may hang. With
 * credentials of its own, of which it has none, it would not show a 401 then. In a browser it is the body as it is.
 */
export function sentOnce(
  body: string | Uint8Array<ArrayBuffer> | ReadableStream<Uint8Array> | null | undefined,
): RequestInit & { duplex?: 'half' } {
  if (body === undefined || body === null) return {};
  if (IS_BROWSER) return { body };
  if (body instanceof ReadableStream) return { body, duplex: 'half', credentials: 'omit' };
  const bytes = typeof body === 'string' ? utf8.encode(body) : body;
  // That of a `Blob` takes a tenth of a millisecond longer.
  const stream = new ReadableStream({
    start: (controller) => {
      controller.enqueue(bytes);
      controller.close();
    },
  });
  return { body: stream, duplex: 'half', credentials: 'omit' };
}
