/**
 * The last named pull of each pull stream. A proxy may cut a stream while a result is on its way. The worker
 * then names that pull in `Prefer: lost-poll`, and its messages are released at no attempt.
 */
import type { ServerResponse } from 'node:http';
import type { DeliveryId } from '../../consumers/delivery/delivery.ts';

/** How long the last pull of a closed stream is remembered, in ms. */
const KEEP_MS = 10_000;
/** How many pulls are remembered that were reported as lost before their line arrived. */
const OVERTAKEN_MAX = 1000;

interface NamedLine {
  /** The response of its stream. */
  readonly res: ServerResponse;
  /** The messages of its result; empty until that is written. */
  sent: readonly DeliveryId[];
}

export class NamedLines {
  /** The key has the names of the consumer and the pull. */
  readonly #lines = new Map<string, NamedLine>();
  /** The keys of unknown lost pulls, oldest first. A proxy may still deliver their lines. */
  readonly #overtaken = new Set<string>();

  /** Returns a function that records the next named pull of this stream, in place of the previous one. */
  watch(consumer: string, res: ServerResponse): (name: string) => NamedLine {
    let key = '';
    const forget = () => {
      if (this.#lines.get(key)?.res === res) this.#lines.delete(key);
    };
    res.once('close', () => {
      if (this.#lines.get(key)?.sent.length) setTimeout(forget, KEEP_MS).unref();
      else forget();
    });
    return (name) => {
      forget();
      key = `${consumer} ${name}`;
      // The worker no longer reads this stream. A pull without a response releases its messages.
      if (this.#overtaken.delete(key)) res.destroy();
      const line = { res, sent: [] };
      this.#lines.set(key, line);
      return line;
    };
  }

  /**
   * Returns the messages that this pull has sent. Closes its stream, because the proxy may not have, and
   * so a pull that is still waiting sends nothing. A retry gets the same ids, whose second release has no effect.
   */
  reclaim(consumer: string, name: string): readonly DeliveryId[] {
    const key = `${consumer} ${name}`;
    const line = this.#lines.get(key);
    if (line !== undefined) {
      line.res.destroy();
      return line.sent;
    }
    const overtaken = this.#overtaken.add(key);
    if (overtaken.size > OVERTAKEN_MAX) overtaken.delete(overtaken.values().next().value as string);
    return [];
  }
}
