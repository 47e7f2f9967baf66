/** Sends one request to one node: with the token, bounded in time, answered completely or not at all. */
import { chunksOf } from '../http/chunks.ts';
import { withoutQuotes } from '../http/quoted-string.ts';
import { sendToken } from '../http/token-forms.ts';
import { sentOnce } from '../replication/sent-once.ts';
import { tlsProblemOf } from '../replication/tls-problems.ts';
import { NoAnswerError, OtherLogError, ProblemError, problemOf } from './errors.ts';
import { Retries, type RetryOptions } from './retries.ts';
import { Scope } from './scope.ts';
import { Wait } from './silence.ts';

/** Bytes of a refusal that are read; a proxy may send a whole page. */
const REFUSAL_BYTES_MAX = 64 * 1024;

/** Refusals that say what the log of the node has. */
const OF_THE_LOG = ['not-found', 'trimmed', 'not-caught-up'];

/** A request to any node. */
export interface NodeRequest {
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  /** With its query. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Called by `ask` when the headers of a successful response have arrived, before the body is read. */
  readonly onHeaders?: () => void;
  /** The log that it is about; null for any. */
  readonly logId?: string | null;
}

/** A successful answer whose body is still to be read; the caller must close its scope. */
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
  /** How long a node may be silent, beyond the time that it was asked to wait, in ms. */
  readonly timeoutMs: number;
  /** After how long without an entry a tail asks another node for its position, in ms. */
  readonly tailCheckMs: number;
  readonly #options: CallerOptions;
  readonly #headers: Readonly<Record<string, string>>;

  /** @throws TypeError if the token cannot be sent */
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
   * Sends a request, and resolves when the headers of the answer are there.
   * @param waitMs how long the node was asked to wait before it answers
   * @throws ProblemError for any status but 2xx, NoAnswerError if there is none, OtherLogError if it is about another log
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
   * Sends a request, and reads the whole answer as JSON; `read` checks it, and throws if it is not as expected.
   * @throws ProblemError for any status but 2xx, NoAnswerError if no such answer came
   */
  async ask<Value>(
    outer: Scope,
    url: string,
    request: NodeRequest,
    // biome-ignore lint/suspicious/noExplicitAny: what came is not known before it is checked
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
   * What paces the attempts of one call at these nodes.
   * @param call the method that goes on until `scope` ends; null if it has a time limit
   * @param since when the call began, if not now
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

  /** Warns when appends wait for long, until `scope` ends. Null if the program has an `onRetry`. */
  stallWarning(nodes: readonly string[], scope: Scope, since?: number): Wait | null {
    return this.hasOnRetry ? null : new Wait('append', nodes, scope, since);
  }
}

/** The text of an answer, of which no part may take longer than `silenceMs`. */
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
 * The header for a token, of which there may be none. A token from a file may have a line end, and quotes around it.
 * @throws TypeError if it cannot be sent
 */
export function authorization(given: string | undefined): Readonly<Record<string, string>> {
  const token = withoutQuotes((given ?? '').trim());
  if (token === '') return {};
  if (!/^[\x21-\x7e]+$/.test(token)) {
    throw new TypeError('a token must be printable ASCII without spaces');
  }
  return { authorization: `Bearer ${token}` };
}

/** Which log an answer is about; null if the node has none yet, or does not say it, as earlier versions of an entry. */
export function logIn(headers: Headers): string | null {
  return headers.get('log-id');
}

/**
 * Throws an OtherLogError if the answer is about another log.
 * @param wanted null for any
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

/** What a node has said as it is; every other error means that there was no answer. */
export function noAnswerUnlessProblem(url: string, error: unknown): ProblemError | NoAnswerError {
  if (error instanceof ProblemError || error instanceof OtherLogError) return error;
  if (error instanceof NoAnswerError && error.silent.includes(url)) return error;
  const { message, cause } = error as FetchError;
  const told = cause?.code === undefined ? message : `${message}: ${cause.code}`;
  const why = tlsProblemOf(error) ?? told;
  return new NoAnswerError(`no answer from ${url}: ${why}`, { cause: error, silent: [url] });
}

/** What `fetch` throws; Bun has the code at the error itself. */
type FetchError = Error & { readonly code?: string; readonly cause?: { readonly code?: string } };

/** Failures before there is a connection. */
const UNCONNECTED = [
  'ECONNREFUSED',
  'ConnectionRefused', // Bun
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'UND_ERR_CONNECT_TIMEOUT',
];

/** Whether it is certain that no node has got the request that failed so. */
export function isUnsent(error: unknown): boolean {
  if (!(error instanceof NoAnswerError) || !(error.cause instanceof Error)) return false;
  const { code, cause } = error.cause as FetchError;
  return UNCONNECTED.includes(cause?.code ?? code ?? '') || tlsProblemOf(error.cause) !== null;
}
