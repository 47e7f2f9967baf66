/** Finds out whether a program has failed because the stdout or stderr that it shares with the worker has no reader. */
import { spawnSync } from 'node:child_process';
import { fstatSync, writeSync } from 'node:fs';

/** How long bash may take to poll a pipe, in ms. */
const POLL_TIMEOUT_MS = 5000;

/**
 * Whether stdout or stderr is a broken pipe. The program's exit does not show that: Python and Node exit with 1, and a
 * SIGPIPE may come from a pipeline of the program's own.
 * @param hadSigpipe whether SIGPIPE has ended the program
 */
export function isOutputClosed(hadSigpipe: boolean): boolean {
  return [1, 2].some((fd) => {
    const stats = fstatSync(fd);
    if (stats.isSocket()) return rejectsWrite(fd, '');
    // A pipe accepts an empty write even without a reader. A newline is written only if the pipe seems to be broken.
    return stats.isFIFO() && (pollPipe(fd) ?? hadSigpipe) && rejectsWrite(fd, '\n');
  });
}

/**
 * Whether poll(2), which Node does not offer, reports that the pipe has no reader. Null without Linux and bash.
 * A write cannot replace it, because after each failed attempt a live reader would get an empty line.
 */
function pollPipe(fd: number): boolean | null {
  if (process.platform !== 'linux') return null;
  const { status } = spawnSync('bash', ['-c', 'read -t 0'], {
    env: { PATH: process.env.PATH },
    stdio: [fd, 'ignore', 'ignore'],
    timeout: POLL_TIMEOUT_MS,
  });
  return status === null ? null : status === 0;
}

function rejectsWrite(fd: number, text: string): boolean {
  try {
    writeSync(fd, text);
    return false;
  } catch (error) {
    return ['EPIPE', 'ECONNRESET'].includes((error as NodeJS.ErrnoException).code ?? '');
  }
}
