/**
 * Tags: filtered reads, conditional appends, idle tails, memory and stalls, each beside its aim.
 * `docs/benchmark.md` describes the method.
 */
import { requireDiskSpace } from '../large-log/plan.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { measureConditions } from '../tags/conditions.ts';
import { measureInMemory } from '../tags/in-memory.ts';
import { Layout } from '../tags/layout.ts';
import { measureOnDisk } from '../tags/on-disk.ts';
import { measureStalls } from '../tags/stalls.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;
const ENTITIES = messages / 5;
/** Even a quick run must seal a segment. */
const MESSAGES_ON_DISK = settings.isQuick ? 200_000 : 5_000_000;

export const tags: Scenario = {
  name: 'tags',
  shows: `filtered reads and conditional appends, with ${numberText(messages)} messages and ${numberText(ENTITIES)} distinct tags`,
  timeoutFactor: 3,
  async run({ peers }) {
    requireDiskSpace(settings.diskDirectory, MESSAGES_ON_DISK);
    const parts = [
      ...(await measureInMemory(new Layout(messages, ENTITIES))),
      await measureConditions(messages, ENTITIES, peers.has('nats')),
      await measureStalls(messages),
      await measureOnDisk(new Layout(MESSAGES_ON_DISK, ENTITIES)),
    ];
    const summary = {
      title: `${tags.shows}; ratios of time are of server CPU`,
      columns: ['', 'measured', 'aim: at most'],
      rows: parts.flatMap(({ aims }) => aims),
    };
    return { tables: [summary, ...parts.flatMap(({ tables }) => tables)] };
  },
};
