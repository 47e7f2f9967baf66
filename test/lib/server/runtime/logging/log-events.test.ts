/**
 * Every log event in the sources has a well-formed name and fields, and every documented event
 * exists.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';

const SOURCES = join(import.meta.dirname, '../../../../../src/lib/server/');
/** The folders whose events a node logs. */
const NODE_FOLDERS = ['api', 'core', 'http', 'replication', 'runtime', 'storage'];
/**
 * Matches `event: 'name'`, or the name passed to a logger method or `frameEvent`, and the fields
 * object that follows.
 */
const EVENT =
  /(?:\bevent: |\bframeEvent\(frame, |\b[lL]ogger\.(?:debug|info|warn|error|announce|audit|log)(?:\?\.)?\((?:level, )?)'([^']+)'(?:, (?:fields: )?\{([^}]*)\})?/g;

/** Finds the log events in the sources, each with the names of its inline fields. */
function eventsInSources(): Map<string, string[]> {
  const files = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' });
  const isNodeSource = (file: string) =>
    file.endsWith('.ts') && NODE_FOLDERS.includes(file.split('/')[0] ?? '');
  const events = new Map<string, string[]>();
  for (const file of files.filter(isNodeSource)) {
    const text = readFileSync(join(SOURCES, file), 'utf8');
    for (const [, event = '', fields = ''] of text.matchAll(EVENT)) {
      const names = [...fields.matchAll(/(?:^|,)\s*(\w+)/g)].map(([, name = '']) => name);
      events.set(event, [...(events.get(event) ?? []), ...names]);
    }
  }
  return events;
}

describe('log events', () => {
  const events = eventsInSources();

  it('are found by the source scan (more than 35)', () => {
    for (const event of ['listening', 'log-loaded', 'recovered', 'certificate-refused', 'append']) {
      assert(events.has(event), event);
    }
    assert(events.size > 35, `${events.size} events`);
  });

  it('include every event in docs/internals/tracing.md', () => {
    const text = readFileSync(join(SOURCES, '../../../docs/internals/tracing.md'), 'utf8');
    const rows = text.match(/^\| `[^|]+\| (?:master|secondary) \|/gm) ?? [];
    const explained = rows.flatMap((row) => row.match(/(?<=`)[a-z-]+(?=`)/g) ?? []);
    assert(explained.length > 5);
    for (const event of explained) assert(events.has(event), event);
  });

  it('have kebab-case names, and no field called time, level, node or event', () => {
    for (const [event, names] of events) {
      assert.match(event, /^[a-z]+(-[a-z]+)*$/);
      for (const name of names) {
        assert(
          !['time', 'level', 'node', 'event'].includes(name),
          `${event} overwrites the field ${name}`,
        );
      }
    }
  });
});
