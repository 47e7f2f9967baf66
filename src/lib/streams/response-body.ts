/**
 * Formats a range of a stream as a response body or a server-sent event. Both are produced in small
 * slices as the client reads them, so a stalled client costs one slice, however large the range is.
 * Slices are copies, because a view would keep the stream's whole buffer in memory.
 */
import type { ServerResponse } from 'node:http';
import { readyForMore } from '../server/http/inbound/request-context.ts';
import { isJson, normalizeMediaType, type Stream } from './stream.ts';

/** A multiple of three, so that base64 needs no padding between slices. */
const SLICE_BYTES = 48 * 1024;
const CR = 0x0d; // \r
const LF = 0x0a; // \n
const SPACE = 0x20; // ' '
const OPEN_LIST = Buffer.from('[');
const CLOSE_LIST = Buffer.from(']');

/** A string holds one byte per character, so that a slice may end inside a UTF-8 sequence. */
type Slice = Buffer | string;

export async function writeSlices(res: ServerResponse, slices: Iterable<Slice>): Promise<void> {
  for (const slice of slices) {
    if (res.destroyed) return;
    res.write(typeof slice === 'string' ? Buffer.from(slice, 'latin1') : slice);
    await readyForMore(res);
  }
}

/** The body for the bytes `from` to `to`: `whole` if it fits into one slice, and otherwise `slices`. */
export function buildBody({ type, content }: Stream, from: number, to: number) {
  const isList = isJson(type);
  // A list omits the comma after its last value.
  const end = isList ? Math.max(from, to - 1) : to;
  function* views(): Generator<Buffer> {
    if (isList) yield OPEN_LIST;
    for (let at = from; at < end; at += SLICE_BYTES)
      yield content.view(at, Math.min(end, at + SLICE_BYTES));
    if (isList) yield CLOSE_LIST;
  }
  function* copies(): Generator<Buffer> {
    for (const view of views()) yield Buffer.from(view);
  }
  const length = end - from + (isList ? 2 : 0);
  const whole = length <= SLICE_BYTES ? Buffer.concat([...views()]) : null;
  return { length, whole, slices: copies() };
}

/** Whether events carry the stream's data as text, instead of in base64. */
export function isText({ type }: Stream): boolean {
  return isJson(type) || normalizeMediaType(type).startsWith('text/');
}

export function controlEvent(fields: object): string {
  return `event: control\ndata:${JSON.stringify(fields)}\n\n`;
}

/** The `data` event for the bytes `from` to `to`, followed by `control`. A small event is one slice. */
export function* dataEvent(
  stream: Stream,
  from: number,
  to: number,
  control: string,
): Generator<string> {
  const { content } = stream;
  const isList = isJson(stream.type);
  const isPlain = isText(stream);
  const end = isList ? to - 1 : to;
  // Clients strip one leading space from each line.
  const startsWithSpace = isPlain && content.view(from, end)[0] === SPACE;
  let text = `event: data\ndata:${isList ? '[' : startsWithSpace ? ' ' : ''}`;
  for (let at = from; ; text = '') {
    const length = isPlain ? textSliceLength(content.view(at, end)) : SLICE_BYTES;
    const next = Math.min(end, at + length);
    text += isPlain
      ? asDataLines(content.view(at, next))
      : content.view(at, next).toString('base64');
    if (next === end) break;
    yield text;
    at = next;
  }
  yield `${text}${isList ? ']' : ''}\n\n${control}`;
}

/**
 * The length of the next slice of text. A slice never ends inside a CRLF, or between a line break
 * and a space that follows it.
 */
function textSliceLength(bytes: Buffer): number {
  let length = SLICE_BYTES;
  if (bytes[length - 1] === CR && bytes[length] === LF) length += 1;
  const endsLine = bytes[length - 1] === CR || bytes[length - 1] === LF;
  return endsLine && bytes[length] === SPACE ? length + 1 : length;
}

/** Each line gets its own `data:` field, so that content cannot inject an event. */
function asDataLines(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/(?:\r\n|\r|\n)( ?)/g, '\ndata:$1$1');
}
