/** An entity whose state is a collection: a cart that grows to a number of items, and then changes them. */
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';

const FILL_BATCH = 1000;

export interface CartShape {
  /** What holds the items. */
  readonly collection: 'Map' | 'object';
  readonly items: number;
  /** A multiple of `items`, and of 1000. */
  readonly events: number;
}

interface Item {
  readonly quantity: number;
}

const listTags = (id: string) => [`cart:${id}`];
const formatId = ({ collection, items, events }: CartShape) => `${collection}-${items}-${events}`;
const addOne = (item?: Item): Item => ({ quantity: (item?.quantity ?? 0) + 1 });

/** There is one cart of each shape. */
export function connectCarts(url: string) {
  const events = new EventLog(new ReplicatedLogClient({ nodes: [url], timeoutMs: 60_000 }), {
    added: event<{ cart: string; sku: string }>(({ cart }) => listTags(cart)),
  });
  const maps = events.entity({
    tags: listTags,
    initial: () => new Map<string, Item>(),
    evolve: (items, { sku }) => items.set(sku, addOne(items.get(sku))),
  });
  const objects = events.entity({
    tags: listTags,
    initial: (): Record<string, Item> => ({}),
    evolve(items, { sku }) {
      items[sku] = addOne(items[sku]);
      return items;
    },
  });
  const loadItems = async (shape: CartShape) =>
    shape.collection === 'Map'
      ? [...(await maps.load(formatId(shape))).state.values()]
      : Object.values((await objects.load(formatId(shape))).state);
  return {
    /** The events add the items in turn. */
    async create(shape: CartShape): Promise<void> {
      const cart = formatId(shape);
      for (let stored = 0; stored < shape.events; stored += FILL_BATCH) {
        const skus = Array.from(
          { length: FILL_BATCH },
          (_, i) => `sku-${(stored + i) % shape.items}`,
        );
        await events.append(skus.map((sku) => ({ type: 'added' as const, cart, sku })));
      }
    },
    /** Loads the cart, and rejects unless it has every item in the right quantity. */
    async verify(shape: CartShape): Promise<void> {
      const items = await loadItems(shape);
      const expected = shape.events / shape.items;
      if (items.length !== shape.items || items.some(({ quantity }) => quantity !== expected))
        throw new Error(`the cart does not have ${shape.items} items, each ${expected} times`);
    },
  };
}
