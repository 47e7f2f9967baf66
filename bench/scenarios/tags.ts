/**
 * Tags: filtered reads and conditional appends.
 * `bench/README.md` describes the method.
 */
import { requireDiskSpace } from '../large-log/plan.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { measureConditions } from '../tags/conditions.ts';
import { Layout } from '../tags/layout.ts';
import { measureReads } from '../tags/reads.ts';
import type { Scenario } from './scenario.ts';

const MESSAGES = settings.messages / 2;
const ENTITIES = MESSAGES / 5;

export const tags: Scenario = {
  name: 'tags',
  shows: `filtered reads and conditional appends, with ${numberText(MESSAGES)} messages and ${numberText(ENTITIES)} distinct tags`,
  async run({ peers }) {
    requireDiskSpace(settings.diskDirectory, MESSAGES);
    const appends = await measureConditions(MESSAGES, ENTITIES, peers.has('nats'));
    return { tables: [appends, await measureReads(new Layout(MESSAGES, ENTITIES))] };
  },
};
