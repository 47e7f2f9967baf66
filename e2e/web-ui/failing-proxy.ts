/** A reverse proxy in front of a node, which forwards a request and then fails to relay the response. */
import type { ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { MOCKED } from '../../harness/ui/browser/browser.ts';

/**
 * A status is sent with an HTML page. `truncated` closes the connection within the body of a 200.
 * It does not close earlier, because Chromium would then send the request again.
 */
export type ProxyFailure = number | 'truncated';

/** What Chromium logs for these failures; pass it to `open` as `tolerated`. */
export const PROXY_ERRORS = /status of 50[234]|ERR_CONTENT_LENGTH_MISMATCH/;

function sendFailure(res: ServerResponse, failure: ProxyFailure): void {
  res.setHeader(MOCKED, 'proxy');
  if (failure === 'truncated') {
    res.writeHead(200, { 'content-type': 'application/json', 'content-length': 100 });
    res.write('{', () => res.destroy());
  } else res.writeHead(failure, { 'content-type': 'text/html' }).end('<h1>Proxy</h1>');
}

export async function startFailingProxy(t: TestContext, node: { readonly url: string }) {
  const planned: { request: RegExp; failure: ProxyFailure }[] = [];
  const shouldRelay = (res: ServerResponse) => {
    const index = planned.findIndex(({ request }) =>
      request.test(`${res.req.method} ${res.req.url}`),
    );
    const [plan] = index < 0 ? [] : planned.splice(index, 1);
    if (plan !== undefined) sendFailure(res, plan.failure);
    return plan === undefined;
  };
  const { url } = await startProxy(t, node, { shouldRelay });
  /** Replaces the node's response to the next request that matches, such as `POST /messages`. */
  const failNext = (request: RegExp, failure: ProxyFailure) =>
    void planned.push({ request, failure });
  return { url, failNext };
}
