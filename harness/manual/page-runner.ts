/** Runs a page's examples from top to bottom in one shell, as a user would. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../support/nodes/port.ts';
import { DEADLINE_MS } from '../support/wait.ts';
import { DocsCheckout } from './docs-checkout.ts';
import { type Example, examplesOf } from './examples.ts';
import { InteractiveShell, isInstalled, type ShellName } from './interactive-shell.ts';
import { isRunnable } from './runnable.ts';

const LONE_SECONDARY = `PORT=$((PORT_BASE + 1)) node src/secondary.ts &
until curl -s 127.0.0.1:$((PORT_BASE + 1))/livez; do sleep 0.1; done`;
/** A command that starts the demo, with any settings before it and any options after it. */
const DEMO = /^(?:\w+=\S* )*replicated-log demo\b(?! --help)/;
/** The command that starts the guide's shop. */
const SHOP = /\bnpm start$/;
/** Stops the shop and then the demo, whose process ids are in `$demo`. */
const STOP_DEMO = 'for pid in $(echo $demo); do kill $pid; wait $pid; done; demo=';
/** Setup commands that a page takes for granted, by the example that needs them. */
const PREREQUISITES: readonly [RegExp, string][] = [
  [/^M=/, '[ -n "$demo" ] || make up'],
  [/event-stream' .*messages/, 'replicated-log append Hello'],
  [/\/replicate /, LONE_SECONDARY],
  [/<lines.txt/, 'echo Hello >lines.txt'],
];

/** Examples that run until they are stopped: tails, watchers and nodes. */
const LONG_RUNNING: readonly RegExp[] = [
  /^for (?:await|\w+ in log\.follow)/m,
  /^curl .*-N | --watch/m,
  /^node examples\/serve-chat/m,
  /^(?:\w+_TOKEN=\S+ )?replicated-log (?:tail|consume |master|secondary|streams )/m,
  /\bsrc\/(?:master|secondary)\.ts(?: &)?$/m,
  / replicated-log (?:master|secondary) &$/m,
];
const isLongRunning = (text: string) => LONG_RUNNING.some((pattern) => pattern.test(text));
/** A command without side effects, which can be repeated until it prints the expected output. */
const READ_ONLY_COMMAND =
  /^(?:health|curl (?:-s )?\S+|curl .*http_code.* -H "Authorization: [^"]+" \S+|grep audit \S+|.* health \| grep \S+)$/;

/**
 * Whether the output matches the page. A problem response is a mismatch unless the page shows a
 * 412 or a 503.
 */
function matchesPage({ text, shown }: Example, lines: readonly string[]): boolean {
  const output = lines.join('\n');
  const isRejected = /^\{"type":"\/problems\//m.test(output);
  if (isRejected && !/412|503/.test(shown.join())) return false;
  if (output === '' && isLongRunning(text)) return false;
  // Many SSE clients expect `data` in every event, so the first event must have it if the log has
  // messages.
  const [first = ''] = output.split('\n\n');
  if (/event-stream'(?!.*last=0)/.test(text) && !/^data: /m.test(first)) return false;
  // A blocked append may print its response before or after the output of the command that unblocks
  // it.
  const ordered = (some: readonly string[]) => (/^make start/.test(text) ? some.toSorted() : some);
  const last = ordered(lines.slice(-shown.length));
  return ordered(shown).every((line, index) => matchesPattern(last[index], line));
}

/** Whether `text` matches `shown`, in which `...` matches anything. */
function matchesPattern(text = '', shown: string): boolean {
  const pieces = shown.split('...').map(RegExp.escape);
  return new RegExp(`^${pieces.join('.*')}$`, 's').test(text);
}

/**
 * Starts the demo in the background, in place of the page's previous cluster. It keeps running for
 * the following examples.
 */
async function startDemo(command: string, shell: InteractiveShell, checkout: DocsCheckout) {
  await shell.run(`${STOP_DEMO}; make down`);
  await shell.run(`${command.replace(/ &$/, '')} &\ndemo=$!`);
  await checkout.untilHealthy();
}

/** Starts the shop in the background, until the demo stops. */
async function startShop(command: string, shell: InteractiveShell, checkout: DocsCheckout) {
  await shell.run(`${command.replace(SHOP, checkout.shopCommand)} &\nshop=$!\ndemo="$shop $demo"`);
  await checkout.untilShopListens();
}

/** Runs an example, and waits until it has printed the output that the page shows. */
async function runExample(example: Example, shell: InteractiveShell, checkout: DocsCheckout) {
  const runsUntilStopped = (command: string) =>
    isLongRunning(example.language === 'sh' ? command : example.text);
  const printed: string[] = [];
  let last = '';
  for (const command of checkout.commandsOf(example)) {
    if (last !== '') printed.push(...shell.lines);
    last = command;
    if (DEMO.test(command) || SHOP.test(command)) {
      await (DEMO.test(command) ? startDemo : startShop)(command, shell, checkout);
      continue;
    }
    if (/\bmake up\b/.test(command)) await shell.run(STOP_DEMO);
    const inBackground = `${command.replace(/ &$/, '')} &\nstarted="$started "$!`;
    const status = await shell.run(runsUntilStopped(command) ? inBackground : command);
    const failure = `${command}\nexits with ${status}\n${shell.lines.join('\n')}`;
    assert(status === 0 || READ_ONLY_COMMAND.test(command), failure);
    if (/^post .* &$/.test(command)) await checkout.untilAppendWaits();
    // An interactive shell drops a SIGTERM that arrives before its job has started.
    if (/^replicated-log streams .*--port /.test(command)) await checkout.untilGatewayIsReady();
  }
  if (/src\/master\.ts|replicated-log master &/.test(example.text)) await checkout.untilHealthy();
  const end = performance.now() + DEADLINE_MS;
  for (let pauseMs = 20; !matchesPage(example, [...printed, ...shell.lines]); pauseMs *= 1.4) {
    if (performance.now() > end) {
      assert.fail(`${example.text}\nprints\n${[...printed, ...shell.lines].join('\n')}`);
    }
    await sleep(pauseMs);
    if (READ_ONLY_COMMAND.test(last)) await shell.run(last);
  }
  if (runsUntilStopped(last)) await shell.run('eval "kill $started; wait $started"');
  await shell.run('started=');
}

/** Whether a test can run the example on this machine. */
export function isRunnableHere(example: Example): boolean {
  return isRunnable(example) && (example.language !== 'python' || isInstalled('python3'));
}

/**
 * Runs the runnable examples in a page's text.
 *
 * @param check receives each example and a function that runs it, which rejects unless the output
 *   matches the page
 */
export async function runPage(
  t: TestContext,
  text: string,
  preferredShell: ShellName,
  check: (example: Example, type: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const port = await freePorts(11);
  const checkout = new DocsCheckout(port);
  t.after(() => checkout.remove());
  const { path, env } = checkout;
  const shell = new InteractiveShell(
    t,
    isInstalled(preferredShell) ? preferredShell : 'sh',
    path,
    env,
  );
  for (const example of examplesOf(text).filter(isRunnableHere)) {
    await check(example, async () => {
      const before = PREREQUISITES.find(([pattern]) => pattern.test(example.text))?.[1];
      if (before !== undefined) assert.equal(await shell.run(before), 0, before);
      await runExample(checkout.localize(example), shell, checkout);
    });
  }
  // The shop saves its read model in the background, which would race with removing the checkout.
  if (examplesOf(text).some((example) => SHOP.test(example.text))) await shell.run(STOP_DEMO);
}
