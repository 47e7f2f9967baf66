/**
 * Three members whose master can be partitioned. The partition drops every request to the two other members that comes from
 * a node. Clients still reach all nodes, and a member can still forward to the master.
 */
import type { TestContext } from 'node:test';
import { FaultyProxy } from '../../harness/chaos/clusters/proxy.ts';
import { health } from '../../harness/support/http/client.ts';
import { type Member, type Members, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** No node notices the partition, so the master accepts writes however slow the machine is. */
const NO_TIMEOUTS = {
  HEARTBEAT_INTERVAL_MS: 500,
  ELECTION_TIMEOUT_MS: NEVER_MS,
  HEARTBEAT_TIMEOUT_MS: NEVER_MS,
  REPLICATION_TIMEOUT_MS: NEVER_MS,
};

export interface Cluster {
  readonly nodes: readonly [master: Member, member: Member, other: Member];
  partition(): void;
  /** Kills the master, and waits until the others have elected a new master. */
  failOver(): Promise<void>;
}

/** With a `DEFAULT_W` of 1, a writer that omits `w` reports a false success. */
export async function startCluster(
  t: TestContext,
  DEFAULT_W: '1' | 'majority' = '1',
): Promise<Cluster> {
  const proxies = new Map<string, FaultyProxy>();
  const peerUrl = async (port: number, id: string) => {
    const proxy = await new FaultyProxy(port).listen();
    t.after(() => proxy.close());
    proxies.set(id, proxy);
    return urlAt(proxy.port);
  };
  const findProxy = ({ id }: Member) => proxies.get(id) as FaultyProxy;
  const members = await processes.startMembers(t, 3, { ...NO_TIMEOUTS, DEFAULT_W }, { peerUrl });
  const master = await members.waitUntilHealthy();
  const [member, other] = members.others(master) as [Member, Member];
  return {
    nodes: [master, member, other],
    partition() {
      for (const node of [member, other]) findProxy(node).inject('half-open');
    },
    async failOver() {
      await master.kill();
      await findProxy(master).close();
      // Only a member with a short election timeout campaigns soon.
      await other.kill();
      for (const node of [member, other]) findProxy(node).heal();
      await other.start(SHORT_ELECTION_TIMEOUT);
      await moveLeadership(members, other, member);
    },
  };
}

/** Waits until `candidate` has won, and makes `member` the master, because no stall of the machine ends its leadership. */
async function moveLeadership(members: Members, candidate: Member, member: Member): Promise<void> {
  await waitFor('a new master', async () => {
    if ((await health(member)).role === 'master') return true;
    const response = await members.handOver(candidate, member).catch(() => null);
    if (response?.status === 200) return true;
    // After a stall, `member` would ignore the campaigns of this incarnation for a whole election timeout.
    if (candidate.process.events('stepped-down').length > 0)
      await candidate.restart(SHORT_ELECTION_TIMEOUT);
    return false;
  });
}
