/** The response of `POST /appends`: one line for each run of consecutive appends that have the same result. */

export interface AppendResult {
  /** The index of the first append of the run, in request order. */
  readonly at: number;
  readonly count: number;
  /** The status that `POST /messages` would return for each of them. */
  readonly status: number;
  /**
   * Response headers, as alternating names and values. On the wire, only a bulk stream includes
   * them.
   */
  readonly headers?: readonly string[] | undefined;
  /** The receipt of the first append, or the problem of each. */
  readonly body: ResultBody;
}

/** The fields of a receipt or problem that affect control flow. The body has other fields too. */
export interface ResultBody {
  readonly seq?: number;
  readonly duplicate?: boolean;
  readonly type?: string;
  readonly appended?: unknown;
  readonly requestId?: string;
}

export function resultLine({ at, count, status, headers, body }: AppendResult): string {
  return `${JSON.stringify({ at, count, status, headers, body })}\n`;
}

/** Throws if the line is not a result. */
export function readResultLine(line: string): AppendResult {
  const result = JSON.parse(line);
  const { at, count, status, headers = [], body } = result ?? {};
  const hasRange = [at, count, status].every(Number.isSafeInteger) && at >= 0 && count > 0;
  if (hasRange && Array.isArray(headers) && typeof body === 'object' && body !== null)
    return result;
  throw new TypeError('a line of the response is not the result of an append');
}

/** The body for the append at `offset` within a run, whose seqs are consecutive. */
export function bodyForOffset({ body }: AppendResult, offset: number): ResultBody {
  return body.seq === undefined || offset === 0 ? body : { ...body, seq: body.seq + offset };
}

/** The name of a node's problem, such as `read-only`; null for a receipt, or for an error response of a proxy. */
export function parseProblemName({ type }: ResultBody): string | null {
  return typeof type === 'string' ? (type.split('/problems/')[1] ?? null) : null;
}

/** The value of a header of a result. `name` is in lower case. */
export function findHeader({ headers = [] }: AppendResult, name: string): string | null {
  for (let at = 0; at < headers.length; at += 2) {
    const candidate = `${headers[at]}`;
    // Each read looks up several headers, and comparing lengths saves most conversions.
    if (candidate.length === name.length && candidate.toLowerCase() === name)
      return headers[at + 1] ?? null;
  }
  return null;
}
