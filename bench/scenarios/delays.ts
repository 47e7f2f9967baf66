/**
 * Delayed and snoozed messages: what they cost while they wait, and how late they arrive, each beside
 * its aim. `docs/benchmark.md` describes the method.
 */
import { measureDelivery } from '../delays/delivery.ts';
import { measureLateness } from '../delays/lateness.ts';
import { measureMemory } from '../delays/memory.ts';
import { measureSnoozed } from '../delays/snoozed.ts';
import { endAll } from '../measure/cleanup.ts';
import { settings } from '../settings.ts';
import type { Part } from '../tags/compare.ts';
import type { Scenario } from './scenario.ts';

export const delays: Scenario = {
  name: 'delays',
  shows: 'delayed and snoozed 100-byte messages, in memory',
  // Starting the servers takes as long in a quick run as in a full one.
  timeoutFactor: settings.isQuick ? 3 : 1,
  async run() {
    const parts: Part[] = [];
    for (const measure of [measureDelivery, measureSnoozed, measureMemory, measureLateness]) {
      parts.push(await measure());
      await endAll();
    }
    const summary = {
      title: delays.shows,
      columns: ['', 'measured', 'aim'],
      rows: parts.flatMap(({ aims }) => aims),
    };
    return { tables: [summary, ...parts.flatMap(({ tables }) => tables)] };
  },
};
