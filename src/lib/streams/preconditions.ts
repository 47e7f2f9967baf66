/**
 * Entity tags, and `If-Match` and `If-None-Match` (RFC 9110, 13.1). The tag of any read that
 * reached the end of a stream identifies the stream's version: its identity, length and state.
 */
import type { Preconditions } from './commands.ts';
import type { Stream } from './stream.ts';

const ETAG_AT_END = /^"(\d+\.\d+):\d+(:\d+:\w+)"$/;

/** The entity tag of a read of the bytes `from` to `to`. */
export function buildEtag(
  { origin, id, content, state }: Stream,
  from: number,
  to: number,
): string {
  return `"${origin}.${id}:${from}:${to}${to === content.length ? `:${state}` : ''}"`;
}

function formatVersion({ origin, id, content, state }: Stream): string {
  return `${origin}.${id}:${content.length}:${state}`;
}

export function parsePreconditions(
  headers: Readonly<Record<string, string | undefined>>,
): Preconditions {
  return {
    ifMatch: parseVersions(headers['if-match']),
    // Only this header uses weak comparison.
    ifNoneMatch: parseVersions(headers['if-none-match']?.replaceAll('W/', '')),
  };
}

/** Omits the tags that can match no version. */
function parseVersions(header: string | undefined): string[] | undefined {
  return header?.split(',').flatMap((item) => {
    const [, identity, end] = ETAG_AT_END.exec(item.trim()) ?? [];
    if (identity !== undefined) return [identity + end];
    return item.trim() === '*' ? ['*'] : [];
  });
}

/** @param stream undefined if it does not exist */
export function meetsPreconditions(
  { ifMatch, ifNoneMatch }: Preconditions,
  stream: Stream | undefined,
): boolean {
  if (ifMatch !== undefined && !matches(ifMatch, stream)) return false;
  return ifNoneMatch === undefined || !matches(ifNoneMatch, stream);
}

function matches(versions: readonly string[], stream: Stream | undefined): boolean {
  return (
    stream !== undefined && (versions.includes('*') || versions.includes(formatVersion(stream)))
  );
}
