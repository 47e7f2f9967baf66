/** The converter's workers, in a process that is killed once it has appended the text `CRASH_AFTER`, or within a merge. */
import { ReplicatedLogClient } from '../../../src/client.ts';
import { openConverter } from './converter.ts';

const { NODES = '', CRASH_AFTER } = process.env;
const crash = () => new Promise<never>(() => process.kill(process.pid, 'SIGKILL'));

const log = new ReplicatedLogClient({ nodes: NODES.split(',') });
const append = log.append.bind(log);
log.append = async (messages, options) => {
  const receipt = await append(messages, options);
  return CRASH_AFTER && `${messages}`.includes(CRASH_AFTER) ? crash() : receipt;
};
const tools = { convertPage: async (_id: string, page: number) => `p${page}`, merge: crash };
await openConverter(log, tools).runWorkers(new AbortController().signal);
