/** A reverse proxy that serves each node under a path prefix, as a web app's server would. */
import type { TestContext } from 'node:test';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { MOCKED } from '../../harness/ui/browser/browser.ts';

/** Forwards `/NAME/...` to the node with that name, and serves `page` at `/`. */
export function startByPath(t: TestContext, nodes: Record<string, { url: string }>, page = '') {
  return startProxy(t, (path, res) => {
    // The OpenAPI description does not cover prefixed paths.
    res.setHeader(MOCKED, 'proxy');
    const [, name = '', rest] = /^\/(\w+)(\/.*)$/.exec(path) ?? [];
    if (name in nodes) return `${nodes[name]?.url}${rest}`;
    if (path === '/') res.writeHead(200, { 'content-type': 'text/html;charset=utf-8' }).end(page);
    else res.destroy();
    return null;
  });
}
