/** What people watch of their nodes is still told: the metrics of a release, and the events in its logs. */
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROOT, textOf } from '../docs/pages.ts';
import type { LogLine } from '../support/node-process.ts';
import { missing, OldRelease, RELEASES } from '../support/old-release.ts';
import { assertKept } from './guard.ts';
import { play, type Told } from './story.ts';

const ROUNDS = 3;

/** All that a query can name: each metric with its type, and with each of its labels. */
function queriedIn(pages: readonly string[]): string[] {
  const lines = pages.flatMap((page) => page.split('\n'));
  return lines.flatMap((line) => {
    const [, typed] = /^# TYPE (.*)/.exec(line) ?? [];
    const [, name, labels = ''] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? [];
    const all = labels.match(/\w+="[^"]*"/g) ?? [];
    // Every release has another version.
    const told = all
      .filter((label) => !label.startsWith('version='))
      .map((label) => `${name}{${label}}`);
    return typed === undefined ? told : [typed];
  });
}

/** What a filter can name in a line of a log: the event, its level, and its fields with their types. */
function filteredIn({ event, ...line }: LogLine): string[] {
  const fields = Object.entries(line).flatMap(([name, value]) => {
    return name === 'level' ? [`level ${value}`] : [name, `${name}, a ${typeof value}`];
  });
  return [event, ...fields.map((field) => `${event} with ${field}`)];
}

/** What all lines of an event have. */
function alwaysIn(lines: readonly LogLine[]): string[] {
  const [first = [], ...others] = lines.map(filteredIn);
  return first.filter((fact) => others.every((one) => one.includes(fact)));
}

/** Whether nodes can log the event: not each comes in every story. */
function isKnown(event: string): boolean {
  const names = readdirSync(`${ROOT}src/lib`, { recursive: true, encoding: 'utf8' });
  const sources = names.filter((name) => name.endsWith('.ts'));
  return sources.some((name) => textOf(`src/lib/${name}`).includes(`'${event}'`));
}

/** What the nodes of a release told that can be watched, and that those of today have not told. */
function goneFrom({ metrics, logs }: Told, told: ReadonlySet<string>): string[] {
  const events = [...new Set(logs.map(({ event }) => event))];
  const judged = events.filter((event) => told.has(event) || !isKnown(event));
  const facts = judged.flatMap((event) => alwaysIn(logs.filter((line) => line.event === event)));
  return [...new Set([...queriedIn(metrics), ...facts])].filter((one) => !told.has(one));
}

describe('what is watched of nodes', { skip: missing }, () => {
  it('is told by those of today', async (t) => {
    const told = new Set<string>();
    const playToday = async () => {
      const { metrics, logs } = await play(t, null);
      for (const one of [...queriedIn(metrics), ...logs.flatMap(filteredIn)]) told.add(one);
    };
    await playToday();
    for (const release of RELEASES) {
      await t.test(`as by ${release}`, async (t) => {
        const nodes = await OldRelease.of(t, release);
        let gone = goneFrom(await play(t, nodes), told);
        // On a busy machine more happens than the story says, but not each time.
        for (let round = 1; round < ROUNDS && gone.length > 0; round += 1) {
          await playToday();
          const again = goneFrom(await play(t, nodes), told);
          gone = gone.filter((one) => again.includes(one));
        }
        assertKept(
          release,
          'metrics and logs',
          gone.map((what) => ({ what: `watched: ${what}`, how: 'nobody tells it' })),
        );
      });
    }
  });
});
