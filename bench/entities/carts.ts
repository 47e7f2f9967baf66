/** An entity whose state is a collection: a cart that grows to a number of items, and then changes them. */
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';

const FILL_BATCH = 1000;

export interface CartSize {
  readonly items: number;
  /** A multiple of `items`, and of 1000. */
  readonly events: number;
}

interface Cart {
  readonly items: Record<string, { quantity: number }>;
}

const listTags = (id: string) => [`cart:${id}`];
const formatId = ({ items, events }: CartSize) => `${items}-${events}`;

/** There is one cart of each size. */
export function connectCarts(url: string) {
  const events = new EventLog(new ReplicatedLogClient({ nodes: [url], timeoutMs: 60_000 }), {
    added: event<{ cart: string; sku: string }>(({ cart }) => listTags(cart)),
  });
  const carts = events.entity({
    tags: listTags,
    initial: (): Cart => ({ items: {} }),
    evolve(state, { sku }) {
      state.items[sku] = { quantity: (state.items[sku]?.quantity ?? 0) + 1 };
      return state;
    },
  });
  return {
    /** The events add the items in turn. */
    async create(size: CartSize): Promise<void> {
      const cart = formatId(size);
      for (let stored = 0; stored < size.events; stored += FILL_BATCH) {
        const skus = Array.from(
          { length: FILL_BATCH },
          (_, i) => `sku-${(stored + i) % size.items}`,
        );
        await events.append(skus.map((sku) => ({ type: 'added' as const, cart, sku })));
      }
    },
    /** Loads the cart, and rejects unless it has every item in the right quantity. */
    async verify(size: CartSize): Promise<void> {
      const items = Object.values((await carts.load(formatId(size))).state.items);
      const expected = size.events / size.items;
      if (items.length !== size.items || items.some(({ quantity }) => quantity !== expected))
        throw new Error(`the cart does not have ${size.items} items, each ${expected} times`);
    },
  };
}
