/**
 * Runs compiled test files, each in its own process, and prints one JSON line per file with its
 * failures.
 *
 *     node run-files.mjs FILE...
 */
import { availableParallelism } from 'node:os';
import { basename } from 'node:path';
import { run } from 'node:test';
import { inspect } from 'node:util';
import { endTogether } from '../runner/end-together.mjs';

await endTogether();

/** Ends a file that hangs. The backup procedures can take five minutes beside other files. */
const FILE_MS_MAX = 600_000;
/** How many trailing characters of stderr are reported with a failure. */
const STDERR_MAX = 1000;

/** The message of an error. Node's own messages for assertions vary by version, so those are rebuilt from the operands. */
function messageOf(error) {
  const { generatedMessage, operator, actual, expected, message } = error;
  if (!generatedMessage || operator === undefined) return message ?? `${error}`;
  const format = (value) => inspect(value, { depth: 8, compact: true, breakLength: Infinity });
  return `${operator}: expected ${format(expected)}, got ${format(actual)}`;
}

/** The lines of the test file's source in the stack of an error, innermost first. */
function linesOf(error, file) {
  const frames = `${error?.stack}`.matchAll(/^ +at .*\/([^/]+)\.ts:(\d+):\d+\)?$/gm);
  return [...frames].filter(([, name]) => name === basename(file, '.js')).map((frame) => frame[2]);
}

async function runFile(file) {
  const path = [];
  const failures = [];
  let stderr = '';
  for await (const { type, data } of run({ files: [file], timeout: FILE_MS_MAX })) {
    if (type === 'test:start') path.splice(data.nesting, path.length, data.name);
    if (type === 'test:stderr') stderr = `${stderr}${data.message}`.slice(-STDERR_MAX);
    if (type !== 'test:fail' || data.todo !== undefined) continue;
    const { failureType, cause } = data.details.error;
    if (failureType === 'subtestsFailed') continue;
    // The outermost name is the file's, if the process itself has failed.
    const name = [...path.slice(0, data.nesting), data.name].join(' > ').replace(file, '');
    const lines = linesOf(cause, file);
    const location = lines.length === 0 ? '' : `line ${lines.join(', ')}: `;
    failures.push({ name, reason: location + messageOf(cause ?? failureType), stderr });
  }
  console.log(JSON.stringify({ file, failures }));
}

const files = process.argv.slice(2);

async function lane() {
  while (files.length > 0) await runFile(files.shift());
}

// Tests wait more than they compute.
await Promise.all(Array.from({ length: availableParallelism() + 2 }, lane));
