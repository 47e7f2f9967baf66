/**
 * The JSON of an entry, for all responses to clients. The log stores each message as JSON already,
 * so an entry is formatted as the text before and after its message, which need not be copied.
 *
 *     {"seq":3,"time":"2026-01-02T03:04:05.678Z","message":"Msg3","tags":["a","b"]}
 */
import type { Log } from '../../core/log/log.ts';
import { tagsField } from '../../wire/tags.ts';
import type { ResponseWriter } from './response-writer.ts';

/** The text before the message. It is ASCII, and its first comma follows the seq. */
export function formatEntryStart(log: Log, seq: number): string {
  return `{"seq":${seq}${formatTimeField(log.timeAt(seq))},"message":`;
}

/**
 * The text after the message of an entry with this tag string.
 * @param fields more JSON members, each with a leading comma
 */
export function formatEntryEnd(tags: string, fields = ''): string {
  return `${tagsField(tags)}${fields}}`;
}

/** Adds one entry with `fields` appended. */
export function addEntry(writer: ResponseWriter, seq: number, fields: object): void {
  const { log } = writer;
  const members = JSON.stringify(fields).slice(1, -1);
  writer.addText(formatEntryStart(log, seq));
  writer.addMessage(seq);
  writer.addText(formatEntryEnd(log.tagsAt(seq), members && `,${members}`));
}

/** The members of a consumer's delivery up to its message, which follows the tags there. */
export function formatDeliveredStart(log: Log, seq: number): string {
  const time = formatTimeField(log.timeAt(seq));
  return `"seq":${seq}${time}${tagsField(log.tagsAt(seq))},"message":`;
}

/** Formatting a date is slow, and neighbouring entries usually have the same timestamp. */
let cachedTime = 0;
let cachedTimeField = '';

/** The RFC 3339 timestamp as a JSON member with a leading comma; empty for the time 0. */
function formatTimeField(time: number): string {
  if (time !== cachedTime) {
    cachedTimeField = time === 0 ? '' : `,"time":"${new Date(time).toISOString()}"`;
    cachedTime = time;
  }
  return cachedTimeField;
}
