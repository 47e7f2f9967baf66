/**
 * What front ends write to the log. Commands that came at the same time are one message: a mark, a line of JSON, and the data
 * of all. A long one is cut into a batch. All that a command's outcome depends on is in it, or in the log before it.
 */
import { isUtf8 } from 'node:buffer';

/** Bytes that one stream may take, and all together. */
export type Limits = readonly [stream: number, all: number];
export type Producer = readonly [id: string, epoch: number, seq: number];
/** A position in a stream: when the stream began, or the one that it is a fork of, and how many bytes come before. */
export type Offset = readonly [origin: number, bytes: number];

export interface Create {
  readonly op: 'create';
  readonly path: string;
  readonly type?: string | undefined;
  /** `Stream-TTL` in seconds, and `Stream-Expires-At` in ms since 1970. */
  readonly ttl?: number | undefined;
  readonly expiresAt?: number | undefined;
  /** After how long without use it expires if it has neither, in ms; 0 for never. */
  readonly lifetimeMs: number;
  /** `sub`: so many more bytes, or JSON values, of the append that follows `offset`. */
  readonly fork?: Readonly<{ path: string; offset?: Offset | undefined; sub: number }> | undefined;
  readonly close?: true | undefined;
  readonly limits: Limits;
}

export interface Append {
  readonly op: 'append';
  readonly path: string;
  readonly type?: string | undefined;
  /** `Stream-Seq`. */
  readonly seq?: string | undefined;
  readonly producer?: Producer | undefined;
  readonly close?: true | undefined;
  readonly limits: Limits;
}

export type Command =
  | Create
  | Append
  /** `use` is a read, which renews the stream; `look` only finds out whether it has expired. */
  | { readonly op: 'delete' | 'use' | 'look'; readonly path: string }
  /** `sweep` frees what has expired. `begin` is the position of a snapshot, whose parts follow among other commands. */
  | { readonly op: 'sweep' | 'begin' }
  /** Of the snapshot that began at seq `of`; the index of `end` is the number of parts. */
  | { readonly op: 'part' | 'end'; readonly of: number; readonly index: number };

export type Write = { readonly command: Command; readonly data: Buffer };

/** Commands that are in the log together. */
export interface Group {
  /** By which its front end knows it. */
  readonly id: string;
  /** The last seq that this front end had applied when it sent the group. */
  readonly known: number;
  readonly writes: readonly Write[];
}

/** A command in its entry, with its index in the group. The first one has the `bytes` that the group takes in the log. */
export type Logged = Write &
  Omit<Group, 'writes'> &
  Readonly<Record<'index' | 'seq' | 'time' | 'bytes', number>>;

const MARK = 'streams/2';
/** Format 1 has a single command in place of the list, and is still read. */
const MARKED = /^streams\/[12][ <|>]/;
/** Follows the mark: a whole group, or the first, a middle or the last piece of one. */
const [WHOLE, FIRST, MIDDLE, LAST] = [' ', '<', '|', '>'];
/** Characters of a piece; three times as many bytes fit the default `MAX_MESSAGE_BYTES`. */
const PIECE_LENGTH = 128 * 1024;

export const NO_DATA: Buffer = Buffer.alloc(0);

/** The message of a group, or the batch of a long one. */
export function encode({ id, known, writes }: Group): string | string[] {
  const list = writes.map(({ command, data }) => [command, data.length]);
  const bytes = Buffer.concat(writes.map(({ data }) => data));
  const encoding = isUtf8(bytes) ? undefined : 'base64';
  const head = JSON.stringify(encoding ? [id, known, list, encoding] : [id, known, list]);
  const text = `${head}\n${bytes.toString(encoding)}`;
  if (text.length <= PIECE_LENGTH + 1) return MARK + WHOLE + text;
  const pieces: string[] = [];
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + PIECE_LENGTH;
    // A surrogate pair stays together.
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
    const sign = start === 0 ? FIRST : end < text.length ? MIDDLE : LAST;
    pieces.push(MARK + sign + text.slice(start, end));
  }
  return pieces;
}

/** The log has commands of a later version, which this one would get wrong. */
export class LaterFormat extends Error {}

/** Reads the messages of a log in order. */
export class Decoder {
  /** The pieces of an unfinished group; null if its beginning is trimmed, or there is none. */
  #text: string | null = null;
  /** The seq of the last group: that of its first piece, so that a log which is trimmed up to it has all of it. */
  seq = 0;

  /** Null for a piece that ends no group; `foreign` for a message that no front end has written. */
  read(message: string, seq: number): Group | 'foreign' | null {
    const [sign, piece] = [message[MARK.length], message.slice(MARK.length + 1)];
    if (!MARKED.test(message)) {
      const [later] = /^streams\/\d+(?=[ <|>]\[")/.exec(message) ?? [];
      if (later === undefined) return 'foreign';
      throw new LaterFormat(`the log has the format ${later}: update this front end`);
    }
    if (sign === WHOLE || sign === FIRST) this.seq = seq;
    if (sign === WHOLE) return parse(piece);
    const text = sign === FIRST ? piece : this.#text && this.#text + piece;
    this.#text = sign === LAST ? null : text;
    return sign === LAST && text !== null ? parse(text) : null;
  }
}

function parse(text: string): Group | 'foreign' {
  try {
    const end = text.indexOf('\n');
    const [id, known, listed, encoding] = JSON.parse(text.slice(0, end));
    const bytes = Buffer.from(text.slice(end + 1), encoding);
    const list: [Command, number][] = Array.isArray(listed) ? listed : [[listed, bytes.length]];
    let at = 0;
    const writes = list.map(([command, length]) => {
      at += length;
      return { command, data: bytes.subarray(at - length, at) };
    });
    const isWhole = end >= 0 && at === bytes.length && writes.length > 0;
    const isOurs = isWhole && writes.every(({ command }) => typeof command.op === 'string');
    return isOurs ? { id, known, writes } : 'foreign';
  } catch {
    return 'foreign';
  }
}
