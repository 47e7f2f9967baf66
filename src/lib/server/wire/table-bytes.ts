/**
 * Converts the whole consumer table to and from JSON bytes, one consumer at a time. A filter may have
 * 128 KiB, so the table may have more than 32 MiB, and twice that as a string. The heap therefore never
 * has the table's JSON, and has each filter only once.
 */

import { isDeepStrictEqual } from 'node:util';
import type { StoredDefinition } from '../consumers/table/stored-definition.ts';
import type { TableSnapshot } from '../consumers/table/table.ts';
import { isConsumerRow, parseTableSnapshot } from './consumer-table.ts';

/** How the table's JSON is written as bytes. */
export interface TableForm {
  encode(json: string): Buffer;
  /** Throws if the bytes are invalid. */
  decode(bytes: Uint8Array): string;
  /** The encoded settings, which all frames or files with that consumer share. */
  readonly settings: WeakMap<StoredDefinition['settings'], Buffer>;
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** As in `consumers.json` and `GET /replicate/consumers`. */
export const PLAIN_JSON: TableForm = {
  encode: (json) => Buffer.from(json),
  decode: (bytes) => utf8.decode(bytes),
  settings: new WeakMap(),
};

/** As in a frame: the content of a JSON string, without its quotes. */
export const ESCAPED_JSON: TableForm = {
  encode: (json) => Buffer.from(JSON.stringify(json)).subarray(1, -1),
  decode: (bytes) => JSON.parse(`"${utf8.decode(bytes)}"`),
  settings: new WeakMap(),
};

/** Each consumer begins with this. It cannot occur within a string, whose quotes are escaped. */
const ROW_START = '{"id":"';
const TABLE_END = ']}';

/** By consumer id: the valid settings of the most recent table, as long as they are in use. */
let recentSettings = new Map<string, WeakRef<StoredDefinition['settings']>>();

function rememberSettings({ consumers }: TableSnapshot): void {
  recentSettings = new Map(consumers.map(({ id, settings }) => [id, new WeakRef(settings)]));
}

/** Returns the table's JSON in chunks, which must not be modified. */
export function encodeTable(table: TableSnapshot, form: TableForm): Buffer[] {
  const { consumers, ...head } = table;
  const chunks: Buffer[] = [];
  let json = JSON.stringify({ ...head, consumers: [] }).slice(0, -TABLE_END.length);
  for (const [index, { id, generation, settings, ...progress }] of consumers.entries()) {
    const encoded = form.settings.get(settings) ?? form.encode(JSON.stringify(settings));
    form.settings.set(settings, encoded);
    json += `${index === 0 ? '' : ','}{"id":"${id}","generation":${generation},"settings":`;
    chunks.push(form.encode(json), encoded);
    json = `,${JSON.stringify(progress).slice(1)}`;
  }
  chunks.push(form.encode(json + TABLE_END));
  rememberSettings(table);
  return chunks;
}

/** Parses a whole table; null if it is anything else. */
export function decodeTable(bytes: Uint8Array, form: TableForm): TableSnapshot | null {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const table = orNull(() => decodeRows(buffer, form));
  if (table !== null) rememberSettings(table);
  // JSON with another order of fields, or with spaces, is valid too.
  return table ?? orNull(() => parseTableSnapshot(form.decode(buffer)));
}

function decodeRows(bytes: Buffer, form: TableForm): TableSnapshot | null {
  const rowStart = form.encode(ROW_START);
  let start = bytes.indexOf(rowStart);
  if (start < 0) return null;
  const headJson = form.decode(bytes.subarray(0, start));
  const head = parseTableSnapshot(headJson + TABLE_END);
  if (head?.consumers.length !== 0 || !headJson.endsWith(',"consumers":[')) return null;
  const consumers: TableSnapshot['consumers'][number][] = [];
  while (start >= 0) {
    const next = bytes.indexOf(rowStart, start + 1);
    const json = form.decode(bytes.subarray(start, next < 0 ? bytes.length : next)).trimEnd();
    const suffix = next < 0 ? TABLE_END : ',';
    if (!json.endsWith(suffix)) return null;
    const row = JSON.parse(json.slice(0, -suffix.length));
    const known = recentSettings.get(row.id)?.deref();
    const isKnown = known !== undefined && isDeepStrictEqual(known, row.settings);
    if (!isConsumerRow(row, isKnown)) return null;
    consumers.push(isKnown ? { ...row, settings: known } : row);
    start = next;
  }
  return { ...head, consumers };
}

function orNull<Result>(parse: () => Result | null): Result | null {
  try {
    return parse();
  } catch {
    return null;
  }
}
