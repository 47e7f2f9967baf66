import type { Consumer } from '../../../src/lib/server/consumers/consumer.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';

/** The consumer of this name, on a node that is a master or a candidate. */
export function findConsumer(master: Master | null, name: string): Consumer | undefined {
  return master === null ? undefined : getCoordinator(master).get(name);
}
