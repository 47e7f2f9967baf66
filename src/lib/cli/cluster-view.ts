/** What all nodes say of their health, as one picture: a row for each node, and whether the cluster takes appends. */
import type { Health, MasterHealth, ReaderHealth } from '../../client.ts';

type AnyHealth = Health | ReaderHealth;

/** What a node has answered; `health` is null if it has not. */
export interface Answer {
  readonly url: string;
  readonly health: AnyHealth | null;
}

/** A node as the table shows it; null where nobody knows. */
export interface NodeRow {
  readonly node: string | null;
  readonly role: AnyHealth['role'] | null;
  /** Of a secondary or reader what the master thinks of it. */
  readonly status: string;
  readonly epoch: number | null;
  readonly length: number | null;
  /** How many messages of the master it lacks. */
  readonly lag: number | null;
  readonly url: string;
}

export interface ClusterView {
  /** What the master says. If it is at none of the addresses, whether a member there knows one, as behind a balancer. */
  readonly status: MasterHealth['status'] | 'known-master' | 'no-master';
  /** What that means, in a sentence. */
  readonly summary: string;
  readonly nodes: readonly NodeRow[];
}

type Secondary = MasterHealth['secondaries'][number];

/** Joins what the nodes that a client knows have answered. */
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

/** The newest master that has not been succeeded. */
function masterIn(answers: readonly Answer[]): MasterHealth | undefined {
  const masters = answers
    .map(({ health }) => health)
    .filter((health) => health?.role === 'master' && health.fenced === undefined);
  return (masters as MasterHealth[]).sort((one, other) => other.epoch - one.epoch)[0];
}

/** A node by its own answer, and by what the master knows of it. */
function rowOf({ url, health }: Answer, known?: Secondary, master?: MasterHealth): NodeRow {
  if (health !== null) {
    const { nodeId: node, role, epoch, length } = health;
    // Counted from what this table shows: the master may have heard of the node earlier or later than this.
    const isFollower = health === master || known !== undefined;
    const lag = isFollower && master ? Math.max(0, master.length - length) : null;
    return { node, role, status: known?.status ?? health.status, epoch, length, lag, url };
  }
  const { id = null, status = 'no answer' } = known ?? {};
  const role = known ? (master?.readers?.includes(known) ? 'reader' : 'secondary') : null;
  // What a dead one showed when it was heard last says nothing of now.
  const { length = null, lag = null } = known?.status === 'Unhealthy' ? {} : (known ?? {});
  return { node: id, role, status, epoch: null, length, lag, url };
}

function summaryOf(master: MasterHealth | undefined, follower?: AnyHealth | null): string {
  if (master === undefined) {
    if (!follower?.master) return 'no appends, because no master answers';
    return `appends are possible: ${follower.nodeId} passes them on to ${follower.master.id}`;
  }
  const { status, reason, quorum } = master;
  if (status === 'recovering') return `no appends yet${reason === undefined ? '' : `: ${reason}`}`;
  const { available, nodes, required } = quorum;
  const counts = `${available} of ${nodes} nodes are available, ${required} are needed`;
  return status === 'read-only' ? `no appends: ${counts}` : `appends are possible: ${counts}`;
}
