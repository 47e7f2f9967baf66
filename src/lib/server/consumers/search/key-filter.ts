/** The key of a message under `orderBy`, and the filter for the messages of one key. */

import type { ConsumerSettings } from '../../../protocol/consumers/settings.ts';
import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import { hashTag, splitTags, TagFilter } from '../../../protocol/tags/tags.ts';
import type { Rejection } from '../../core/rejection.ts';

/** Rejects a key that no message of this consumer can have. */
export function checkOrderKey({ orderBy }: ConsumerSettings, key: string | null): Rejection | null {
  if (key === null || (orderBy !== null && key.startsWith(orderBy))) return null;
  const reason =
    orderBy === null
      ? "'key' needs a consumer with 'orderBy'"
      : `'key' must be a whole tag that begins with '${orderBy}', the consumer's 'orderBy' prefix`;
  return { kind: 'rejected', problem: 'bad-consumer-request', reason };
}

export function findKeyTag(tags: string, prefix: string): string | undefined {
  return splitTags(tags).find((tag) => tag.startsWith(prefix));
}

/**
 * The matches of a consumer's filter that have one key. The indexes rule out the blocks that lack
 * either. The key's tag comes first in each alternative, because it is usually the rarest.
 */
export class KeyFilter extends TagFilter {
  readonly #tag: string;
  readonly #prefix: string;
  readonly #filter: TagFilter | null;

  constructor(tag: string, prefix: string, filter: TagFilter | null) {
    super((filter?.alternatives ?? [[]]).map((tags) => [tag, ...tags]));
    this.#tag = tag;
    this.#prefix = prefix;
    this.#filter = filter;
  }

  override matches(tags: string): boolean {
    return findKeyTag(tags, this.#prefix) === this.#tag && (this.#filter?.matches(tags) ?? true);
  }

  /** Reuses the hashes of the consumer's filter, which may have 512 tags. */
  protected override computeHashes(key: HashKey): readonly (readonly number[])[] {
    const hash = hashTag(this.#tag, key);
    return (this.#filter?.hashes(key) ?? [[]]).map((hashes) => [hash, ...hashes]);
  }
}
