/** Runs the manual's programs with a lagging secondary first in `nodes`. Their output must not change. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type Example, examplesOf } from '../../harness/manual/examples.ts';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { runPage } from '../../harness/manual/page-runner.ts';
import { PAGES, ROOT, textOf } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { setFaults } from '../../harness/support/http/client.ts';
import { startElected } from '../../harness/support/nodes/local.ts';
import { EventLog, event } from '../../src/events.ts';

/** The other pages run only in depth. */
const GATE_PAGES = ['docs/build/events.md'];
const FAULTS = { delayMs: 500 };
const DELAY_S1 = `curl -fs -o /dev/null -X PUT 127.0.0.1:8081/faults -H 'content-type: application/json' -d '${JSON.stringify(FAULTS)}'`;
const NODE_LIST = /8080['"], \S*8081/;

/** The arguments of each program in `examples/`, and the end of its output. */
const EXAMPLES: [file: string, args: string[], output: RegExp][] = [
  ['read-your-writes.ts', [], /(?:\w+ shows 'mine' at seq 1\n){3}$/],
  ['survive-restart.ts', ['--count', '3'], /3 in the log, each once, in order\n$/],
  ['webhooks.ts', [], /paid\nreplaying ann\n.ann received created\n.ann received paid\n$/],
];

const formatBlock = (language: string, text: string) => `\`\`\`${language}\n${text}\n\`\`\`\n\n`;
const formatExample = ({ language, text, shown }: Example) =>
  formatBlock(language, text) + (shown.length > 0 ? formatBlock('text', shown.join('\n')) : '');

/** A member forwards appends, so a client has no reason to leave it, unlike a fixed master's secondary. */
async function startLaggingNodes(t: TestContext) {
  const [, master, lagging, other] = await startElected(t, { FAULT_INJECTION: true });
  await setFaults(lagging, FAULTS);
  return [lagging, master, other];
}

describe('with a lagging secondary first', { concurrency: 2 }, () => {
  for (const page of isInDepth ? PAGES : GATE_PAGES) {
    const programs = examplesOf(textOf(page)).filter(
      ({ language, text }) => language !== 'sh' && text.match(NODE_LIST),
    );
    if (programs.length === 0 && !GATE_PAGES.includes(page)) continue;
    it(`the programs of ${page} print the same`, async (t) => {
      assert(programs.length > 0);
      const ports = (await startLaggingNodes(t)).map(({ port }) => port);
      const text = programs
        .map(formatExample)
        .join('')
        .replaceAll(/\b808([012])\b/g, (_, index) => `${ports[index]}`);
      await runPage(t, text, 'sh', (_, run) => run());
    });
  }

  it("the history of docs/build/jobs.md has the client's newest job", async (t) => {
    const log = clientOf(await startLaggingNodes(t));
    const events = new EventLog(log, { sent: event(() => ['tenant:acme']) });
    const code = findExcerpt('docs/build/jobs.md', 'Show a history');
    await events.append({ type: 'sent' });
    assert.equal((await runCode(code, { events }, "readHistory('acme')")).length, 1);
  });

  if (!isInDepth) return;

  it("the guide's shop responds the same", (t) => {
    // With the demo's default of `all`, an append would wait until the lag is over.
    const text = textOf('docs/build/guide.md')
      .replaceAll(/^.*replicated-log demo$/gm, `DEFAULT_W=majority $&\n${DELAY_S1}`)
      .replaceAll('8080,8081', '8081,8080');
    return runPage(t, text, 'sh', (_, run) => run());
  });

  for (const [file, args, output] of EXAMPLES) {
    it(`examples/${file} prints the same`, async (t) => {
      const NODES = (await startLaggingNodes(t)).map(({ url }) => url).join();
      const command = [process.execPath, '--import', 'tsx', `${ROOT}examples/${file}`, ...args];
      assert.match(await new CommandRun(t, command, { NODES }).succeeded(), output);
    });
  }
});
