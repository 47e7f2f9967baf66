/** The clusters of the `features` scenario: one node and three members, each with a small and a large log. */
import { ReplicatedLogClient } from '../../src/client.ts';
import { MESSAGE } from '../large-log/disk-log.ts';
import { startMembers } from '../measure/cluster.ts';
import { settings } from '../settings.ts';

/** A node keeps only its open segment in memory, which has about a fifth of the full-size log. */
export const LARGE_LOG_MESSAGES = settings.messages / 2;
const FILL_BATCH = 1000;
const TOPICS = 100;

export interface Deployment {
  readonly members: 1 | 3;
  readonly isLarge: boolean;
  /** The URLs of the members. The master is first, so it serves the reads, whichever member it is. */
  readonly nodes: readonly string[];
}

/** Returns them in the order of the table's columns. */
export async function startDeployments(): Promise<Deployment[]> {
  const deployments: Deployment[] = [];
  for (const isLarge of [false, true])
    for (const members of [1, 3] as const)
      deployments.push(await startDeployment(members, isLarge));
  return deployments;
}

export function connect({ nodes }: Pick<Deployment, 'nodes'>): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes });
}

async function startDeployment(members: 1 | 3, isLarge: boolean): Promise<Deployment> {
  const cluster = await startMembers(members);
  if (isLarge) await appendUnrelated(connect({ nodes: cluster.urls }));
  const master = await cluster.waitUntilHealthy();
  const nodes = [master, ...cluster.others(master)].map(({ url }) => url);
  return { members, isLarge, nodes };
}

/** The messages have tags, because a filter would skip untagged blocks at no cost. */
async function appendUnrelated(log: ReplicatedLogClient): Promise<void> {
  const messages: string[] = new Array(FILL_BATCH).fill(MESSAGE);
  for (let length = 0; length < LARGE_LOG_MESSAGES; length += FILL_BATCH) {
    const tags = messages.map((_, i) => [`order:${length + i}`, `topic:${i % TOPICS}`]);
    await log.append(messages, { tags, w: 'all' });
  }
}
