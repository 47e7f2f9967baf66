/**
 * The stored form of a `commandId`, which all versions must keep. For each entity of a command, its first
 * event has `command-id:HASH`. In a command of several events, that event also has `command-part:N/COUNT`.
 */

import { CRYPTO } from '../../client/builtins.ts';
import type { Entry } from '../../client/responses.ts';
import type { Awaitable } from '../awaitable.ts';
import type { CommandReceipt } from './types.ts';

const ID_PREFIX = 'command-id:';
const HASH_DIGITS = 32;
const WORD_DIGITS = 8;
const PART_TAG = /^command-part:(\d+)\/(\d+)$/;

/** The hash includes the entity, because an event may also match entities that its command did not name. */
export function buildIdTag(sortedTags: readonly string[], commandId: string): Awaitable<string> {
  const text = JSON.stringify([sortedTags, commandId]);
  const toTag = (hex: string) => ID_PREFIX + hex.slice(0, HASH_DIGITS);
  // `hash` is faster, but some runtimes lack it.
  if (CRYPTO?.hash) return toTag(CRYPTO.hash('sha256', text));
  if (CRYPTO) return toTag(CRYPTO.createHash('sha256').update(text).digest('hex'));
  const toHex = (byte: number) => byte.toString(16).padStart(2, '0');
  const hashing = crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
  return hashing.then((hash) => toTag(Array.from(new Uint8Array(hash), toHex).join('')));
}

export function isIdTag(tag: string): boolean {
  return tag.startsWith(ID_PREFIX);
}

/** One of the four 32-bit integers of an id's hash. */
export function readHashWord(idTag: string, index: number): number {
  const start = ID_PREFIX.length + index * WORD_DIGITS;
  return Number.parseInt(idTag.slice(start, start + WORD_DIGITS), 16) | 0;
}

/** The tags to add to the event at `index` of `count`. */
export function listCommandTags(idTags: string[], index: number, count: number): string[] {
  return idTags.length > 0 && count > 1
    ? [...idTags, `command-part:${index + 1}/${count}`]
    : idTags;
}

/** The receipt of the command whose id this entry has. */
export function readDuplicateReceipt({ seq, tags = [] }: Entry): CommandReceipt {
  const [, part = 1, count = 1] = PART_TAG.exec(tags.at(-1) ?? '') ?? [];
  return { seq: seq - Number(part) + 1, count: Number(count), isDuplicate: true };
}
