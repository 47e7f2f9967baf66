/** Which messages have which tags in the `tags` scenario. Tag names are also valid NATS subjects. */

/** The number of tags that reads filter by. */
export const READ_TAGS = 1000;
/** The number of messages that have each of those tags. */
export const MATCHES = 10;

export function entityTag(entity: number): string {
  return `order.${entity}`;
}

/**
 * A log with one tag per message. Each of the first `READ_TAGS` entities has `MATCHES` messages,
 * spread evenly over the whole log. The other entities take turns in between.
 */
export class Layout {
  readonly messages: number;
  readonly #entities: number;
  readonly #stride: number;

  /** @param messages a multiple of `READ_TAGS * MATCHES` */
  constructor(messages: number, entities: number) {
    this.messages = messages;
    this.#entities = entities;
    this.#stride = messages / (READ_TAGS * MATCHES);
  }

  tagOf(seq: number): string {
    const index = seq - 1;
    if (index % this.#stride === 0) return entityTag((index / this.#stride) % READ_TAGS);
    const turn = index - Math.ceil(index / this.#stride);
    return entityTag(READ_TAGS + (turn % (this.#entities - READ_TAGS)));
  }

  /** The seqs of one of the first `READ_TAGS` entities. */
  seqsOf(entity: number): number[] {
    return Array.from({ length: MATCHES }, (_, i) => 1 + (entity + i * READ_TAGS) * this.#stride);
  }
}

/** Coprime to `READ_TAGS`, and large, so that consecutive reads share no block on disk. */
const READ_STRIDE = 37;

/** Returns a function that cycles through the first `READ_TAGS` entities in scattered order. */
export function scatteredEntities(): () => number {
  let reads = 0;
  return () => (reads++ * READ_STRIDE) % READ_TAGS;
}
