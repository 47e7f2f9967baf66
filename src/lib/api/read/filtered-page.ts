/**
 * A page of `GET /messages?tags=`. Its headers state where it ends, so with a `limit` the search
 * runs before the response begins. The first matches are kept meanwhile, so that a page of usual
 * size is searched once, and sent with its length.
 */
import type { ServerResponse } from 'node:http';
import type { Log } from '../../core/log/log.ts';
import type { TagFilter } from '../../core/tags/tags.ts';
import type { HeaderList } from '../../http/server/request-context.ts';
import { type Encode, MatchReader } from './filtered-read.ts';
import { READ_CHUNK_BYTES } from './limits.ts';
import { entryEncoder, type Range, textOf } from './serializers.ts';

export interface FilteredPage {
  /** The page has all matches in this range. */
  readonly range: Range;
  /** Sends the response. It is aborted if the log loses entries that it needs. */
  send(headers: HeaderList): Promise<void>;
}

/**
 * Searches for a page of at most `limit` matches. Returns null if the client has left, or the log
 * was truncated or trimmed meanwhile.
 */
export async function findPage(
  res: ServerResponse,
  log: Log,
  filter: TagFilter,
  { from, to }: Range,
  limit: number,
  isList: boolean,
): Promise<FilteredPage | null> {
  const encode = isList ? listEncoder(log) : entryEncoder(log);
  const [open, close] = isList ? ['[', ']\n'] : ['', ''];
  const reader = new MatchReader(res, log, filter, { from, to }, limit);
  const head = open + (await reader.read(encode, READ_CHUNK_BYTES));
  const [isWhole, next] = [reader.isDone, reader.scannedTo + 1];
  const mayReachLimit = reader.remaining <= to - reader.scannedTo;
  if (mayReachLimit) await reader.read(null);
  if (reader.isBroken) return null;
  const range = { from, to: reader.remaining === 0 ? reader.lastMatch : to };
  const send = async (headers: HeaderList) => {
    const length = isWhole ? ['Content-Length', String(Buffer.byteLength(head + close))] : [];
    res.writeHead(200, [...headers, ...length]);
    if (isWhole || res.req.method === 'HEAD') {
      res.end(head + close);
      return;
    }
    res.write(head);
    const rest = new MatchReader(res, log, filter, { from: next, to: range.to }, limit);
    await rest.write(encode);
    if (rest.isBroken) res.destroy();
    else res.end(close);
  };
  return { range, send };
}

function listEncoder(log: Log): Encode {
  let count = 0;
  return (seq) => (count++ === 0 ? '' : ',') + textOf(log, seq);
}
