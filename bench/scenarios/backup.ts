/** `backup`, `verify` and `restore` of a large log. They run from the built package, because a loader would hide a short run. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ReplicatedLogClient } from '../../src/client.ts';
import { buildPackage } from '../large-log/master.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { fill, PACKAGE, startCluster } from '../measure/cluster.ts';
import { MeasuredProcess } from '../measure/processes.ts';
import { computeSpread } from '../measure/statistics.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MESSAGES = settings.messages;
const NEW_MESSAGES = 1000;
const REPLACED = MESSAGES / 10;
const REPETITIONS = settings.isQuick ? 1 : 2;
const MIB = 1024 * 1024;
const RUNTIME = settings.runtime[0] as string;

interface Run {
  readonly ms: number;
  readonly peakBytes: number;
}

export const backup: Scenario = {
  name: 'backup',
  shows: `backups of ${MESSAGES.toLocaleString('en-US')} messages of 100 bytes, from and to disks with FSYNC=always`,
  async run() {
    buildPackage();
    const disks = temporaryDirectory(settings.diskDirectory);
    const { master } = await startCluster(0, { runtime: PACKAGE, disks });
    await fill(master, MESSAGES, 1);
    const path = join(disks, 'backup');
    const restored = join(disks, 'restored');
    const edits = join(disks, 'edits.ndjson');
    await writeEdits(master.url, edits);
    const runs = new Map<string, Run[]>();
    const measure = async (label: string, ...args: string[]) => {
      runs.set(label, [...(runs.get(label) ?? []), await runCommand(...args)]);
    };
    for (let repetition = 0; repetition < REPETITIONS; repetition += 1) {
      await measure('a first backup', 'backup', path, '--nodes', master.url);
      await fill(master, NEW_MESSAGES, 1);
      await measure(
        `a backup of ${NEW_MESSAGES} more messages`,
        'backup',
        path,
        '--nodes',
        master.url,
      );
      await measure('verify', 'verify', path);
      await measure('restore', 'restore', path, restored);
      for (const directory of [path, restored]) rmSync(directory, { recursive: true });
      const replace = ['backup', path, '--replace', edits, '--nodes', master.url];
      await measure(
        `a first backup that replaces ${REPLACED.toLocaleString('en-US')} texts`,
        ...replace,
      );
      await measure('the same backup again', ...replace);
      rmSync(path, { recursive: true });
    }
    const rows = [...runs].map(([label, all]) => [
      label,
      computeSpread(all.map(({ ms }) => ms)),
      Math.max(...all.map(({ peakBytes }) => peakBytes)) / MIB,
    ]);
    return {
      tables: [{ title: backup.shows, columns: ['command', 'ms', 'peak resident MiB'], rows }],
    };
  },
};

/** Edits messages that are spread over the whole log. */
async function writeEdits(url: string, path: string): Promise<void> {
  const lines: string[] = [];
  for await (const entry of new ReplicatedLogClient({ nodes: [url] }).readAll())
    if (entry.seq % (MESSAGES / REPLACED) === 0)
      lines.push(JSON.stringify({ ...entry, message: entry.message.replace(/^.{20}/, 'removed') }));
  writeFileSync(path, lines.join('\n'));
}

async function runCommand(...args: string[]): Promise<Run> {
  const start = performance.now();
  const preload = ['--import', './bench/targets/peak-memory.mjs'];
  const command = new MeasuredProcess(RUNTIME, [...preload, 'dist/cli.js', ...args, '--json']);
  if ((await command.exited()) !== 0) throw new Error(`${args[0]} has failed: ${command.stderr}`);
  const ms = performance.now() - start;
  return { ms, peakBytes: command.events('exiting')[0]?.peakBytes as number };
}
