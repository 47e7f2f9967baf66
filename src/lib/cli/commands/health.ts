/** `replicated-log health`: prints the state of all nodes as a table. */
import { setTimeout as sleep } from 'node:timers/promises';
import { escapeControls, printableJson } from '../../server/runtime/logging/printable.ts';
import { NODES, suggestDemo, TOKEN_NOTE } from '../cluster.ts';
import { type ClusterReport, fetchReport } from '../cluster-report.ts';
import type { NodeRow } from '../cluster-view.ts';
import type { Call, Command } from '../command.ts';
import { EXIT } from '../errors.ts';
import { Output, printResult } from '../output.ts';
import { formatRoom } from '../room-lines.ts';
import { table } from '../table.ts';

/** The pause between polls with `--watch`, in ms. */
const POLL_MS = 500;

export const health: Command = {
  name: 'health',
  summary: 'show the state of each node, and whether appends are accepted',
  operands: '',
  options: {
    watch: { value: null, help: 'keep polling until Ctrl-C, and print each change' },
    ...NODES,
  },
  notes: `STATUS of a secondary or read replica is its status according to the master. LAG is how many messages it is behind. TOKENS is its version of TOKENS_FILE.
Warnings name a log or disk that is four fifths full, each consumer whose oldest unfinished message has used half of the retention, the nodes whose retention, size limits, DEFAULT_W or tokens differ from the master's, an invalid TOKENS_FILE, why a node does not respond, injected partitions, and a log whose time is ahead of the master's clock. ${TOKEN_NOTE}
The exit code is 0 if the cluster accepts appends, otherwise 69. Before it reports an outage, the command retries for 5 s. A restart does not help a full log or disk, so use /livez as a liveness probe.`,

  async run(call) {
    if (call.has('watch')) return watch(call);
    const { responses, report } = await fetchReport(call);
    await printResult(call, report, formatReport(report));
    suggestDemo(call, {
      silent: responses.filter(({ health, isSetupError }) => !health && !isSetupError),
    });
    return report.acceptsAppends ? EXIT.done : EXIT.unavailable;
  },
};

async function watch(call: Call): Promise<never> {
  const output = new Output();
  for (let previous = ''; ; await sleep(POLL_MS)) {
    const { report } = await fetchReport(call);
    // The text has rounded sizes, so that not every write to the disk counts as a change.
    const text = escapeControls(formatReport(report));
    if (text !== previous)
      await output.line(call.isJson ? printableJson(report) : eraseSequence(previous) + text);
    previous = text;
  }
}

/** The ANSI sequence that erases the previous output; empty if stdout is not a terminal. */
function eraseSequence(previous: string): string {
  if (previous === '' || !process.stdout.isTTY) return '';
  const columns = process.stdout.columns || 80;
  const rows = previous.split('\n').map((line) => Math.max(1, Math.ceil(line.length / columns)));
  return `\x1b[${rows.reduce((sum, count) => sum + count)}A\x1b[J`;
}

function formatReport(report: ClusterReport): string {
  const { status, summary, nodes, warnings } = report;
  const hasFile = nodes.some(({ tokensFile }) => tokensFile);
  const addTokens = (row: NodeRow) => {
    const version = row.tokensFile?.version ?? (row.epoch === null ? 'unknown' : 'none');
    return { ...row, tokens: hasFile ? version : null };
  };
  const columns = ['node', 'role', 'status', 'epoch', 'length', 'lag', 'tokens', 'url'] as const;
  const rows = table(nodes.map(addTokens), columns, 'tokens');
  return [
    rows,
    ...formatRoom(report),
    ...nodes.flatMap(damageLines),
    ...nodes.flatMap(diskLines),
    ...nodes.flatMap(staleLines),
    ...warnings.map((warning) => `warning: ${warning}`),
    `${status}: ${summary}`,
  ].join('\n');
}

function damageLines({ node, damaged = [] }: NodeRow): string[] {
  return damaged.map(
    ({ from, to }) => `damaged: ${node} cannot read seq ${from} to ${to} until it is repaired`,
  );
}

function diskLines({ node, diskFull }: NodeRow): string[] {
  return diskFull
    ? [`disk full: ${node} cannot store messages; free space, or trim the log if it has only jobs`]
    : [];
}

function staleLines({ node, stale }: NodeRow): string[] {
  return stale === undefined
    ? []
    : [`stale: reads from ${node} may be out of date: ${stale.reason}`];
}
