/**
 * The errors of the client: a node refused and said why, or there was no answer. Refused connections, resets,
 * time-outs, truncated answers and HTML in place of JSON all count as no answer.
 */
import type { LogReset } from './receipt.ts';

/** A node answered with a status other than 2xx. */
export class ProblemError extends Error {
  override readonly name: string = 'ProblemError';
  /** The last part of the problem's type, such as `read-only`; `http-<status>` without a problem. */
  readonly problem: string;
  readonly status: number;
  readonly detail: string;
  /** All other members of the problem, such as `missing` or `length`; `requestId` is also in the node's log. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** How long to wait before another attempt (`Retry-After`), in ms; 0 without the header. */
  readonly retryAfterMs: number;

  constructor(
    status: number,
    problem: string,
    detail: string,
    fields: Readonly<Record<string, unknown>> = {},
    retryAfterMs = 0,
  ) {
    super(`${status} ${problem}: ${detail}`);
    this.problem = problem;
    this.status = status;
    this.detail = detail;
    this.fields = fields;
    this.retryAfterMs = retryAfterMs;
  }
}

/** What was asked for is not kept any more (410): the log begins at `start`. */
export class TrimmedError extends ProblemError {
  override readonly name = 'TrimmedError';
  readonly start: number;

  constructor(detail: string, fields: Readonly<Record<string, unknown>>) {
    super(410, 'trimmed', detail, fields);
    this.start = Number(fields.start);
  }
}

/** No node gave a valid answer; `cause` is the last failure. */
export class NoAnswerError extends Error {
  override readonly name = 'NoAnswerError';
  /** The URLs of the nodes that did not answer; empty if it is known of none, as where all answer but no master. */
  readonly silent: readonly string[];

  constructor(message?: string, options: { cause?: unknown; silent?: readonly string[] } = {}) {
    super(message, options);
    this.silent = options.silent ?? [];
  }
}

/** A node answers, but has another log than the one that is read. */
export class OtherLogError extends NoAnswerError {
  /** The log that is read. */
  readonly wanted: string;

  constructor(url: string, logId: string, wanted: string) {
    super(`${url} has another log (${logId}), not ${wanted}`);
    this.wanted = wanted;
  }
}

/** The error for several nodes of which none answers; `last` is that of one of them. */
export function noneAnswers(urls: readonly string[], last: NoAnswerError): NoAnswerError {
  const message = `none of ${urls.join(', ')} answers; last: ${last.message}`;
  return new NoAnswerError(message, { cause: last, silent: urls });
}

/** Most members answer, and none of them is the master: they are about to elect one. */
export class ElectionError extends NoAnswerError {
  constructor(message = 'no master answers, but members that elect one') {
    super(message);
  }
}

/** Entries that a tail gave are no longer in the log, or some that it was to give next; see `LogReset`. */
export class LogResetError extends Error implements LogReset {
  override readonly name = 'LogResetError';
  readonly from: number;
  readonly logId: string;
  readonly reason: LogReset['reason'];
  /** Pass it to `tail` as `after` to go on at `from`. */
  readonly id: string;

  constructor({ from, logId, reason }: LogReset, id: string) {
    super(`${WHY_RESET[reason](from)} (${logId})`);
    this.from = from;
    this.logId = logId;
    this.reason = reason;
    this.id = id;
  }
}

const WHY_RESET = {
  cut: (from) => `what the tail gave from seq ${from} on was cut off the log`,
  'other-log': (from) => `the tail goes on at seq ${from} of another log`,
  trimmed: (from) => `messages that the tail did not give are trimmed: the log begins at ${from}`,
} as const satisfies Record<LogReset['reason'], (from: number) => string>;

/**
 * Whether the same request may succeed later or at another node: there was no answer, or a node or proxy cannot
 * answer now. A full log is excluded, because it stays full until an operator acts, and another log, because it stays.
 */
export function mayPass(error: unknown): error is ProblemError | NoAnswerError {
  if (error instanceof NoAnswerError) return !(error instanceof OtherLogError);
  return error instanceof ProblemError && error.status >= 500 && error.problem !== 'log-full';
}

/** How long to wait before another attempt at the same node, in ms; 0 if the failure does not say. */
export function retryAfterMs(error: unknown): number {
  return error instanceof ProblemError ? error.retryAfterMs : 0;
}

/**
 * The more informative of two failures: a refusal rather than another log, and that rather than silence. Least of all says a
 * node that can never do what is asked, where another one could.
 */
export function moreTelling(before: unknown, now: unknown): unknown {
  const weightOf = (error: unknown) => {
    if (error instanceof ProblemError) return error.problem === 'bad-request' ? 0 : 3;
    return error instanceof OtherLogError ? 2 : 1;
  };
  return before !== undefined && weightOf(before) > weightOf(now) ? before : now;
}

/** The error for an answer with this status and any body. */
export function problemOf(
  status: number,
  headers: Pick<Headers, 'get'>,
  body: string,
): ProblemError {
  const retryAfterMs = parseRetryAfter(headers.get('retry-after'));
  try {
    const { type, title, status: _, detail, ...fields } = JSON.parse(body);
    if (typeof type === 'string' && type.startsWith('/problems/')) {
      const name = type.slice('/problems/'.length);
      if (name === 'trimmed') return new TrimmedError(String(detail ?? title), fields);
      return new ProblemError(status, name, String(detail ?? title), fields, retryAfterMs);
    }
  } catch {
    // The body is not JSON: a proxy answered, or another server that is not a node.
  }
  const detail = 'the response is not problem+json; it may come from a proxy';
  return new ProblemError(status, `http-${status}`, detail, {}, retryAfterMs);
}

/** Reads seconds or a date (RFC 9110, 10.2.3) as ms from now; 0 for anything else. */
function parseRetryAfter(text: string | null): number {
  if (text === null) return 0;
  const ms = /^\d{1,9}$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now();
  return Number.isFinite(ms) ? Math.max(0, ms) : 0;
}
