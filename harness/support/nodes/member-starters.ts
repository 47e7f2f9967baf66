/** Shorthands for clusters whose members elect the master. */
import type { TestContext } from 'node:test';
import type { LauncherOptions } from '../../../src/lib/launcher/launcher.ts';
import type { ClusterNode, Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import type { Environment } from '../../../src/lib/launcher/topology.ts';
import { TestCluster } from './checked-cluster.ts';
import { ELECTION } from './timeouts.ts';

/** The shorthands for members of this runtime. */
export function createMemberStarters<Node extends Incarnation>(runtime: Runtime<Node>) {
  type Member = ClusterNode<Node>;
  type Members = TestCluster<Node>;
  type Options = Partial<Pick<LauncherOptions<Node>, 'runtime' | 'peerUrl'>>;

  function newCluster(t: TestContext, environment: Environment, options: Options): Members {
    return new TestCluster(t, {
      runtime,
      elections: true,
      disks: true,
      environment: { ...ELECTION, FAULT_INJECTION: true, ...environment },
      ...options,
    });
  }

  /** Creates members without starting them. */
  async function newMembers(
    t: TestContext,
    ids: readonly string[],
    environment: Environment = {},
    options: Options = {},
  ): Promise<Member[]> {
    return (await newCluster(t, environment, options).addAll(ids)).nodes;
  }

  /** Starts members a, b, c and so on, and waits until all are Healthy and complete. */
  async function startMembers(
    t: TestContext,
    count = 3,
    environment: Environment = {},
    options: Options = {},
  ): Promise<Members> {
    const members = await newCluster(t, environment, options).launch(count);
    await members.waitUntilHealthy();
    return members;
  }

  /**
   * Starts three members, and returns them, the master and the two others. They are killed after the
   * test, because a master that gets SIGTERM together with the others first looks for a successor.
   */
  async function startElected(
    t: TestContext,
    environment: Environment = {},
  ): Promise<[Members, Member, Member, Member]> {
    let members: Members | null = null;
    t.after(() => Promise.all((members?.nodes ?? []).map((member) => member.kill())));
    members = await startMembers(t, 3, environment);
    const master = await members.waitUntilHealthy();
    return [members, master, ...(members.others(master) as [Member, Member])];
  }

  return { newMembers, startMembers, startElected };
}
