/** Runs in a pod of the image: appends without a pause longer than 50 ms, and prints each acknowledged append. */
import { setTimeout as sleep } from 'node:timers/promises';

const CLIENT = '/app/src/client.ts';
const { ReplicatedLogClient } = await import(CLIENT);
const { REPLICATED_LOG_NODES, API_TOKEN } = process.env;
const log = new ReplicatedLogClient({ nodes: REPLICATED_LOG_NODES.split(','), token: API_TOKEN });
for (let count = 1; ; count += 1) {
  const message = `${process.env.HOSTNAME} ${count}`;
  const { seq, status } = await log.append(message);
  if (status === 'acknowledged') console.log(JSON.stringify({ seq, message, at: Date.now() }));
  await sleep(50);
}
