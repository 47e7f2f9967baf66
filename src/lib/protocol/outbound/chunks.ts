/** Streams the body of a `fetch` response. Used by both nodes and clients. */

/**
 * Yields the chunks of a response as they arrive, and throws when the signal aborts. If the caller
 * stops early, the body is cancelled so that its socket is released.
 */
export async function* readChunks(
  response: Response,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader();
  if (reader === undefined) return;
  const cancel = () => reader.cancel().catch(() => {});
  signal.addEventListener('abort', cancel, { once: true });
  try {
    for (;;) {
      const { done, value } = await reader.read();
      signal.throwIfAborted();
      if (done) return;
      yield value as Uint8Array;
    }
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
  }
}

/**
 * Yields the complete lines of a response, in one array per chunk. Text after the last newline is
 * dropped.
 */
export async function* readLines(
  response: Response,
  signal: AbortSignal,
): AsyncGenerator<string[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of readChunks(response, signal)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() as string;
    if (rest.length > LINE_LENGTH_MAX) throw new Error('a line of the response is too long');
    yield lines;
  }
}

const LINE_LENGTH_MAX = 1024 * 1024;
