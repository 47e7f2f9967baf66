/**
 * The commands that gateways write to the log, and their encoding. Concurrent commands are
 * coalesced into one message: a format prefix, a line of JSON, and the concatenated data. A long
 * message is split into an atomic batch. A command's outcome depends only on the command and the
 * log before it.
 */
import { isUtf8 } from 'node:buffer';

/** The size limits in bytes: per stream, and for all streams together. */
export type Limits = readonly [stream: number, all: number];
export type Producer = readonly [id: string, epoch: number, seq: number];
/**
 * A position in a stream: the `origin` of the stream to which the byte before it was appended, and
 * a byte offset.
 */
export type Offset = readonly [origin: number, bytes: number];

/** `If-Match` and `If-None-Match`, each as a list of stream versions, or `*`. */
export interface Preconditions {
  readonly ifMatch?: readonly string[] | undefined;
  readonly ifNoneMatch?: readonly string[] | undefined;
}

export interface Create extends Preconditions {
  readonly op: 'create';
  readonly path: string;
  readonly type?: string | undefined;
  /** `Stream-TTL` in seconds, and `Stream-Expires-At` in Unix ms. */
  readonly ttl?: number | undefined;
  readonly expiresAt?: number | undefined;
  /** The idle timeout of a stream that has neither; 0 for none. */
  readonly lifetimeMs: number;
  /**
   * `sub` is the number of bytes or JSON values to also copy from the append that follows `offset`.
   */
  readonly fork?: Readonly<{ path: string; offset?: Offset | undefined; sub: number }> | undefined;
  /** Gives a fork its own origin. Forks that were written in format 2 share that of their source. */
  readonly hasOwnOrigin?: true | undefined;
  readonly close?: true | undefined;
  readonly limits: Limits;
}

export interface Append extends Preconditions {
  readonly op: 'append';
  readonly path: string;
  readonly type?: string | undefined;
  /** `Stream-Seq`. */
  readonly seq?: string | undefined;
  readonly producer?: Producer | undefined;
  readonly close?: true | undefined;
  readonly limits: Limits;
}

export interface Delete extends Preconditions {
  readonly op: 'delete';
  readonly path: string;
}

/** Gives every stream without its own expiry this idle timeout, counted from now; 0 for none. */
export interface Renew {
  readonly op: 'renew';
  readonly lifetimeMs: number;
}

export type Command =
  | Create
  | Append
  | Delete
  | Renew
  /** `use` records a read, which renews the stream; `look` only checks whether it has expired. */
  | { readonly op: 'use' | 'look'; readonly path: string }
  /**
   * `sweep` frees expired streams. `begin` marks a snapshot's position; its parts follow,
   * interleaved with other commands.
   */
  | { readonly op: 'sweep' | 'begin' }
  | SnapshotStep;

/** Belongs to the snapshot that began at seq `of`. For `end`, `index` is the number of parts. */
interface SnapshotStep {
  readonly op: 'part' | 'end';
  readonly of: number;
  readonly index: number;
  /** Whether the snapshot contains a fork with its own origin. */
  readonly hasOwnOrigin?: true | undefined;
}

export type Write = { readonly command: Command; readonly data: Buffer };

/** Commands that are appended to the log as one message. */
export interface Group {
  /** Lets the sending gateway recognize the group in the log. */
  readonly id: string;
  /** The last seq that the gateway had applied when it sent the group. */
  readonly known: number;
  readonly writes: readonly Write[];
}

/**
 * A command read from the log, with its index in the group. The group's size in the log is charged
 * to the first command's `bytes`.
 */
export type LoggedCommand = Write &
  Omit<Group, 'writes'> &
  Readonly<Record<'index' | 'seq' | 'time' | 'bytes', number>>;

/** The format that is written. A gateway exits at a newer format instead of diverging. */
const PREFIX = 'streams/4';
/**
 * The formats that are read. Format 1 has a single command instead of a list. Format 3 adds the
 * fields `hasOwnOrigin`, `ifMatch` and `ifNoneMatch` to format 2, and format 4 the command `renew`.
 */
