/** `replicated-log verify`: checks a backup or a stopped node's directory, without changing it. */
import { join } from 'node:path';
import { EXIT_DAMAGED, EXIT_IO } from '../../server/storage/disk.ts';
import type { Verified } from '../../server/storage/verify/verify.ts';
import type { Call, Command } from '../command.ts';
import { CommandError, EXIT, note, UsageError } from '../errors.ts';
import { formatCount, printResult, StatusLine } from '../output.ts';

export const verify: Command = {
  name: 'verify',
  summary: "check a backup, or a stopped node's DATA_DIR",
  operands: 'DIR',
  options: { 'show-time': { value: null, help: 'also print the time of the last message' } },
  notes: `Checks every checksum, and that no segment is missing. Needs no node, and changes nothing.
Exits with 0 if DIR is intact, 65 if a file is damaged or missing or DIR has no log, 66 if DIR is no directory, 74 if a file cannot be read, and 75 if DIR is in use.`,

  async run(call) {
    const [path, extra] = call.operands;
    if (!path) throw new UsageError('verify needs a directory');
    if (extra !== undefined)
      throw new UsageError(`verify takes one directory; got also '${extra}'`);
    const verified = await verifyWithProgress(path);
    const { ok, damaged, unreadable, notes } = verified;
    if (!call.isJson) {
      for (const { file, reason } of notes) note(`note: ${join(path, file)}: ${reason}`);
      for (const { file, reason } of [...damaged, ...unreadable])
        note(`${join(path, file)}: ${reason}`);
    }
    const summary = ok ? formatLog(verified, call) : formatFailure(verified);
    await printResult(call, verified, summary);
    if (ok) return EXIT.done;
    const exitCode = damaged.length > 0 ? EXIT_DAMAGED : EXIT_IO;
    if (call.isJson) throw new CommandError(`${path}: ${summary}`, exitCode);
    return exitCode;
  },
};

async function verifyWithProgress(path: string): Promise<Verified> {
  // Imported lazily, so that other commands do not load the storage.
  const { verifyDirectory } = await import('../../server/storage/verify/verify.ts');
  const status = new StatusLine();
  const onProgress = (done: number, total: number) =>
    status.show(`verifying segment ${done + 1} of ${total}`);
  try {
    return await verifyDirectory(path, { onProgress });
  } finally {
    status.clear();
  }
}

/** By default the line ends with the log id, which the backup script for streams reads from there. */
function formatLog(verified: Verified, call: Call): string {
  const { logId, start, length, lastTime, segments, consumers } = verified;
  const range =
    (start as number) > (length as number)
      ? `no messages, next seq ${start}`
      : `seq ${start} to ${length}`;
  const counts = `${formatCount(segments, 'segment')}, ${formatCount(consumers?.length ?? 0, 'consumer')}`;
  const time = call.has('show-time') && lastTime !== null ? `, last message at ${lastTime}` : '';
  return `ok: ${range}, ${counts}, log ${logId}${time}`;
}

function formatFailure({ damaged, unreadable }: Verified): string {
  return Object.entries({ damaged, unreadable })
    .filter(([, findings]) => findings.length > 0)
    .map(([label, findings]) => `${label}: ${findings.map(({ file }) => file).join(', ')}`)
    .join('; ');
}
