/** A proxy that puts a path before those of nodes, as the server of a front end does. */
import type { TestContext } from 'node:test';
import { startProxy } from '../support/http-proxy.ts';
import { PLAYED } from './browser.ts';

/** Passes `/NAME/...` on to the node of this name, and serves `page` at `/`. */
export function startByPath(t: TestContext, nodes: Record<string, { url: string }>, page = '') {
  return startProxy(t, (path, res) => {
    // The description of the node knows no such paths.
    res.setHeader(PLAYED, 'proxy');
    const [, name = '', rest] = /^\/(\w+)(\/.*)$/.exec(path) ?? [];
    if (name in nodes) return `${nodes[name]?.url}${rest}`;
    if (path === '/') res.writeHead(200, { 'content-type': 'text/html;charset=utf-8' }).end(page);
    else res.destroy();
    return null;
  });
}
