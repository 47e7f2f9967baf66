/** `replicated-log handover`: transfers leadership to another member. */

import { NoAnswerError, ProblemError } from '../../../client.ts';
import { rejectPassword } from '../argument-checks.ts';
import { createClient, envVar, NODES, THRESHOLDS } from '../cluster.ts';
import type { Command } from '../command.ts';
import { CommandError, EXIT, note, UsageError } from '../errors.ts';
import { printResult } from '../output.ts';
import { explainUnauthorized } from '../unauthorized.ts';

export const handover: Command = {
  name: 'handover',
  summary: 'transfer leadership to another member, if the master is elected',
  operands: '[MEMBER]',
  options: NODES,
  notes: `Without MEMBER, the master chooses a member that is in sync. Appends wait during the transfer.
CLUSTER_TOKEN is sent to the master, if it is set.`,

  async run(call) {
    const [to, ...more] = call.operands;
    if (more.length > 0) throw new UsageError('handover takes at most one member');
    rejectPassword('MEMBER', to ?? '');
    const clusterToken = envVar('CLUSTER_TOKEN');
    const client = createClient(call);
    // The request times out only after a minute, so report the wait in case the master hangs.
    const warn = () => note(`still waiting for the master among ${client.nodes.join(', ')}`);
    const timer = setTimeout(warn, THRESHOLDS.warnMs);
    const successor = await client
      .handOver({ to, clusterToken })
      .catch((error) => {
        throw explainError(error, client.nodes);
      })
      .finally(() => clearTimeout(timer));
    const text = `${successor.master} is the master, epoch ${successor.epoch}`;
    await printResult(call, successor, text);
    return EXIT.done;
  },
};

/**
 * Adds the node list to a failed master discovery, and explains a 401 or a 404. Returns other errors
 * unchanged.
 */
function explainError(error: unknown, nodes: readonly string[]): unknown {
  if (error instanceof NoAnswerError && error.silent.length === 0) {
    return new CommandError(`${error.message}; tried: ${nodes.join(', ')}`, EXIT.unavailable);
  }
  const isFixedMaster = error instanceof ProblemError && error.problem === 'not-found';
  if (!isFixedMaster) return explainUnauthorized(error, 'CLUSTER_TOKEN', ['CLUSTER_TOKEN']);
  return new CommandError('the master of this cluster is fixed: MEMBERS is not set', EXIT.rejected);
}
