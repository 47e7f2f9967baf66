/** The events of a small shop, for tests and pictures: JSON messages with three tags each. */

const TYPES = ['order.placed', 'payment.captured', 'order.placed', 'order.shipped'];
const ITEMS = ['espresso beans', 'green tea', 'rye bread', 'olive oil', 'dark chocolate'];
const NAMES = ['ada', 'grace', 'linus', 'edsger', 'barbara', 'leslie', 'radia'];

function createEvent(seq: number) {
  const type = TYPES[seq % TYPES.length];
  const order = 10_400 + Math.floor(seq / 2);
  const customer = 3100 + ((order * 37) % 800);
  const email = `${NAMES[order % NAMES.length]}@example.com`;
  const total = (990 + ((order * 731) % 9000)) / 100;
  const message = JSON.stringify({ order, item: ITEMS[order % ITEMS.length], total, email });
  return { message, tags: [`type:${type}`, `customer:${customer}`, `order:${order}`] };
}

/** The body of an append of the events at these seqs. */
export function shopEvents(seqs: readonly number[]) {
  const events = seqs.map(createEvent);
  return { messages: events.map(({ message }) => message), tags: events.map(({ tags }) => tags) };
}
