/**
 * A worker with two attempts, at the node of its first argument. It prints each step, and is killed in the
 * steps that its other arguments name: `handler` (the last attempt), `ack` (after that attempt's result has
 * been appended) and `final`. Otherwise each attempt throws.
 */
import { writeSync } from 'node:fs';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';

const [url = '', ...crashes] = process.argv.slice(2);
const print = (line: string) => writeSync(1, `${line}\n`);
const crashAt = (step: string) => {
  if (crashes.includes(step)) process.kill(process.pid, 'SIGKILL');
};

const log = new ReplicatedLogClient({ nodes: [url] });
const append = log.append.bind(log);
log.append = (async (...args: Parameters<typeof append>) => {
  const receipt = await append(...args);
  crashAt('ack');
  return receipt;
}) as typeof append;

const events = new EventLog(log, { paid: event(), mailed: event<{ order: string }>() });
await events.work(
  'jobs',
  {
    tags: ['order:o1'],
    orderBy: 'order:',
    retryMs: 1,
    maxAttempts: 2,
    ackTimeoutMs: 1500,
    onError() {},
    onFinalFailure({ attempt, error }) {
      print(`final ${attempt}: ${error.message}`);
      crashAt('final');
    },
  },
  {
    paid({ attempt, emit }) {
      print(`handler ${attempt}`);
      emit(['a', 'b'].map((order) => ({ type: 'mailed', order })));
      if (attempt === 2) crashAt('handler');
      if (attempt === 1 || !crashes.includes('ack')) throw new Error('declined');
    },
  },
);
