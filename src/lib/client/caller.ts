/**
 * The HTTP transport: sends one request to one node, with authentication and a timeout. A partial
 * response counts as no response.
 */
import { chunksOf } from '../http/chunks.ts';
import { withoutQuotes } from '../http/quoted-string.ts';
import { sendToken } from '../http/token-forms.ts';
import { sentOnce } from '../replication/sent-once.ts';
import { tlsProblemOf } from '../replication/tls-problems.ts';
import { NoAnswerError, OtherLogError, ProblemError, problemOf } from './errors.ts';
import { Retries, type RetryOptions } from './retries.ts';
import { Scope } from './scope.ts';
import { Wait } from './silence.ts';

/** How much of an error body is read; a proxy may send a whole HTML page. */
const REFUSAL_BYTES_MAX = 64 * 1024;

/** Rejections that describe the node's log, so they are valid only if it is the expected log. */
const OF_THE_LOG = ['not-found', 'trimmed', 'not-caught-up'];

/** A request to any node. */
export interface NodeRequest {
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  /** Includes the query string. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /**
   * Called by `requestJson` when the headers of a successful response have arrived, before the body
   * is read.
   */
  readonly onHeaders?: () => void;
  /** The log id that the response must have; null for any. */
  readonly logId?: string | null;
}

/** A successful response whose body has not been read yet. The caller must close its scope. */
export interface OpenAnswer {
  readonly response: Response;
  readonly scope: Scope;
}

interface CallerOptions extends RetryOptions {
  readonly token: string | undefined;
  readonly timeoutMs: number;
  readonly tailCheckMs: number;
}

export class Caller {
  /** How long a node may send nothing, beyond the wait that the request asks for, in ms. */
  readonly timeoutMs: number;
  /** How long a tail may be idle before it checks another node's position, in ms. */
  readonly tailCheckMs: number;
  readonly #options: CallerOptions;
  readonly #headers: Readonly<Record<string, string>>;

  /** @throws TypeError if the token is invalid */
  constructor(options: CallerOptions) {
    this.#options = options;
    this.timeoutMs = options.timeoutMs;
    this.tailCheckMs = options.tailCheckMs;
    this.#headers = authorization(options.token);
  }

  /** The headers of every request. */
  get headers(): Readonly<Record<string, string>> {
    return this.#headers;
  }

  get hasOnRetry(): boolean {
    return this.#options.onRetry !== undefined;
  }

