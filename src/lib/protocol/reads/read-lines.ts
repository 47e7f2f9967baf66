/** The format of `POST /reads`. Each line is a `GET`, and its result has the response. */

/** The largest body of a result. A larger one needs a request, whose response is sent in pieces. */
export const READ_RESULT_BYTES_MAX = 64 * 1024;
/** The number of lines of one request that may lack their results. */
export const OPEN_READ_LINES_MAX = 1024;

/** The status of a line that the node has not served. The client sends that read as a request. */
export const DECLINED_STATUS = 0;

export type DeclineReason = 'too-large' | 'overloaded' | 'interrupted';

export interface ReadLine {
  /** Includes the query string. */
  readonly path: string;
  readonly accept?: string | undefined;
  readonly prefer?: string | undefined;
}

/** The body of a result: the text of the response, or why the line was declined. */
export interface ReadResultBody {
  readonly text?: string;
  readonly reason?: DeclineReason;
}
