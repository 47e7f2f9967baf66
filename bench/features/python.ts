/** The rows of the Python client. Each session is one process of `python/features.py`. */
import { settings } from '../settings.ts';
import type { Deployment } from './deployments.ts';
import {
  CALLERS_MAX,
  createTag,
  type Feature,
  MESSAGE_BYTES,
  NAMES,
  type ReadConcern,
  type Session,
  type SliceResult,
} from './feature.ts';
import { storeMessage, verifyStored } from './messages.ts';
import { startProgram } from './programs.ts';
import { HISTORY_LENGTH } from './wallets.ts';

const through = 'Python';

export const PYTHON_FEATURES: readonly Feature[] = [
  { name: NAMES.append, through, open: (each) => openWrites(each, 'append') },
  { name: NAMES.read, through, open: (each) => openRead(each, 'linearizable') },
  { name: NAMES.localRead, through, open: (each) => openRead(each, 'local') },
  { name: NAMES.tail, through, open: (each) => openWrites(each, 'tail') },
  { name: NAMES.job, through, open: (each) => openWrites(each, 'job') },
  { name: NAMES.decide, through, open: (each) => openWrites(each, 'decide') },
];

/** Each call of these features appends one message with the session's tag. */
async function openWrites(deployment: Deployment, feature: string): Promise<Session> {
  const tag = createTag();
  const { runSlice, close } = await startPython(deployment, { feature, tag });
  return {
    runSlice,
    async close(calls) {
      await close(calls);
      await verifyStored(deployment, tag, calls);
    },
  };
}

async function openRead(deployment: Deployment, readConcern: ReadConcern): Promise<Session> {
  const stored = await storeMessage(deployment);
  return startPython(deployment, { feature: 'read', readConcern, ...stored });
}

async function startPython({ nodes }: Deployment, options: object): Promise<Required<Session>> {
  const shared = {
    nodes,
    callersMax: CALLERS_MAX,
    messageBytes: MESSAGE_BYTES,
    historyLength: HISTORY_LENGTH,
  };
  const args = ['bench/python/features.py', JSON.stringify({ ...shared, ...options })];
  const { child, lines, exited } = startProgram(settings.python, args, { PYTHONPATH: 'python' });
  const responses = lines[Symbol.asyncIterator]();
  return {
    async runSlice(slice) {
      child.stdin.write(`${JSON.stringify(slice)}\n`);
      const { done, value } = await responses.next();
      if (done) throw new Error('the Python program has exited during a slice');
      return JSON.parse(value) as SliceResult;
    },
    close() {
      child.stdin.end();
      return exited;
    },
  };
}
