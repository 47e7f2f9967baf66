/**
 * The wire and storage format of messages: each message's JSON text followed by a comma, contiguous
 * in one buffer. A page of `GET /messages`, a frame's `messages` and the log itself all use this
 * format, so a message is encoded only once, on arrival.
 */

export interface PackedMessages {
  /** Every message's JSON text, each followed by a comma. */
  readonly bytes: Uint8Array;
  /** For each message, the offset just after its comma; ascending. */
  readonly ends: readonly number[];
  /**
   * Run-length encoded append times. Messages before the first run, or all if this is absent, have
   * no timestamp.
   */
  readonly times?: readonly TimeRun[];
  /** The tag string of each message (`tags/tags.ts`). May be absent if none has tags. */
  readonly tags?: readonly string[] | undefined;
}

/** The messages from `index` on have this timestamp, in ms since 1970; 0 for none. */
export type TimeRun = readonly [index: number, time: number];

/** The last ms of the year 9999. Later dates have a different ISO 8601 format. */
const TIME_MAX = 253_402_300_799_999;

/** Whether `value` is a valid message timestamp, or 0. */
export function isTime(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= TIME_MAX;
}

/** The runs of the messages `start..end - 1`. */
function runsWithin(times: readonly TimeRun[], start: number, end: number): TimeRun[] {
  const runs: TimeRun[] = [];
  for (const [index, time] of times) {
    if (index >= end) break;
    if (index <= start) runs.length = 0;
    runs.push([Math.max(0, index - start), time]);
  }
  return runs;
}

/** The timestamp of each message; 0 for none. */
export function expandTimes({ ends, times = [] }: PackedMessages): number[] {
  let run = 0;
  let time = 0;
  return ends.map((_, index) => {
    for (; (times[run]?.[0] ?? Number.POSITIVE_INFINITY) <= index; run += 1) {
      time = (times[run] as TimeRun)[1];
    }
    return time;
  });
}

const utf8 = new TextEncoder();

/** Packs well-formed strings (no lone surrogates). An empty list packs to no bytes. */
export function packMessages(messages: readonly string[]): PackedMessages {
  const texts = messages.map((message) => `${JSON.stringify(message)},`);
  const bytes = utf8.encode(texts.join(''));
  const ends: number[] = [];
  const isAscii = bytes.length === texts.reduce((sum, text) => sum + text.length, 0);
  let end = 0;
  for (const text of texts) {
    end += isAscii ? text.length : utf8.encode(text).length;
    ends.push(end);
  }
  return { bytes, ends };
}

/** The messages at indices `start..end - 1`, as a view on the same bytes. */
export function sliceMessages(
  packed: PackedMessages,
  start: number,
  end: number = packed.ends.length,
): PackedMessages {
  if (start === 0 && end === packed.ends.length) return packed;
  const offset = start === 0 ? 0 : (packed.ends[start - 1] as number);
  const ends = packed.ends.slice(start, end).map((messageEnd) => messageEnd - offset);
  const bytes = packed.bytes.subarray(offset, offset + (ends.at(-1) ?? 0));
  const part = { bytes, ends, ...(packed.tags && { tags: packed.tags.slice(start, end) }) };
  return packed.times === undefined
    ? part
    : { ...part, times: runsWithin(packed.times, start, end) };
}

/** A copy that shares no bytes with the original. */
export function copyMessages(packed: PackedMessages): PackedMessages {
  return { ...packed, bytes: new Uint8Array(packed.bytes) };
}

/** Concatenates the parts into a new buffer. */
export function joinMessages(parts: readonly PackedMessages[]): PackedMessages {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.bytes.length, 0));
  const ends: number[] = [];
  const times: TimeRun[] = [];
  let start = 0;
  for (const part of parts) {
    bytes.set(part.bytes, start);
    times.push([ends.length, 0]);
    for (const [index, time] of part.times ?? []) times.push([ends.length + index, time]);
    for (const end of part.ends) ends.push(start + end);
    start += part.bytes.length;
  }
  if (!parts.some(hasTags)) return { bytes, ends, times };
  return {
    bytes,
    ends,
    times,
    tags: parts.flatMap((part) => part.tags ?? part.ends.map(() => '')),
  };
}

function hasTags({ tags }: PackedMessages): boolean {
  return tags?.some((one) => one !== '') ?? false;
}

/** The JSON text of message `index` (from 0) and its comma; a view. */
export function messageWithComma(packed: PackedMessages, index: number): Uint8Array {
  return packed.bytes.subarray(packed.ends[index - 1] ?? 0, packed.ends[index]);
}

/** The JSON text of message `index` (from 0), without its comma; a view. */
export function messageText(packed: PackedMessages, index: number): Uint8Array {
  const start = index === 0 ? 0 : (packed.ends[index - 1] as number);
  return packed.bytes.subarray(start, (packed.ends[index] as number) - 1);
}

/** Whether two byte arrays are equal. */
export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}