const KNOWN_PREFIX = /^streams\/[1-4][ <|>]/;
/** The marker after the prefix if the message is a whole group. */
const WHOLE = ' ';
/** The marker of the first piece of a split group. */
const FIRST = '<';
/** The marker of a piece between the first and the last. */
const MIDDLE = '|';
/** The marker of the last piece. */
const LAST = '>';
/**
 * The characters per piece. At up to three bytes each, a piece fits the default
 * `MAX_MESSAGE_BYTES`.
 */
export const PIECE_LENGTH = 128 * 1024;
/** The most log bytes that a byte of data takes: 4/3 in base64, plus the overhead of the pieces. */
export const EXPANSION = 1.34;
/** The same for text that needs no escapes. */
export const TEXT_EXPANSION = 1.002;
/** The maximum size of a part of a snapshot. */
export const PART_BYTES = 512 * 1024;
/** Text up to this size is never stored as base64, so that it stays readable in the log. */
const READABLE_BYTES = 4096;

export const NO_DATA: Buffer = Buffer.alloc(0);

/** Encodes a group as one message, or as a batch of pieces if it is long. */
export function encode({ id, known, writes }: Group): string | string[] {
  const list = writes.map(({ command, data }) => [command, data.length]);
  const bytes = Buffer.concat(writes.map(({ data }) => data));
  const plain = tryDecodeText(bytes);
  const encoding = plain === null ? 'base64' : undefined;
  const head = JSON.stringify(encoding ? [id, known, list, encoding] : [id, known, list]);
  const text = `${head}\n${plain ?? bytes.toString('base64')}`;
  if (text.length <= PIECE_LENGTH + 1) return PREFIX + WHOLE + text;
  const pieces: string[] = [];
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = start + PIECE_LENGTH;
    // Do not split a surrogate pair.
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
    const marker = start === 0 ? FIRST : end < text.length ? MIDDLE : LAST;
    pieces.push(PREFIX + marker + text.slice(start, end));
  }
  return pieces;
}

/** The bytes as text; null if they are not UTF-8, or if base64 is smaller than the escaped text. */
function tryDecodeText(bytes: Buffer): string | null {
  if (!isUtf8(bytes)) return null;
  const text = bytes.toString();
  return bytes.length <= READABLE_BYTES || storedBytes(text) <= (bytes.length * 4) / 3
    ? text
    : null;
}

/** The size of a message on a node, which stores it as JSON. */
export function storedBytes(message: string): number {
  return Buffer.byteLength(JSON.stringify(message));
}

/** The log contains commands from a newer version, which this version would misinterpret. */
export class UnsupportedFormatError extends Error {}

/** Decodes a log's messages in order, reassembling split groups. */
export class Decoder {
  /**
   * The pieces of an incomplete group so far; null if there is none, or if its first piece was
   * trimmed.
   */
  #text: string | null = null;
  /**
   * The seq of the last group. It is the seq of the first piece, so that trimming up to it keeps
   * the whole group.
   */
  seq = 0;

  /**
   * Returns the group that this message completes, null if it completes none, or `foreign` if no
   * gateway wrote it.
   */
  read(message: string, seq: number): Group | 'foreign' | null {
    const marker = message[PREFIX.length];
    const piece = message.slice(PREFIX.length + 1);
    if (!KNOWN_PREFIX.test(message)) {
      const [later] = /^streams\/\d+(?=[ <|>]\[")/.exec(message) ?? [];
      if (later === undefined) return 'foreign';
      throw new UnsupportedFormatError(
        `the log uses the newer format ${later}: upgrade this gateway`,
      );
    }
    if (marker === WHOLE || marker === FIRST) this.seq = seq;
    if (marker === WHOLE) return parse(piece);
    const text = marker === FIRST ? piece : this.#text && this.#text + piece;
    this.#text = marker === LAST ? null : text;
    return marker === LAST && text !== null ? parse(text) : null;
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
