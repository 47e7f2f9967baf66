/**
 * The idempotency key and the delivery id of a message. After a restore or an accepted loss, a new message
 * takes the seq of a lost one, but never its epoch. Both therefore depend on the epoch that wrote the entry.
 * A reset or a replay keeps the keys, unless it asks for new ones.
 *
 * Other systems store these keys, so the derivation must never change.
 */

import { halfSipHash } from '../../../protocol/encoding/half-sip-hash.ts';
import { type EpochStart, findEpochStart } from '../../core/log/epochs.ts';
import type { ConsumerState } from '../table/state.ts';

const ALPHABET = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
/**
 * A key is a prefix of this length and the seq in base 36, so that the index on disk can store the keys
 * of consecutive results as one range.
 */
const PREFIX_LENGTH = 12;
/** One hash of 32 bits gives this many characters. */
const CHARACTERS_PER_HASH = 4;

type Epochs = readonly EpochStart[];

const lastUsed = new WeakMap<ConsumerState, { start: EpochStart; salt: string; prefix: string }>();

export function deriveIdempotencyKey(state: ConsumerState, epochs: Epochs, seq: number): string {
  return deriveKeyPrefix(state, epochs, seq) + seq.toString(36);
}

/** The seq in a key of `deriveIdempotencyKey`; null for a key of another form. A consumer's id is as long as a hash. */
export function parseSeqOfKey(key: string): number | null {
  const digits = key.slice(PREFIX_LENGTH);
  return /^[1-9a-z][0-9a-z]*$/.test(digits) ? Number.parseInt(digits, 36) : null;
}

/** The part of a delivery id that names the consumer, its generation and the entry's epoch. */
export function deriveIdPrefix(state: ConsumerState, epochs: Epochs, seq: number): string {
  return deriveKeyPrefix(state, epochs, seq) + state.generation;
}

/** Whether this is the key of one of the consumer's open messages. */
export function isOpenIdempotencyKey(state: ConsumerState, epochs: Epochs, key: string): boolean {
  const seq = Number.parseInt(
    key.slice(key.startsWith(state.id) ? state.id.length : PREFIX_LENGTH),
    36,
  );
  return state.open.has(seq) && deriveIdempotencyKey(state, epochs, seq) === key;
}

function deriveKeyPrefix(state: ConsumerState, epochs: Epochs, seq: number): string {
  const { id, epochKeysFrom = Number.POSITIVE_INFINITY } = state;
  const earlier = state.reset?.earlierSalts?.find(([before]) => seq < before);
  const salt = earlier?.[1] ?? state.reset?.keySalt ?? '';
  const start = seq < epochKeysFrom && salt === '' ? undefined : findEpochStart(epochs, seq);
  if (start === undefined) return id;
  const last = lastUsed.get(state);
  if (last?.start === start && last.salt === salt) return last.prefix;
  const prefix = hashToPrefix(`${id}${salt}/${start.epoch}/${start.writer}`);
  lastUsed.set(state, { start, salt, prefix });
  return prefix;
}

/** A hash of `PREFIX_LENGTH` letters and digits. */
export function hashToPrefix(text: string): string {
  const bytes = new TextEncoder().encode(text);
  let prefix = '';
  while (prefix.length < PREFIX_LENGTH) {
    let hash = halfSipHash(bytes, 0, bytes.length, [prefix.length, 0]) >>> 0;
    for (let count = 0; count < CHARACTERS_PER_HASH; count += 1) {
      prefix += ALPHABET[hash % ALPHABET.length];
      hash = Math.floor(hash / ALPHABET.length);
    }
  }
  return prefix;
}
