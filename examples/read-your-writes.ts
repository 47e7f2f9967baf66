/**
 * Read-your-writes without the master: one client appends, and others read that message from a single
 * node each, however far it lags. A plain `read()` shows the message too, but needs the master.
 */
import { nodes, options, ReplicatedLogClient } from './nodes.ts';

const writer = new ReplicatedLogClient(options);
const { seq } = await writer.append('mine', { w: 'majority' });

for (const node of nodes) {
  const reader = new ReplicatedLogClient({ ...options, nodes: [node] });
  // The node responds once it has committed the seq of the writer's receipt.
  const { messages } = await reader.read({ from: seq, limit: 1, minSeq: seq });
  const { nodeId } = await reader.health();
  console.log(`${nodeId} shows '${messages[0]}' at seq ${seq}`);
}
