/**
 * A child process that opens a directory and holds its lock until killed. Prints `open`, or the
 * error's exit code.
 */
import { open } from './support.ts';

const [path] = process.argv.slice(2) as [string];
try {
  await open(path);
  process.stdout.write('open\n');
  setInterval(() => {}, 1000);
} catch (error) {
  process.stdout.write(`${(error as { exitCode: number }).exitCode}\n`);
}
