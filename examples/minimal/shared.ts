/** Settings, logging and a JSON server, for both nodes. Nothing here is about replication. */
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The largest message, 1 MiB, must fit even if JSON escapes each of its bytes with six. */
const BODY_BYTES_MAX = 8 * 1024 * 1024;

export type Reply = [status: number, body: unknown];
type Handler = (request: IncomingMessage) => Reply | Promise<Reply>;

/** A handler throws this to send an error response. */
export class HttpError extends Error {
  readonly reply: Reply;

  constructor(status: number, problem: string, detail: string) {
    super(detail);
    this.reply = [status, { type: `/problems/${problem}`, status, detail }];
  }
}

export function exitWith(problem: string): never {
  console.error(`cannot start: ${problem}`);
  process.exit(78);
}

/** Reads an integer from the environment, and exits if it is invalid. */
export function readSetting(name: string, fallback: number, min = 1, max = 2 ** 31 - 1): number {
  const value = Number(process.env[name] || fallback);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  return exitWith(`${name} must be an integer from ${min} to ${max}`);
}

export function logEvent(event: string, fields: object): void {
  console.log(JSON.stringify({ time: new Date(), event, ...fields }));
}

/** The root cause. `fetch` wraps it, and for a host with several addresses it is a list of errors. */
export function formatError(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(formatError).join('; ');
  return error instanceof Error && error.cause ? formatError(error.cause) : String(error);
}

/** Reads a JSON object that has no other fields than these. Throws 400, 413 or 415. */
export async function readJson(request: IncomingMessage, fields: string[]) {
  const type = request.headers['content-type']?.toLowerCase() ?? '';
  if (!type.startsWith('application/json') || /charset=(?!"?utf-?8\b)/.test(type))
    throw new HttpError(
      415,
      'unsupported-media-type',
      'use content-type application/json, in UTF-8',
    );
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes <= BODY_BYTES_MAX) chunks.push(chunk);
  }
  if (bytes > BODY_BYTES_MAX)
    throw new HttpError(413, 'content-too-large', `the body exceeds ${BODY_BYTES_MAX} bytes`);
  let body: Record<string, unknown>;
  try {
    body = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(Buffer.concat(chunks)));
  } catch (error) {
    throw new HttpError(400, 'bad-json', `the body is not valid JSON in UTF-8: ${error}`);
  }
  const isObject = typeof body === 'object' && body !== null && !Array.isArray(body);
  if (!isObject || Object.keys(body).some((name) => !fields.includes(name)))
    throw new HttpError(400, 'bad-request', `send an object with only ${fields.join(', ')}`);
  if (Object.values(body).some((value) => typeof value === 'string' && !value.isWellFormed()))
    throw new HttpError(400, 'bad-request', 'a string has a lone surrogate, which is not Unicode');
  return body;
}

/** Starts the server. Each key of `routes` is a method and a path, such as `GET /health`. */
export function serve(port: number, routes: Record<string, Handler>): void {
  async function dispatch(request: IncomingMessage): Promise<Reply> {
    const handler = routes[`${request.method} ${request.url}`];
    if (handler !== undefined) return handler(request);
    const names = Object.keys(routes);
    const detail = `this node serves only ${names.join(', ')}`;
    if (names.some((name) => name.endsWith(` ${request.url}`)))
      throw new HttpError(405, 'method-not-allowed', detail);
    throw new HttpError(404, 'not-found', detail);
  }
  const server = createServer(async (request, response) => {
    const [status, body] = await dispatch(request).catch((error): Reply => {
      if (error instanceof HttpError) return error.reply;
      return new HttpError(500, 'internal-error', String(error)).reply;
    });
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(`${JSON.stringify(body)}\n`);
  });
  server.on('error', (error) => exitWith(error.message));
  server.listen(port, process.env.HOST || '127.0.0.1', () =>
    logEvent('listening', server.address() as AddressInfo),
  );
}
