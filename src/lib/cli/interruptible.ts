/** Runs work that has locked a directory, and must release it before the process ends. */
import { CommandError, EXIT, note } from './errors.ts';
import type { StatusLine } from './output.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** On a signal, aborts `work`, waits for its end, prints `advice`, and then dies of that signal. */
export async function runUntilSignal<Result>(
  status: StatusLine,
  advice: string,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const abort = new AbortController();
  const { signal } = abort;
  for (const name of SIGNALS) process.once(name, () => abort.abort(name));
  try {
    return await work(signal).finally(() => status.clear());
  } catch (error) {
    if (!signal.aborted) throw error;
    note(advice);
    process.kill(process.pid, signal.reason);
    throw new CommandError('interrupted', EXIT.interrupted);
  }
}
