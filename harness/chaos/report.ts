/** The output of a run: progress lines, the summary table and the violations. */
import { closeSync, mkdtempSync, openSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Append, Consumer, Finding, History } from './history.ts';
import { collectEpochs, coverage, finalLog } from './rules/checker.ts';
import { listBindingPauses } from './rules/schedule-rules.ts';

/** The maximum number of findings printed per name. */
const PRINTED_MAX = 5;

export interface Outcome {
  readonly history: History;
  readonly statusCounts: ReadonlyMap<string, number>;
  readonly counts: ReadonlyMap<string, number>;
  /** How often the nodes logged selected events. */
  readonly events: ReadonlyMap<string, number>;
  /** The longest event loop delay of the test process, in ms. It reveals a busy or slow machine. */
  readonly pauseMs: number;
  /** The longest time to converge after a storm, in ms. */
  readonly convergenceMs: number;
  readonly findings: readonly Finding[];
  readonly logs: string;
}

const startedAt = performance.now();

export function progress(history: History, counts: ReadonlyMap<string, number>): void {
  const { appends, mode, reads } = history;
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  const acknowledged = appends.filter(({ outcome }) => outcome === 'acknowledged').length;
  const faults = [...counts.values()].reduce((sum, count) => sum + count, 0);
  console.log(
    `${String(seconds).padStart(4)} s  ${mode.padEnd(6)}  ${acknowledged} appends acknowledged by ` +
      `${collectEpochs(history).size} successive masters, ${reads.length} reads, ${faults} faults`,
  );
}

/** One column for each outcome. */
export function table(outcomes: readonly Outcome[]): string {
  const columns = outcomes.map((outcome) => new Map(collectFigures(outcome)));
  const names = new Set(columns.flatMap((column) => [...column.keys()]));
  const line = (name: string, values: unknown[]) =>
    name.padEnd(36) + values.map((value) => String(value).padStart(10)).join('');
  return [
    line(
      '',
      outcomes.map(({ history }) => history.mode),
    ),
    ...[...names].map((name) =>
      line(
        name,
        columns.map((column) => column.get(name) ?? 0),
      ),
    ),
  ].join('\n');
}

function collectFigures({
  history,
  statusCounts,
  counts,
  ...outcome
}: Outcome): [string, number][] {
  const { reads, tails, trims, agreements, appends, filteredReads, consumers } = history;
  const conditional = appends.filter(({ unless }) => unless !== undefined);
  const deliveries = consumers.flatMap((consumer) => consumer.deliveries);
  const sum = (name: 'retried' | 'skipped') => consumers.reduce((all, one) => all + one[name], 0);
  const count = (list: (consumer: Consumer) => readonly unknown[]) =>
    consumers.flatMap(list).length;
  const { acknowledged, strict, strictAcrossMasters, lostAsAllowed } = coverage(history);
  const events = tails.flatMap((tail) => tail.received);
  const counted = (what: string, numbers: ReadonlyMap<string, number>) =>
    [...numbers].sort().map(([name, count]): [string, number] => [`${what}: ${name}`, count]);
  return [
    ['appends acknowledged', acknowledged],
    ['  sent in bulk requests', history.appends.filter(wasCoalesced).length],
    ['  required to survive', strict],
    ['  required to survive a new master', strictAcrossMasters],
    ['  lost as the guarantees allow', lostAsAllowed],
    ['conditional appends', conditional.length],
    ['  of them conflicts', conditional.filter(({ outcome }) => outcome === 'conflict').length],
    ['messages in the log', finalLog(history).length],
    ['masters that acknowledged them', collectEpochs(history).size],
    ['pages read', reads.length],
    ['  of them linearizable', reads.filter(({ concern }) => concern === 'linearizable').length],
    ['filtered pages verified', filteredReads.length],
    ['events received by tails', events.length],
    ['  of them resets', events.filter(({ reset }) => reset !== undefined).length],
    ['deliveries to workers', deliveries.length],
    ['  of them acknowledged', deliveries.filter(({ ackedAt }) => ackedAt !== undefined).length],
    [
      '  with an earlier result',
      deliveries.filter(({ result }) => result?.outcome === 'conflict').length,
    ],
    [
      '  of them after delayMs',
      count(({ settings, deliveries }) => (settings.delayMs ? deliveries : [])),
    ],
    ['  of them snoozed', deliveries.filter(({ snooze }) => snooze?.confirmedAt).length],
    ['pauses of consumers', count(({ pauses }) => pauses)],
    ['  required to hold', count((consumer) => listBindingPauses(history, consumer))],
    ['resets of consumers', count(({ resets }) => resets)],
    ['  with new keys', count(({ resets }) => resets.filter(({ hasNewKeys }) => hasNewKeys))],
    ['checkpoints of consumers', count(({ checkpoints }) => checkpoints)],
    ['dead letters retried', sum('retried')],
    ['messages skipped by consumers', sum('skipped')],
    ['completed trims', trims.filter(({ isDone }) => isDone).length],
    ['convergences', agreements.length],
    ['longest convergence, ms', outcome.convergenceMs],
    ['longest event loop delay, ms', outcome.pauseMs],
    ...counted('append responses', statusCounts),
    ...counted('fault', counts),
    ...counted('logged', outcome.events),
  ];
}

function wasCoalesced({ receipts, outcome }: Append): boolean {
  return outcome === 'acknowledged' && receipts.some(({ takenAt }) => takenAt !== undefined);
}

/** Prints the findings by name, and saves the history and the nodes' logs. */
export function report({ history, findings, logs }: Outcome): void {
  for (const name of new Set(findings.map((finding) => finding.name))) {
    const list = findings.filter((finding) => finding.name === name);
    console.error(`\nVIOLATION, ${history.mode}: ${name}, ${list.length} times`);
    for (const { detail } of list.slice(0, PRINTED_MAX)) console.error(`  ${detail}`);
  }
  const directory = mkdtempSync(join(tmpdir(), 'replicated-log-chaos-history-'));
  const file = join(directory, `${history.mode}.ndjson`);
  saveHistory(history, file);
  writeFileSync(join(directory, `${history.mode}.log`), logs);
  console.error(
    `\nThe history is in ${file}; the nodes' last log lines are in the same directory.`,
  );
}

/** Writes one `[field, record]` per line: a long history exceeds the maximum length of a string. */
function saveHistory(history: History, file: string): void {
  const fd = openSync(file, 'w');
  for (const [field, value] of Object.entries({ ...history, final: [...history.final] })) {
    for (const record of Array.isArray(value) ? value : [value])
      writeFileSync(fd, `${JSON.stringify([field, record])}\n`);
  }
  closeSync(fd);
}
