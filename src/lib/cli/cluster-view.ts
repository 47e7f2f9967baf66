/**
 * Merges the health of all nodes into one view: a row per node, and whether the cluster accepts
 * appends.
 */
import type { Health, MasterHealth, ReaderHealth } from '../../client.ts';

type AnyHealth = Health | ReaderHealth;

/** The result of one health request; `health` is null if the node did not respond. */
export interface Answer {
  readonly url: string;
  readonly health: AnyHealth | null;
}

/** A row of the table. Unknown values are null. */
export interface NodeRow {
  readonly node: string | null;
  readonly role: AnyHealth['role'] | null;
  /** For a secondary or read replica, its status according to the master. */
  readonly status: string;
  readonly epoch: number | null;
  readonly length: number | null;
  /** How many messages the node is behind the master. */
  readonly lag: number | null;
  readonly url: string;
}

export interface ClusterView {
  /**
   * The master's status. If no URL leads to the master, as behind a load balancer: whether a
   * responding member knows of one.
   */
  readonly status: MasterHealth['status'] | 'known-master' | 'no-master';
  /** The status as a sentence. */
  readonly summary: string;
  readonly nodes: readonly NodeRow[];
}

type Secondary = MasterHealth['secondaries'][number];

/** Merges the responses of the client's nodes. */
export function viewOf(answers: readonly Answer[]): ClusterView {
  const master = masterIn(answers);
  const left = new Set([...(master?.secondaries ?? []), ...(master?.readers ?? [])]);
  const nodes = answers.map(({ url, health }) => {
    const known = [...left].find((one) => one.id === health?.nodeId || one.url === url);
    if (known !== undefined) left.delete(known);
    return rowOf({ url, health }, known, master);
  });
  const others = [...left].map((one) => rowOf({ url: one.url, health: null }, one, master));
  const follower = answers
    .map(({ health }) => health)
    .find((health) => health?.role === 'secondary' && health.master);
  return {
    status: master?.status ?? (follower ? 'known-master' : 'no-master'),
    summary: summaryOf(master, follower),
    nodes: [...nodes, ...others],
  };
}

/** The master with the highest epoch among those that are not fenced. */
function masterIn(answers: readonly Answer[]): MasterHealth | undefined {
  const masters = answers
    .map(({ health }) => health)
    .filter((health) => health?.role === 'master' && health.fenced === undefined);
  return (masters as MasterHealth[]).sort((one, other) => other.epoch - one.epoch)[0];
}

/** Builds a row from the node's own response and the master's view of that node. */
function rowOf({ url, health }: Answer, known?: Secondary, master?: MasterHealth): NodeRow {
  if (health !== null) {
    const { nodeId: node, role, epoch, length } = health;
    // Computed from the lengths in this table, because the master's own figure was sampled at
    // another time.
    const isFollower = health === master || known !== undefined;
    const lag = isFollower && master ? Math.max(0, master.length - length) : null;
    return { node, role, status: known?.status ?? health.status, epoch, length, lag, url };
  }
  const { id = null, status = 'no answer' } = known ?? {};
  const role = known ? (master?.readers?.includes(known) ? 'reader' : 'secondary') : null;
  // The last known length of an Unhealthy node may be stale, so it is not shown.
  const { length = null, lag = null } = known?.status === 'Unhealthy' ? {} : (known ?? {});
  return { node: id, role, status, epoch: null, length, lag, url };
}

function summaryOf(master: MasterHealth | undefined, follower?: AnyHealth | null): string {
  if (master === undefined) {
    if (!follower?.master) return 'no appends: no master responds';
    return `appends are possible: ${follower.nodeId} forwards them to ${follower.master.id}`;
  }
  const { status, reason, quorum } = master;
  if (status === 'recovering') return `no appends yet${reason === undefined ? '' : `: ${reason}`}`;
  const { available, nodes, required } = quorum;
  const counts = `${available} of ${nodes} nodes are available, ${required} are needed`;
  return status === 'read-only' ? `no appends: ${counts}` : `appends are possible: ${counts}`;
}
