/** `backup`, `verify` and `restore` of a large log. They run from the built package, because a loader would hide a short run. */
import { execFileSync } from 'node:child_process';
import { closeSync, fsyncSync, openSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildPackage } from '../large-log/master.ts';
import { arrival } from '../measure/arrival.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { fill, health, newLauncher, untilStatus } from '../measure/cluster.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MESSAGES = 5 * settings.messages;
const NEW_MESSAGES = 1000;
/** These take about 1 GB on disk. */
const RESTORED_MESSAGES = Math.round(6.4 * settings.messages);
const ROUNDS = settings.isQuick ? 1 : 3;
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
    const cluster = await newLauncher({
      runtime: { spawn: (entry, env) => new MeasuredProcess(RUNTIME, ['dist/cli.js', entry], env) },
      disks,
      environment: (id) => ({
        FSYNC: 'always',
        ...(id === 'master' && { HEARTBEAT_INTERVAL_MS: 100 }),
      }),
    }).addAll(['s1', 's2', 'master']);
    await cluster.node('s1').start();
    const master = await cluster.node('master').start();
    await until('a quorum', async () => (await health(master)).status === 'degraded');
    await fill(master, MESSAGES, 2);

    const s2 = cluster.node('s2');
    const path = join(disks, 'backup');
    const catchUps: number[] = [];
    const firsts: Run[] = [];
    const seconds: Run[] = [];
    const verifications: Run[] = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const start = performance.now();
      const { length } = await health(master);
      catchUps.push((await arrival(master, 's2', await s2.start(), start, length)).completeMs);
      await s2.kill();
      s2.wipe();
      await untilStatus(master, 's2', ['Suspected', 'Unhealthy']);
      firsts.push(await runCommand('backup', path, '--nodes', master.url));
      await fill(master, NEW_MESSAGES, 2);
      seconds.push(await runCommand('backup', path, '--nodes', master.url));
      verifications.push(await runCommand('verify', path));
      rmSync(path, { recursive: true });
    }

    const firstMs = median(firsts.map(({ ms }) => ms));
    const rows = [
      ['the catch-up of an empty secondary', computeSpread(catchUps), null, null],
      toRow('a first backup, to the catch-up', firsts, median(catchUps)),
      toRow(`a second backup after ${NEW_MESSAGES} more messages, to the first`, seconds, firstMs),
      toRow('verify, to the first backup', verifications, firstMs),
    ];
    const columns = ['from the start of the process', 'ms', 'ratio', 'peak resident MiB'];
    await fill(master, RESTORED_MESSAGES - MESSAGES, 2);
    await runCommand('backup', path, '--nodes', master.url);
    await cluster.stop();
    const restore = await measureRestore(path, join(disks, 'restored'));
    return {
      tables: [
        { title: backup.shows, columns, rows },
        { ...restore, columns },
      ],
    };
  },
};

function toRow(label: string, runs: readonly Run[], baseMs: number) {
  const times = runs.map(({ ms }) => ms);
  const peakBytes = Math.max(...runs.map((run) => run.peakBytes));
  return [label, computeSpread(times), median(times) / baseMs, peakBytes / MIB];
}

async function measureRestore(path: string, target: string) {
  const copies: number[] = [];
  const restores: Run[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    copies.push((await runCommand('verify', path)).ms + measureCopyMs(path, target));
    rmSync(target, { recursive: true });
    restores.push(await runCommand('restore', path, target));
    rmSync(target, { recursive: true });
  }
  const bytes = readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
  const title = `a restore of ${Math.round(bytes / 1e6)} MB into one directory; the aims are a ratio of 1.5 and 320 MiB`;
  const rows = [
    ['verify, cp -R and a sync', computeSpread(copies), null, null],
    toRow('restore, to those', restores, median(copies)),
  ];
  return { title, rows };
}

/** Syncs only the copy, because `sync` would also wait for the writes of other programs. */
function measureCopyMs(from: string, to: string): number {
  const start = performance.now();
  execFileSync('cp', ['-R', from, to]);
  for (const name of [...readdirSync(to), '.']) {
    const fd = openSync(join(to, name), 'r');
    fsyncSync(fd);
    closeSync(fd);
  }
  return performance.now() - start;
}

async function runCommand(...args: string[]): Promise<Run> {
  const start = performance.now();
  const preload = ['--import', './bench/targets/peak-memory.mjs'];
  const command = new MeasuredProcess(RUNTIME, [...preload, 'dist/cli.js', ...args, '--json']);
  if ((await command.exited()) !== 0) throw new Error(`${args[0]} has failed: ${command.stderr}`);
  const ms = performance.now() - start;
  return { ms, peakBytes: command.events('exiting')[0]?.peakBytes as number };
}
