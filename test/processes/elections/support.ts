/** A cluster with an elected master. */
import type { TestContext } from 'node:test';
import type { Environment } from '../../support/nodes/cluster.ts';
import { type Member, type Members, startMembers } from '../../support/nodes/members.ts';

/**
 * Starts three members, and returns them, the master and the two others. They are killed after the
 * test, because a master that gets SIGTERM together with the others first looks for a successor.
 */
export async function startElected(
  t: TestContext,
  environment: Environment = {},
): Promise<[Members, Member, Member, Member]> {
  let members: Members | null = null;
  t.after(() => Promise.all((members?.nodes ?? []).map((member) => member.kill())));
  members = await startMembers(t, 3, environment);
  const master = await members.waitUntilHealthy();
  return [members, master, ...(members.others(master) as [Member, Member])];
}
