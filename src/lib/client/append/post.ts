/** The POST request of a bulk request, a bulk stream or a pull stream. */
import { sendWithToken } from '../../http/outbound/bearer-token.ts';
import { oneShotBody } from '../../replication/one-shot-body.ts';

/** Sends a POST to the node at `url`, which `fetch` neither redirects nor resends. */
export function postOnce(
  fetch: (url: string, init: RequestInit) => Promise<Response>,
  url: string,
  path: string,
  allHeaders: Readonly<Record<string, string>>,
  body: string | ReadableStream<Uint8Array>,
  signal: AbortSignal,
): Promise<Response> {
  const send = (headers: Readonly<Record<string, string>>) =>
    fetch(url + path, { method: 'POST', redirect: 'error', signal, headers, ...oneShotBody(body) });
  return sendWithToken(url, allHeaders, send, typeof body !== 'string');
}
