/**
 * The `replicated-log` command accepts the invocations of the baseline, and keeps the output that
 * scripts parse.
 */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { BASELINE, missingHistory, releasedProgram } from '../../harness/releases/history.ts';
import { CommandRun, type Ended } from '../../harness/support/command.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { parseCall } from '../../src/lib/cli/command.ts';
import { COMMANDS } from '../../src/lib/cli/main.ts';
import { assertCompatible, type Broken } from './guard.ts';

/** The invocations of a script, in order. */
const CALLS = [
  'append first second --w 3 --wait 60',
  'append third --key k --json',
  'append third --key k',
  'append fourth --w 9',
  'append',
  'read --from 2 --limit 3',
  'read --read-concern majority --json',
  'health',
  'health --json',
  'append -',
];
const INPUT = 'from a pipe\nline by line\n';

/**
 * Reduces output to what a script depends on: lines with numbers masked, and the fields of JSON.
 */
function parsedOutput(output: string): string[] {
  return output.split('\n').flatMap((line) => {
    return line.startsWith('{') ? fieldsOf(JSON.parse(line)) : [line.replaceAll(/\d+/g, 'N')];
  });
}

function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [`${path}, a ${typeof value}`];
  return Object.entries(value).flatMap(([name, part]) => fieldsOf(part, `${path}.${name}`));
}

/** Runs a program with `INPUT` on stdin. */
async function run(
  t: TestContext,
  program: readonly string[],
  call: string,
  env: NodeJS.ProcessEnv = {},
): Promise<Ended> {
  // Other tests provide the coverage, and writing it would take longer than the call.
  const withoutCoverage = { NODE_V8_COVERAGE: '', ...env };
  const started = new CommandRun(t, [...program, ...call.split(' ')], withoutCoverage);
  started.child.stdin?.end(INPUT);
  return started.ended;
}

/** `health` exits with 0 if only a secondary's response is late. Its epoch is then null, or a dash in the table. */
function mayHaveTimedOut({ code, output }: Ended): boolean {
  return code !== 0 || /"epoch":null| Healthy +- /.test(output);
}

/** Runs all calls against a new cluster, and returns the exit code and output of each. */
async function runAll(t: TestContext, program: readonly string[]): Promise<string[][]> {
  // On a busy machine, the default heartbeat timeout could mark a secondary as down.
  const longTimeout = { HEARTBEAT_TIMEOUT_MS: 60_000 };
  const { master, secondaries } = await startCluster(t, { master: longTimeout });
  const REPLICATED_LOG_NODES = [master, ...secondaries].map(({ url }) => url).join();
  const results = [];
  for (const call of CALLS) {
    // On a busy machine a read can time out, but not ten times in a row.
    let tries = call.startsWith('append') ? 1 : 10;
    let ended: Ended;
    do {
      ended = await run(t, program, call, { REPLICATED_LOG_NODES });
      tries -= 1;
    } while (mayHaveTimedOut(ended) && tries > 0);
    results.push([`exit code ${ended.code}`, ...parsedOutput(ended.output)]);
  }
  return results;
}

/** The options in the baseline's help text that the current command rejects. */
async function rejectedOptions(t: TestContext, program: readonly string[]): Promise<Broken[]> {
  const named = async (call: string, name: RegExp) => {
    const { output } = await run(t, program, `${call}--help`);
    return [...output.matchAll(name)].map(([first]) => first.trim());
  };
  const commands = await named('', /^ {2}[a-z]+(?= {2,}\S)/gm);
  assert(commands.length > 5);
  const broken: Broken[] = [];
  for (const name of commands) {
    const command = COMMANDS.find((one) => one.name === name);
    for (const option of await named(`${name} `, /^ {2}--[a-z-]+( [A-Z]+)?/gm)) {
      try {
        assert(command, 'unknown command');
        parseCall(command, option.split(' '));
      } catch (error) {
        const how = (error as Error).message;
        broken.push({ what: `replicated-log ${name} ${option}`, how });
      }
    }
  }
  return broken;
}

it('the command keeps its options, exit codes and output', { skip: missingHistory }, async (t) => {
  const program = [process.execPath, await releasedProgram(BASELINE, 'cli')];
  const before = await runAll(t, program);
  const after = await runAll(t, programOf('cli').command);
  const changed = CALLS.flatMap((call, index) => {
    const lost = before[index]?.filter((part) => !after[index]?.includes(part)) ?? [];
    const how = `without ${lost.join('; ')}`;
    return lost.length > 0 ? [{ what: `replicated-log '${call}'`, how }] : [];
  });
  assertCompatible('command', [...(await rejectedOptions(t, program)), ...changed]);
});
