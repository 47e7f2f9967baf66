/**
 * The metrics and log events of each release still exist, because dashboards and alerts depend on
 * them.
 */
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROOT, textOf } from '../docs/pages.ts';
import type { LogLine } from '../support/node-process.ts';
import { missing, OldRelease, RELEASES } from '../support/old-release.ts';
import { assertKept } from './guard.ts';
import { play, type Told } from './story.ts';

const ROUNDS = 3;

/** Everything that a query can select: each metric with its type, and with each of its labels. */
function queriedIn(pages: readonly string[]): string[] {
  const lines = pages.flatMap((page) => page.split('\n'));
  return lines.flatMap((line) => {
    const [, typed] = /^# TYPE (.*)/.exec(line) ?? [];
    const [, name, labels = ''] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? [];
    const all = labels.match(/\w+="[^"]*"/g) ?? [];
    // The version label differs between releases.
    const told = all
      .filter((label) => !label.startsWith('version='))
      .map((label) => `${name}{${label}}`);
    return typed === undefined ? told : [typed];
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

/** Whether the sources contain the event. Not every event occurs in every run. */
function isKnown(event: string): boolean {
  const names = readdirSync(`${ROOT}src/lib`, { recursive: true, encoding: 'utf8' });
  const sources = names.filter((name) => name.endsWith('.ts'));
  return sources.some((name) => textOf(`src/lib/${name}`).includes(`'${event}'`));
}

/** The metrics and log properties of a release that the current nodes did not emit. */
function goneFrom({ metrics, logs }: Told, told: ReadonlySet<string>): string[] {
  const events = [...new Set(logs.map(({ event }) => event))];
  const judged = events.filter((event) => told.has(event) || !isKnown(event));
  const facts = judged.flatMap((event) => alwaysIn(logs.filter((line) => line.event === event)));
  return [...new Set([...queriedIn(metrics), ...facts])].filter((one) => !told.has(one));
}

describe('metrics and log events', { skip: missing }, () => {
  it('keep their names, labels, levels and fields', async (t) => {
    const told = new Set<string>();
    const playToday = async () => {
      const { metrics, logs } = await play(t, null);
      for (const one of [...queriedIn(metrics), ...logs.flatMap(filteredIn)]) told.add(one);
    };
    await playToday();
    for (const release of RELEASES) {
      await t.test(`of ${release}`, async (t) => {
        const nodes = await OldRelease.of(t, release);
        let gone = goneFrom(await play(t, nodes), told);
        // A busy machine causes extra events, but not in every round.
        for (let round = 1; round < ROUNDS && gone.length > 0; round += 1) {
          await playToday();
          const again = goneFrom(await play(t, nodes), told);
          gone = gone.filter((one) => again.includes(one));
        }
        assertKept(
          release,
          'metrics and logs',
          gone.map((what) => ({ what: `telemetry: ${what}`, how: 'no longer emitted' })),
        );
      });
    }
  });
});
