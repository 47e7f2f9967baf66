/**
 * A route whose answer is one text that is made at the start and never changes. A client that already has it
 * (`If-None-Match`) gets 304.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { matchesEtag, requireConditions } from './headers.ts';
import { parseQuery } from './query.ts';
import { type HeaderList, type RequestContext, send } from './request-context.ts';
import { type Route, route } from './server.ts';

/**
 * The route; it requires no token.
 * @param headersFor further headers, which may differ between requests; the entity tag covers them too
 */
export function staticRoute(
  path: string,
  contentType: string,
  text: string,
  headersFor = (_: IncomingMessage): HeaderList => [],
): Route {
  const textDigest = digest(text, 'base64url');
  const handle = ({ req, res, query }: RequestContext) => {
    parseQuery(query, []);
    const headers = headersFor(req);
    const etag = `"${digest([textDigest, ...headers].join('\n'), 'base64url')}"`;
    const always = [...headers, 'Cache-Control', 'no-cache', 'ETag', etag];
    requireConditions(req, [etag]);
    if (matchesEtag(req.headers['if-none-match'], etag)) res.writeHead(304, always).end();
    else send(res, 200, text, ['Content-Type', contentType, ...always]);
  };
  const mediaType = contentType.replace(/;.*/, '');
  return { ...route('GET', path, 'open', [mediaType], handle), isConditional: true };
}

/** The SHA-256 of a text. */
export function digest(text: string, encoding: 'base64' | 'base64url'): string {
  return createHash('sha256').update(text).digest(encoding);
}

/** Reads a file of the sources with LF line ends: a checkout may have written CR LF. */
export function readPart(url: URL): string {
  return readFileSync(url, 'utf8').replaceAll('\r\n', '\n');
}
