/** The rows of the CLI, from the built package. An append or a read includes the start of its process. */
import assert from 'node:assert/strict';
import type { Workers } from '../consumers/queue.ts';
import { buildPackage } from '../large-log/master.ts';
import { settings } from '../settings.ts';
import { openDelivery } from './arrivals.ts';
import type { Deployment } from './deployments.ts';
import {
  CALLERS_MAX,
  createMessage,
  createTag,
  type Feature,
  NAMES,
  type ReadConcern,
  type Session,
} from './feature.ts';
import { createSender, storeMessage, verifyStored } from './messages.ts';
import { startProgram } from './programs.ts';
import { time } from './slices.ts';

const through = 'CLI';
/** Prints its input as one line. */
const HANDLER = ['awk', '1'];

export function buildCliFeatures(): Feature[] {
  buildPackage();
  const hasCell = (_: Deployment, callers: number) => callers === 1;
  return [
    { name: NAMES.append, through, open: openAppend },
    { name: NAMES.read, through, hasCell, open: (each) => openRead(each, 'linearizable') },
    { name: NAMES.localRead, through, hasCell, open: (each) => openRead(each, 'local') },
    { name: NAMES.tail, through, open: openTail },
    { name: NAMES.job, through, open: openJob },
  ];
}

/** A slice is one command, with a line of input for each caller. */
async function openAppend(deployment: Deployment): Promise<Session> {
  const tag = createTag();
  const args = ['append', '--w', 'majority', '--tags', tag];
  return {
    async runSlice({ callers }) {
      const input = Array.from({ length: callers }, () => `${createMessage()}\n`).join('');
      return { calls: callers, meanMs: await time(() => runCli(deployment, args, input)) };
    },
    close: (calls) => verifyStored(deployment, tag, calls),
  };
}

/** A slice is one command. */
async function openRead(deployment: Deployment, readConcern: ReadConcern): Promise<Session> {
  const { seq, message } = await storeMessage(deployment);
  const args = ['read', '--from', `${seq}`, '--limit', '1', '--read-concern', readConcern];
  const read = async () => assert.deepEqual(await runCli(deployment, args), [message]);
  return { runSlice: async () => ({ calls: 1, meanMs: await time(read) }) };
}

async function openTail(deployment: Deployment): Promise<Session> {
  const tag = createTag();
  const args = ['tail', '--from', '1', '--tags', tag, '--read-concern', 'majority'];
  return openDelivery(createSender(deployment, tag), (onLine) => follow(deployment, args, onLine));
}

async function openJob(deployment: Deployment): Promise<Session> {
  const tag = createTag();
  const args = ['consume', tag, '--tags', tag, '--concurrency', `${CALLERS_MAX}`, '--', ...HANDLER];
  return openDelivery(createSender(deployment, tag), (onLine) => follow(deployment, args, onLine));
}

function startCli({ nodes }: Deployment, args: readonly string[]) {
  const environment = { REPLICATED_LOG_NODES: nodes.join() };
  return startProgram(settings.runtime[0] as string, ['dist/cli.js', ...args], environment);
}

/** Returns the lines of the output. */
async function runCli(deployment: Deployment, args: string[], input = ''): Promise<string[]> {
  const { child, lines, exited } = startCli(deployment, args);
  child.stdin.end(input);
  const output: string[] = [];
  lines.on('line', (line) => output.push(line));
  await exited;
  return output;
}

/** Runs a command until it is stopped. */
function follow(deployment: Deployment, args: string[], onLine: (line: string) => void): Workers {
  const { child, lines, exited } = startCli(deployment, args);
  lines.on('line', onLine);
  const stop = () => {
    child.kill();
    return exited;
  };
  return { running: exited, stop };
}