  /**
   * Sends a request, and resolves when the response headers have arrived.
   * @param waitMs how long the request allows the node to wait before it responds
   * @throws ProblemError for a non-2xx status; NoAnswerError if there is no response; OtherLogError
   *   if the node has a different log
   */
  async open(outer: Scope, url: string, request: NodeRequest, waitMs = 0): Promise<OpenAnswer> {
    const scope = new Scope([outer]);
    scope.expireIn(waitMs + this.timeoutMs);
    const { method = 'GET', path, headers = {}, body, logId = null } = request;
    try {
      const send = (headers: Readonly<Record<string, string>>) =>
        fetch(url + path, {
          method,
          headers,
          redirect: 'error',
          signal: scope.signal,
          ...sentOnce(body),
        });
      const response = await scope.within(sendToken(url, { ...this.#headers, ...headers }, send));
      const refusal = response.ok ? null : await refusalIn(response, scope);
      if (refusal === null || OF_THE_LOG.includes(refusal.problem)) requireLog(response, logId);
      if (refusal !== null) throw refusal;
      scope.rest();
      return { response, scope };
    } catch (error) {
      scope.close();
      throw noAnswerUnlessProblem(url, error);
    }
  }

  /**
   * Sends a request and parses the whole response as JSON. `read` validates the body, and throws if
   * it is invalid.
   * @throws ProblemError for a non-2xx status; NoAnswerError if the response is missing or invalid
   */
  async ask<Value>(
    outer: Scope,
    url: string,
    request: NodeRequest,
    // biome-ignore lint/suspicious/noExplicitAny: unvalidated JSON
    read: (body: any, response: Response) => Value,
    waitMs = 0,
  ): Promise<Value> {
    const { response, scope } = await this.open(outer, url, request, waitMs);
    try {
      request.onHeaders?.();
      scope.expireIn(this.timeoutMs);
      const text = await textOf(response, scope, this.timeoutMs);
      scope.done();
      return read(JSON.parse(text), response);
    } catch (error) {
      scope.close();
      throw noAnswerUnlessProblem(url, error);
    }
  }

  /**
   * Creates the backoff state of one call.
   * @param call the name of the client method, which retries until `scope` ends; null if the call
   *   has a time limit
   * @param since when the call began; default now
   */
  retries(nodes: readonly string[], scope: Scope, call: string | null, since?: number): Retries {
    const isTold = call === null || this.hasOnRetry;
    return new Retries(
      nodes,
      this.#options,
      isTold ? null : new Wait(call, nodes, scope, since),
      since,
    );
  }

  /** Warns if appends stall before `scope` ends. Null if the program has an `onRetry`. */
  stallWarning(nodes: readonly string[], scope: Scope, since?: number): Wait | null {
    return this.hasOnRetry ? null : new Wait('append', nodes, scope, since);
  }
}

/** Reads the response body. Fails if no chunk arrives for `idleTimeoutMs`. */
async function textOf(response: Response, scope: Scope, silenceMs: number): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of chunksOf(response, scope.signal)) {
    text += decoder.decode(chunk, { stream: true });
    scope.expireIn(silenceMs);
  }
  return text + decoder.decode();
}

/**
 * The `Authorization` header for an optional token. Strips the newline and quotes that a token from
 * a file may have.
 * @throws TypeError if the token is invalid
 */
export function authorization(given: string | undefined): Readonly<Record<string, string>> {
  const token = withoutQuotes((given ?? '').trim());
  if (token === '') return {};
  if (!/^[\x21-\x7e]+$/.test(token)) {
    throw new TypeError('a token must be printable ASCII without spaces');
  }
  return { authorization: `Bearer ${token}` };
}

/**
 * The log id of a response. Null if the node has no log yet, or omits the header, as older versions
 * do for a single entry.
 */
export function logIn(headers: Headers): string | null {
  return headers.get('log-id');
}

/**
 * Throws an OtherLogError if the response is from a different log.
 * @param expectedLogId null for any
 */
function requireLog({ url, headers }: Response, wanted: string | null): void {
  const logId = logIn(headers);
  if (wanted !== null && logId !== null && logId !== wanted)
    throw new OtherLogError(url, logId, wanted);
}

async function refusalIn(response: Response, scope: Scope): Promise<ProblemError> {
  return problemOf(response.status, response.headers, await errorText(response, scope));
}

/** The body of an error response, or the beginning of a long one. */
export async function errorText(response: Response, scope: Scope): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  for await (const chunk of chunksOf(response, scope.signal)) {
    text += decoder.decode(chunk, { stream: true });
    bytes += chunk.length;
    if (bytes > REFUSAL_BYTES_MAX) break;
  }
  return text + decoder.decode();
}

/** Returns a node's rejection unchanged, and wraps any other failure in a NoAnswerError. */
export function noAnswerUnlessProblem(url: string, error: unknown): ProblemError | NoAnswerError {
  if (error instanceof ProblemError || error instanceof OtherLogError) return error;
  if (error instanceof NoAnswerError && error.silent.includes(url)) return error;
  const { message, cause } = error as FetchError;
  const told = cause?.code === undefined ? message : `${message}: ${cause.code}`;
  const why = tlsProblemOf(error) ?? told;
  return new NoAnswerError(`no response from ${url}: ${why}`, { cause: error, silent: [url] });
}

/** An error thrown by `fetch`. Node puts the code on its cause, and Bun on the error itself. */
type FetchError = Error & { readonly code?: string; readonly cause?: { readonly code?: string } };

/** Errors that occur before a connection is established. */
const UNCONNECTED = [
  'ECONNREFUSED',
  'ConnectionRefused', // Bun
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
];

/** Whether the error proves that no node has received the request. */
export function isUnsent(error: unknown): boolean {
  if (!(error instanceof NoAnswerError) || !(error.cause instanceof Error)) return false;
  const { code, cause } = error.cause as FetchError;
  return UNCONNECTED.includes(cause?.code ?? code ?? '') || tlsProblemOf(error.cause) !== null;
}
