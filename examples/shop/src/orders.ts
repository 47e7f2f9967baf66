/** What the rules need to know of an order. */
import { type Events, orderTag } from './events.ts';

interface Order {
  customer: string;
  status: 'open' | 'paid' | 'cancelled';
  isReminded: boolean;
}

export function defineOrders(events: Events) {
  return events.entity<Order | null>({
    tags: (id) => [orderTag(id)],
    initial: () => null,
    evolve(state, event) {
      if (event.type === 'order-placed')
        return { customer: event.customer, status: 'open', isReminded: false };
      if (state === null) return null;
      if (event.type === 'order-paid') state.status = 'paid';
      if (event.type === 'order-cancelled') state.status = 'cancelled';
      if (event.type === 'order-reminded') state.isReminded = true;
      return state;
    },
  });
}

export type Orders = ReturnType<typeof defineOrders>;
