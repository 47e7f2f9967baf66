/** Clusters in which only the test causes elections, even on a busy machine. */
import type { TestContext } from 'node:test';
import type { Environment } from '../../support/nodes/cluster.ts';
import { type Member, type Members, startMembers } from '../../support/nodes/members.ts';

/** Shorter than the default, because many of these tests wait for it to expire. */
const STABLE = { ELECTION_TIMEOUT_MS: 3000 };

/**
 * Starts three members. They are killed after the test, because a master that gets SIGTERM after
 * the others would look for a successor for the whole election timeout.
 */
export async function startStableMembers(
  t: TestContext,
  environment: Environment = {},
): Promise<Members> {
  let members: Members | null = null;
  t.after(() => Promise.all((members?.nodes ?? []).map((member) => member.kill())));
  members = await startMembers(t, 3, { ...STABLE, ...environment });
  return members;
}

/** Like `startStableMembers`; also returns the master and the two other members. */
export async function startElected(
  t: TestContext,
  environment: Environment = {},
): Promise<[Members, Member, Member, Member]> {
  const members = await startStableMembers(t, environment);
  const master = await members.waitUntilHealthy();
  return [members, master, ...(members.others(master) as [Member, Member])];
}
