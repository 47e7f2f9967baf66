/** Reads the answers of `fetch`, in nodes and in the programs of clients. */

/**
 * The chunks of an answer as they arrive; throws when the signal aborts. If the caller stops early the rest is
 * cancelled, so that an unread answer does not keep its socket.
 */
export async function* chunksOf(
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

/** The whole lines of an answer, those of each chunk together. What follows the last newline is dropped. */
export async function* linesOf(response: Response, signal: AbortSignal): AsyncGenerator<string[]> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunksOf(response, signal)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() as string;
    if (rest.length > LINE_LENGTH_MAX) throw new Error('a line of the answer has no end');
    yield lines;
  }
}

const LINE_LENGTH_MAX = 1024 * 1024;
