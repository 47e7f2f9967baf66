/** A `fetch` mock that implements only `POST /messages`. */

/**
 * @param otherPaths the status for any other path, or `'throw'`
 * @param readsBodyFirst whether the mock reads the whole body before it looks at the path
 * @param requests receives each append, in the order of the assigned positions
 */
export function mockFetch({ otherPaths, readsBodyFirst }, requests) {
  return async (url, init) => {
    const readBody = () => new Response(init.body).text();
    const text = readsBodyFirst ? await readBody() : null;
    // Relies on a string for the URL and on a plain object for the headers.
    if (!url.endsWith('/messages') || init.method !== 'POST') {
      if (otherPaths === 'throw') throw new Error(`unexpected request: ${init.method} ${url}`);
      return new Response('not mocked', { status: otherPaths });
    }
    const body = JSON.parse(text ?? (await readBody()));
    const seq = requests.push({ body, headers: { ...init.headers } });
    return Response.json({ seq, epoch: 1, w: 1, acked: ['master'], pending: [] }, { status: 201 });
  };
}
