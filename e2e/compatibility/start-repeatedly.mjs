/**
 * Starts a bundled node once for each environment in the JSON array on stdin, and writes
 * `exit <code>` to stderr after each. All starts share this process, which saves most of their
 * time, so each environment must make the node exit at once.
 *
 *     node start-repeatedly.mjs PROGRAM
 */
import { writeSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';

class Exit extends Error {}

const program = pathToFileURL(process.argv.pop());
const { exit } = process;
process.exit = (code) => {
  throw new Exit(`exit ${code}`);
};

for (const [index, environment] of (await json(process.stdin)).entries()) {
  process.env = environment;
  try {
    // The query makes Node evaluate the module again.
    await import(`${program}?${index}`);
    writeSync(2, 'the node has started\n');
    exit(1);
  } catch (error) {
    if (!(error instanceof Exit)) throw error;
    process.stderr.write(`${error.message}\n`);
  }
}
