/** `replicated-log health`: prints the state of all nodes as a table. */
import { setTimeout as sleep } from 'node:timers/promises';
import { escapeControls, printableJson } from '../../runtime/printable.ts';
import { adviseDemo, askAll, NODES } from '../cluster.ts';
import { type ClusterView, viewOf } from '../cluster-view.ts';
import type { Call, Command } from '../command.ts';
import { EXIT } from '../failures.ts';
import { Output, printResult } from '../output.ts';
import { endWithReader } from '../stdout-reader.ts';
import { table } from '../table.ts';

/** The pause between polls with `--watch`, in ms. */
const PAUSE_MS = 500;

export const health: Command = {
  name: 'health',
  summary: 'show the state of each node, and whether appends are accepted',
  operands: '',
  options: {
    watch: { value: null, help: 'keep polling until Ctrl-C, and print each change' },
    ...NODES,
  },
  notes: `STATUS of a secondary or read replica is its status according to the master. LAG is how many messages it is behind.
The exit code is 0 if the cluster accepts appends, otherwise 69.`,

  async run(call) {
    endWithReader();
    if (call.has('watch')) return watch(call);
    const answers = await askAll(call);
    const view = viewOf(answers);
    await printResult(call, view, inWords(view));
    adviseDemo(call, { silent: answers.filter(({ health }) => health === null) });
    return ['ok', 'degraded', 'known-master'].includes(view.status) ? EXIT.done : EXIT.unavailable;
  },
};

async function watch(call: Call): Promise<never> {
  const output = new Output();
  for (let before = ''; ; await sleep(PAUSE_MS)) {
    const view = viewOf(await askAll(call));
    const text = call.isJson ? printableJson(view) : escapeControls(inWords(view));
    if (text !== before) await output.line(call.isJson ? text : replacing(before) + text);
    before = text;
  }
}

/** The ANSI sequence that erases the previous output; empty if stdout is not a terminal. */
function replacing(before: string): string {
  if (before === '' || !process.stdout.isTTY) return '';
  const columns = process.stdout.columns || 80;
  const rows = before.split('\n').map((line) => Math.max(1, Math.ceil(line.length / columns)));
  return `\x1b[${rows.reduce((sum, count) => sum + count)}A\x1b[J`;
}

function inWords({ status, summary, nodes }: ClusterView): string {
  const rows = table(nodes, ['node', 'role', 'status', 'epoch', 'length', 'lag', 'url']);
  return `${rows}\n${status}: ${summary}`;
}
