/** `replicated-log members`: lists the members and read replicas, and changes the membership. */

import type { ListedMember, MemberList, Retry } from '../../../client.ts';
import { rejectPassword } from '../argument-checks.ts';
import { fetchHealth } from '../await-health.ts';
import { createClient, envVar, isAllUnreachable, NODES, THRESHOLDS } from '../cluster.ts';
import { buildClusterView, type ClusterView } from '../cluster-view.ts';
import type { Call, Command } from '../command.ts';
import { CommandError, EXIT, note, UsageError } from '../errors.ts';
import { printResult } from '../output.ts';
import { table } from '../table.ts';
import { explainUnauthorized } from '../unauthorized.ts';

export const members: Command = {
  name: 'members',
  summary: 'list the members, promote a read replica or demote a member',
  operands: '[add NAME | remove NAME]',
  options: {
    wait: {
      value: 'DURATION',
      help: 'the maximum wait for a change; default: until the read replica has caught up',
    },
    ...NODES,
  },
  notes: `A read replica (role reader) is a node started with --join: it replicates the log, but does not vote or count toward write concerns. A removed member becomes a read replica and can be stopped. To replace a machine, add the new one first.
If they are set, CLUSTER_TOKEN is sent to the master with a change, and API_TOKEN to read the list.`,

  async run(call) {
    const [action, id, ...more] = call.operands;
    if (action !== undefined && (!['add', 'remove'].includes(action) || !id || more.length > 0)) {
      throw new UsageError('expected members, members add NAME or members remove NAME');
    }
    rejectPassword('NAME', id ?? '');
    const isCommitted = id === undefined || (await change(call, id, action === 'add'));
    const list = await createClient(call).members();
    if (list.members.length === 0) {
      throw new CommandError(
        'no master responds, and no other node has the member list',
        EXIT.unavailable,
      );
    }
    const rows = buildRows(list, buildClusterView(await fetchHealth(call)));
    const { epoch, version } = list;
    const text = table(rows, ['node', 'role', 'status', 'length', 'url']);
    await printResult(call, { epoch, version, nodes: rows }, text);
    if (isCommitted) return EXIT.done;
    if (!call.isJson)
      note('a majority has not stored the change yet; rerun the command to confirm it');
    return EXIT.pending;
  },
};

/** Applies the change, and returns whether a majority has stored it. */
async function change(call: Call, id: string, isMember: boolean): Promise<boolean> {
  const waitMs = call.seconds('wait') ?? Number.POSITIVE_INFINITY;
  const onRetry = (retry: Retry) => {
    const giveUpMs = isAllUnreachable(retry)
      ? THRESHOLDS.unreachableMs
      : Math.max(waitMs, THRESHOLDS.unreachableMs);
    if (retry.failingMs + retry.pauseMs > giveUpMs) throw retry.error;
  };
  const client = createClient(call, { onRetry });
  const options = { waitMs, clusterToken: envVar('CLUSTER_TOKEN') };
  const changed = await client[isMember ? 'addMember' : 'removeMember'](id, options).catch(
    (error) => {
      throw explainUnauthorized(error, 'CLUSTER_TOKEN', ['CLUSTER_TOKEN']);
    },
  );
  return changed.status === 'acknowledged';
}

/** Joins the member list with the health of each node. */
function buildRows({ members, readers }: MemberList, { nodes }: ClusterView) {
  const buildRow = ({ id, url, disk }: ListedMember, role: string) => {
    const row = nodes.find(({ node }) => node === id);
    return {
      node: id,
      role: row?.role === 'master' ? 'master' : role,
      status: disk === null ? 'vacant' : (row?.status ?? 'unknown'),
      length: row?.length ?? null,
      url: url ?? row?.url ?? null,
    };
  };
  return [
    ...members.map((member) => buildRow(member, 'member')),
    ...readers.map((member) => buildRow(member, 'reader')),
  ];
}
