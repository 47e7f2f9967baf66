/** The state of one stream, and its expiry rules. The field names are serialized in snapshots. */
import type { Content } from './content.ts';

export interface Stream {
  readonly path: string;
  /** The seq of the command that created the stream. */
  readonly id: number;
  /**
   * The first half of its offsets: its creation time, made unique. A later stream at the same path
   * gets a greater one.
   */
  readonly origin: number;
  /**
   * For a fork: the offsets up to `length` are those of the ancestor at `path`. Absent in a fork
   * from format 2, which has the origin of its source throughout.
   */
  readonly inherited?: readonly [path: string, length: number];
  readonly type: string;
  /** The settings that it was created with, used to recognize a repeated create. */
  readonly terms: string;
  readonly ttl: number | null;
  readonly expiresAt: number | null;
  /** The idle timeout; 0 for none. */
  idleMs: number;
  /** The path of the stream that this one was forked from. */
  readonly source: string | null;
  readonly producers: Map<string, readonly [epoch: number, seq: number]>;
  content: Content;
  usedAt: number;
  /** The last `Stream-Seq`. */
  seq: string | null;
  forks: number;
  /** `gone` is a tombstone: the stream was deleted but still has forks. */
  state: 'open' | 'closed' | 'gone';
  /** The size charged against the limits, in bytes. */
  size: number;
}

/**
 * A read is recorded in the log only after this fraction of the idle timeout. Expiry is delayed by
 * the same fraction to compensate.
 */
export const SLACK = 0.1;
/** The lifetime of a stream that does not expire. */
export const NEVER = 0;

/** When the stream expires unless it is used, in Unix ms; Infinity for never. */
export function expiryTime({ expiresAt, idleMs, usedAt, state }: Stream): number {
  if (state === 'gone') return Number.POSITIVE_INFINITY;
  return expiresAt ?? (idleMs > 0 ? usedAt + idleMs * (1 + SLACK) : Number.POSITIVE_INFINITY);
}

/** Whether the stream exists and has no expiry of its own, so that `--lifetime` decides it. */
export function hasDefaultLifetime({ ttl, expiresAt, state }: Stream): boolean {
  return ttl === null && expiresAt === null && state !== 'gone';
}

export function isExpired(stream: Stream, now: number): boolean {
  return now >= expiryTime(stream);
}

/** Whether a read must renew the stream. */
export function needsRenewal({ idleMs, usedAt }: Stream, now: number): boolean {
  return idleMs > 0 && now >= usedAt + idleMs * SLACK;
}

/** Normalizes a content type: `Text/Plain; charset=utf-8` becomes `text/plain`. */
export function normalizeMediaType(type: string): string {
  return (type.split(';', 1)[0] as string).trim().toLowerCase();
}

export function isJson(type: string): boolean {
  return normalizeMediaType(type) === 'application/json';
}
