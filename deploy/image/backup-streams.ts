/**
 * `backup-streams.ts DIR COUNT` is the backup script of docs/operate/streams.md for the image, which has
 * no shell. It backs up into a new directory in DIR, verifies it, and only then drops the oldest
 * backups, so that COUNT backups of that log remain.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PRIVATE_DIRECTORY_MODE } from '../../src/lib/platform/file-modes.ts';

const CLI = fileURLToPath(new URL('../../src/cli.ts', import.meta.url));
const EXIT_USAGE = 64;

/** Returns the command's output. If the command fails, exits with its code. */
function runCommand(...args: string[]): string {
  const { status, stdout } = spawnSync(process.execPath, [...process.execArgv, CLI, ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status === 0) return stdout;
  console.log(stdout);
  process.exit(status ?? 1);
}

const [parent, count = '', ...others] = process.argv.slice(2);
if (!parent || !/^[1-9]\d*$/.test(count) || others.length > 0) {
  console.error('backup-streams.ts needs a directory, and the number of backups to keep');
  process.exit(EXIT_USAGE);
}

const unfinished = join(parent, 'new');
mkdirSync(parent, { recursive: true, mode: PRIVATE_DIRECTORY_MODE });
rmSync(unfinished, { recursive: true, force: true });
runCommand('backup', unfinished);
const { logId, start, length } = JSON.parse(runCommand('verify', unfinished, '--json'));
const time = new Date().toISOString().replaceAll(':', '');
const finished = join(parent, `${time}-${logId}`);
renameSync(unfinished, finished);
console.log(`${finished} has seq ${start} to ${length}`);

// A cluster that has lost its log must not push the backups of that log out.
const backups = readdirSync(parent).filter((name) => name.slice(time.length) === `-${logId}`);
for (const name of backups.sort().slice(0, -Number(count)))
  rmSync(join(parent, name), { recursive: true });
