/** One stream, and when it expires. */
import type { Content } from './content.ts';

export interface Stream {
  readonly path: string;
  /** The seq of its creation. */
  readonly id: number;
  /** The first half of its offsets. A fork has that of its source; a later stream at the same path has a greater one. */
  readonly origin: number;
  readonly type: string;
  /** What its creation asked for, to know a repeat of it. */
  readonly terms: string;
  readonly ttl: number | null;
  readonly expiresAt: number | null;
  /** After how long without use it expires, in ms; 0 for never. */
  readonly idleMs: number;
  /** The path of the stream that it is a fork of. */
  readonly source: string | null;
  readonly producers: Map<string, readonly [epoch: number, seq: number]>;
  content: Content;
  usedAt: number;
  /** The last `Stream-Seq`. */
  seq: string | null;
  forks: number;
  /** A stream is `gone` while it is deleted and still has forks. */
  state: 'open' | 'closed' | 'gone';
  /** Bytes that count against the limits. */
  size: number;
}

/** A read is written to the log only after this part of the idle time, and the stream lives that much longer for it. */
const SLACK = 0.1;

export function isExpired({ expiresAt, idleMs, usedAt, state }: Stream, now: number): boolean {
  if (state === 'gone') return false;
  return expiresAt === null ? idleMs > 0 && now >= usedAt + idleMs * (1 + SLACK) : now >= expiresAt;
}

/** Whether a read must renew the stream. */
export function isUseDue({ idleMs, usedAt }: Stream, now: number): boolean {
  return idleMs > 0 && now >= usedAt + idleMs * SLACK;
}

/** `text/plain` of `Text/Plain; charset=utf-8`. */
export function mediaTypeOf(type: string): string {
  return (type.split(';', 1)[0] as string).trim().toLowerCase();
}

export function isJson(type: string): boolean {
  return mediaTypeOf(type) === 'application/json';
}
