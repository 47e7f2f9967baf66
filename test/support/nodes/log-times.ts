/** Durations measured from a node's log, so that delays in the test process do not count. */

import type { Incarnation } from '../../../src/lib/launcher/node.ts';
import { DRAIN_MS } from '../../../src/lib/runtime/process/lifecycle.ts';

/** The time between the first occurrences of two events, in ms. */
export function msBetween(node: Incarnation, first: string, second: string): number {
  const at = (event: string) => Date.parse(node.events(event)[0]?.time as string);
  return at(second) - at(first);
}

/** Whether a node stopped without waiting out `DRAIN_MS` for open work. */
export function stoppedWithoutDrain(node: Incarnation): boolean {
  return msBetween(node, 'stopping', 'stopped') < 0.9 * DRAIN_MS;
}
