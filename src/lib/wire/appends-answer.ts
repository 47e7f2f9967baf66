/** The answer to appends that travel together: a line for those in a row that have the same answer. */

export interface AppendsAnswer {
  /** The first of them, in the order of the request. */
  readonly at: number;
  readonly count: number;
  /** That of each of them, if it had come alone. */
  readonly status: number;
  /** On a long call: the headers of the log, names and values in turn. */
  readonly headers?: readonly string[];
  /** The receipt of the first, whose seqs go on by one; or the problem of each. */
  readonly body: { readonly seq?: number };
}

export function appendsAnswerLine({ at, count, status, headers, body }: AppendsAnswer): string {
  return `${JSON.stringify({ at, count, status, headers, body })}\n`;
}

/** Throws if the line is no such answer. */
export function readAppendsAnswer(line: string): AppendsAnswer {
  const answer = JSON.parse(line);
  const { at, count, status, headers = [], body } = answer ?? {};
  const isAnswer = [at, count, status].every(Number.isSafeInteger) && Array.isArray(headers);
  if (isAnswer && typeof body === 'object' && body !== null) return answer;
  throw new TypeError('the line is no answer to appends');
}

/** The body for the append at this index of an answer. */
export function bodyAt({ body }: AppendsAnswer, index: number): object {
  return body.seq === undefined ? body : { ...body, seq: body.seq + index };
}
