/** Starts a cluster and never stops it. With `wait`, it runs until it is killed. */
import { startLog } from 'replicated-log/testing';

const cluster = await startLog({ nodes: 3 });
await cluster.client.append('Hello');
// No process is left to remove the directory of this node.
await cluster.nodes[0].kill();
console.log('started');
if (process.argv[2] === 'wait') setInterval(() => {}, 1000);
