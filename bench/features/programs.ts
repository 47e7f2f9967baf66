/** Starts the programs of the Python and CLI rows, which exchange lines with this process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { killOnExit } from '../measure/cleanup.ts';
import { ROOT } from '../measure/processes.ts';
import { settings } from '../settings.ts';

/** Its `exited` rejects unless the exit code is 0. The program shares the stderr of this process. */
export function startProgram(command: string, args: readonly string[], env: object = {}) {
  const child = spawn(command, args, {
    cwd: ROOT,
    env: { PATH: settings.path, ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  killOnExit(child);
  const exited = once(child, 'close').then(([code, signal]) => {
    // A program that runs until it is stopped may end by the signal.
    const wasStopped = child.killed && signal === 'SIGTERM';
    if (code !== 0 && !wasStopped)
      throw new Error(`${args.join(' ')} has exited with ${code ?? signal}`);
  });
  return { child, lines: createInterface({ input: child.stdout }), exited };
}
