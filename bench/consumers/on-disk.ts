/** The peak memory of a master while a consumer reads a large log on disk from its beginning. */
import { onDisk } from '../large-log/master.ts';
import { MEBIBYTE } from '../large-log/phases.ts';
import { readPeakResidentBytes, readPreciseCpuMs, readResidentBytes } from '../measure/usage.ts';
import { numberText } from '../report/table.ts';
import type { Aim, Part } from '../tags/compare.ts';
import { Master } from '../tags/master.ts';
import { KEY_PREFIX, keyTag, startLogWorkers } from './log-queue.ts';
import { drain, type OnMessage } from './queue.ts';

export async function measureOnDisk(messages: number): Promise<Part> {
  const env = onDisk();
  const writer = await Master.start(env);
  await writer.fillTo(messages, (seq) => [keyTag(seq)]);
  await writer.stop();

  /** The restart empties the node's cache and resets its peak memory. */
  const afterRestart = async (name: string, read: (port: number) => Promise<void>) => {
    const master = await Master.start(env);
    const startMiB = readResidentBytes(master.pid) / MEBIBYTE;
    const beforeMs = readPreciseCpuMs(master.pid);
    await read(master.process.port);
    const cpuUs = (1000 * (readPreciseCpuMs(master.pid) - beforeMs)) / messages;
    const peakMiB = readPeakResidentBytes(master.pid) / MEBIBYTE;
    await master.stop();
    return { name, startMiB, peakMiB, cpuUs };
  };
  const consuming = (name: string, orderBy?: string) => async (port: number) => {
    const startWorkers = (onMessage: OnMessage) =>
      startLogWorkers(port, name, { orderBy }, onMessage);
    const finish = await drain({ startWorkers }, messages);
    await finish();
  };
  const read = await afterRestart('one GET /messages', readEverything);
  const consumers = [
    await afterRestart('a consumer', consuming('plain')),
    await afterRestart('a consumer with orderBy', consuming('ordered', KEY_PREFIX)),
  ];

  const log = `${numberText(messages)} messages on disk`;
  const table = {
    title: `reading ${log} from the beginning, after a restart`,
    columns: ['', 'resident MiB after the start', 'peak MiB', 'server CPU µs per message'],
    rows: [read, ...consumers].map((each) => [each.name, each.startMiB, each.peakMiB, each.cpuUs]),
  };
  const aims = consumers.map(
    ({ name, peakMiB }): Aim => [`peak MiB while ${name} reads ${log}`, peakMiB, 'at most 320'],
  );
  return { aims, tables: [table] };
}

async function readEverything(port: number): Promise<void> {
  const headers = { accept: 'application/x-ndjson' };
  const response = await fetch(`http://127.0.0.1:${port}/messages`, { headers });
  if (!response.ok) throw new Error(`a read returned ${response.status}: ${await response.text()}`);
  await response.body?.pipeTo(new WritableStream());
}
