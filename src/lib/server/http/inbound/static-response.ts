/**
 * A route whose response body is built at startup and never changes. A request with a matching
 * `If-None-Match` gets a 304.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { matchesEtag, requireConditions } from '../headers.ts';
import { type HeaderList, type RequestContext, send, writeHead } from './request-context.ts';
import { type Route, route } from './server.ts';

/**
 * Creates the route, which requires no token.
 * @param headersFor extra headers, which may differ between requests; the entity tag covers them
 *   too
 */
export function staticRoute(
  path: string,
  contentType: string,
  text: string,
  headersFor = (_: IncomingMessage): HeaderList => [],
): Route {
  const textDigest = digest(text, 'base64url');
  const handle = ({ req, res }: RequestContext) => {
    const headers = headersFor(req);
    const etag = `"${digest([textDigest, ...headers].join('\n'), 'base64url')}"`;
    const commonHeaders = [...headers, 'Cache-Control', 'no-cache', 'ETag', etag];
    requireConditions(req, [etag]);
    if (matchesEtag(req.headers['if-none-match'], etag)) writeHead(res, 304, commonHeaders).end();
    else send(res, 200, text, ['Content-Type', contentType, ...commonHeaders]);
  };
  const mediaType = contentType.replace(/;.*/, '');
  return { ...route('GET', path, 'open', [mediaType], handle), isConditional: true };
}

/** The SHA-256 of a string. */
export function digest(text: string, encoding: 'base64' | 'base64url'): string {
  return createHash('sha256').update(text).digest(encoding);
}

/** Reads a source file and normalizes its line endings to LF, because a checkout may have CRLF. */
export function readSourceFile(url: URL): string {
  return readFileSync(url, 'utf8').replaceAll('\r\n', '\n');
}
