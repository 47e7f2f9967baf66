/** What the client and the nodes share about pull streams; `parsePullLine` decodes their lines. */

/**
 * A header of a response or a result line: `1` if the next pull may be a line of a pull stream, otherwise `0`.
 * A master that sends it also knows `Prefer: max-after-wait`.
 */
export const PULL_STREAM = 'pull-stream';
/** The maximum size of a line. Its result, which may repeat its ids twice, then stays below 1 MiB. */
export const PULL_LINE_BYTES_MAX = 64 * 1024;
/** How long a long poll waits on a stream, in ms. It is short, because proxies time out an idle request body. */
export const PULL_LINE_WAIT_MS = 1000;
/** The response to a ping. It is not blank as on a bulk stream, so that a wrapper of `fetch` can parse every line. */
export const PULL_PONG = '{}';

/** The fields of a line besides `pull`, the body of the request. */
export interface LinePoll {
  /** The name of the pull, for `end-poll` and `lost-poll`. */
  readonly poll?: string | undefined;
  /** Makes the pull a long poll, with this `max` once it has had to wait. It is sent only with `poll`. */
  readonly maxAfterWait?: number | undefined;
}

export function encodePullLine(body: string, { poll, maxAfterWait }: LinePoll): string {
  const rest = poll === undefined ? '}' : `,${JSON.stringify({ poll, maxAfterWait }).slice(1)}`;
  return `{"pull":${body}${rest}\n`;
}
