/**
 * The metrics and log events of the baseline still exist, because dashboards and alerts depend on
 * them.
 */
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { BASELINE, missingHistory } from '../../harness/releases/history.ts';
import type { LogLine } from '../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { assertCompatible } from './guard.ts';
import { runScenario, type Telemetry } from './scenario.ts';

const ROUNDS = 3;

/** Everything that a query can select: each metric with its type, and with each of its labels. */
function queriedIn(pages: readonly string[]): string[] {
  const lines = pages.flatMap((page) => page.split('\n'));
  return lines.flatMap((line) => {
    const [, typed] = /^# TYPE (.*)/.exec(line) ?? [];
    const [, name, labels = ''] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? [];
    const all = labels.match(/\w+="[^"]*"/g) ?? [];
    // The version label differs between releases.
    const series = all
      .filter((label) => !label.startsWith('version='))
      .map((label) => `${name}{${label}}`);
    return typed === undefined ? series : [typed];
  });
}

/**
 * Everything that a log filter can select: the event, its level, and its fields with their types.
 */
function filteredIn({ event, ...line }: LogLine): string[] {
  const fields = Object.entries(line).flatMap(([name, value]) => {
    return name === 'level' ? [`level ${value}`] : [name, `${name}, a ${typeof value}`];
  });
  return [event, ...fields.map((field) => `${event} with ${field}`)];
}

/** The properties that all log lines of one event share. */
function alwaysIn(lines: readonly LogLine[]): string[] {
  const [first = [], ...others] = lines.map(filteredIn);
  return first.filter((fact) => others.every((one) => one.includes(fact)));
}

const SOURCES = readdirSync(`${ROOT}src/lib`, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => textOf(`src/lib/${name}`));

/** Whether the sources contain the event. Not every event occurs in every run. */
function isKnown(event: string): boolean {
  return SOURCES.some((source) => source.includes(`'${event}'`));
}

/** The metrics and log properties of the baseline that the current nodes did not emit. */
function missingFrom({ metrics, logs }: Telemetry, emitted: ReadonlySet<string>): string[] {
  const events = [...new Set(logs.map(({ event }) => event))];
  const checked = events.filter((event) => emitted.has(event) || !isKnown(event));
  const facts = checked.flatMap((event) => alwaysIn(logs.filter((line) => line.event === event)));
  return [...new Set([...queriedIn(metrics), ...facts])].filter((one) => !emitted.has(one));
}

describe('metrics and log events', { skip: missingHistory }, () => {
  it('keep their names, labels, levels and fields', async (t) => {
    const emitted = new Set<string>();
    const runCurrent = async () => {
      const { metrics, logs } = await runScenario(t, null);
      for (const one of [...queriedIn(metrics), ...logs.flatMap(filteredIn)]) emitted.add(one);
    };
    await runCurrent();
    const baseline = await OldRelease.of(t, BASELINE);
    let lost = missingFrom(await runScenario(t, baseline), emitted);
    // A busy machine causes extra events, but not in every round.
    for (let round = 1; round < ROUNDS && lost.length > 0; round += 1) {
      await runCurrent();
      const again = missingFrom(await runScenario(t, baseline), emitted);
      lost = lost.filter((one) => again.includes(one));
    }
    assertCompatible(
      'metrics and logs',
      lost.map((what) => ({ what, how: 'not emitted' })),
    );
  });
});
