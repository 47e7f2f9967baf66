/**
 * Appends numbered messages and verifies that none is lost or duplicated. While it runs, kill
 * the master or a secondary of `replicated-log demo`, which restarts it. In a clone, use
 * `make stop NODE=master` and `make start NODE=master`.
 *
 *   examples/survive-restart.ts [--count 100] [--every-ms 100]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { numberFlag, options, ReplicatedLogClient } from './nodes.ts';

const client = new ReplicatedLogClient(options);
const [count, everyMs] = [numberFlag('count', 100), numberFlag('every-ms', 100)];
const run = `run ${Date.now()}`;

let epoch = 0;
for (let number = 1; number <= count; number += 1) {
  const receipt = await client.append(`${run}: ${number}`, { w: 'majority' });
  if (receipt.epoch !== epoch) console.log(`${number}: a master of epoch ${receipt.epoch}`);
  epoch = receipt.epoch;
  await sleep(everyMs);
}

const seen: string[] = [];
for await (const { message } of client.readAll()) {
  if (message.startsWith(`${run}: `)) seen.push(message.slice(run.length + 2));
}
const isExactlyOnce =
  seen.length === count && seen.every((text, index) => text === String(index + 1));
console.log(
  `${count} appended, ${seen.length} in the log, ${isExactlyOnce ? 'each once, in order' : 'WRONG'}`,
);
process.exitCode = isExactlyOnce ? 0 : 1;
