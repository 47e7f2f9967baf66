/** Runs shell commands in a pseudo-terminal, as a user would. */
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

/** The reason to skip tests that need a pseudo-terminal; false if one is available. */
export const noTerminal =
  spawnSync('script', ['-qec', 'true', '/dev/null']).status === 0
    ? false
    : 'script (util-linux) is not installed';

/** Runs a command in a pseudo-terminal and returns its output. Rejects if the command fails. */
export async function runInTerminal(
  command: string,
  { cwd, env }: { readonly cwd: string; readonly env: NodeJS.ProcessEnv },
): Promise<string> {
  const options = { cwd, env: { TERM: 'xterm', ...env }, maxBuffer: 64 * 1024 * 1024 };
  const running = promisify(execFile)('script', ['-qec', command, '/dev/null'], options);
  running.child.stdin?.end();
  const { stdout } = await running.catch((error) => {
    throw new Error(`${command}\n${error.stdout}${error.stderr}`);
  });
  return stdout.replaceAll('\r\n', '\n');
}
