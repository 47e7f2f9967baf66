/**
 * The names that a program finds at run time still exist: those of the Python package with their
 * signatures, and the exports of each entry point with their members. `types.slow.ts` sees only
 * declarations.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { PYTHON, skip } from '../../harness/python/support.ts';
import { BASELINE, extract, missingHistory } from '../../harness/releases/history.ts';
import { importLibraries, type Libraries } from '../../harness/releases/libraries.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import * as client from '../../src/client.ts';
import * as events from '../../src/events.ts';
import * as postgres from '../../src/postgres.ts';
import * as testing from '../../src/testing.ts';
import { assertCompatible, type Broken } from './guard.ts';

const PACKAGE = 'python/replicated_log';
const LIBRARIES: Libraries = { client, events, postgres, testing };

/** Finds what a program may use of the Python package in the first folder but not of that in the second. */
function comparePython(old: string, now: string): Broken[] {
  const args = ['-B', join(ROOT, 'e2e/compatibility/python-names.py'), old, now];
  return JSON.parse(execFileSync(PYTHON, args, { encoding: 'utf8' }));
}

/** Returns the folder of a new Python package with this source. */
function writePackage(t: TestContext, source: string): string {
  const folder = newDirectory(t);
  writeFileSync(join(folder, '__init__.py'), source);
  return folder;
}

/** The kind of each export, and of each static, inherited or own member of the classes. */
function listExports(libraries: Libraries): Map<string, string> {
  const kinds = new Map<string, string>();
  const addMembers = (owner: string, object: object | null) => {
    if (object === null || object === Object.prototype || object === Function.prototype) return;
    addMembers(owner, Object.getPrototypeOf(object));
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(object)))
      kinds.set(`${owner}.${name}`, typeof value === 'function' ? 'function' : 'property');
  };
  for (const [entry, module] of Object.entries(libraries)) {
    for (const [exported, value] of Object.entries(module)) {
      const name = `${entry}: ${exported}`;
      kinds.set(name, typeof value);
      if (typeof value !== 'function') continue;
      addMembers(name, value);
      addMembers(`${name}.prototype`, value.prototype ?? null);
    }
  }
  const { client, events, postgres } = libraries as Required<Libraries>;
  const log = new client.ReplicatedLogClient({ nodes: ['http://127.0.0.1:8080'] });
  addMembers('a client', log);
  addMembers('an event log', new events.EventLog(log, { placed: events.event() }));
  const pool = { query: () => assert.fail() };
  addMembers('an outbox', new postgres.Outbox(pool, log));
  addMembers('a read model', new postgres.ReadModel(pool, log, { name: 'a', tags: ['a'] }));
  return kinds;
}

describe('the public names', { skip: missingHistory }, () => {
  it('of the JavaScript package include those of the baseline', async () => {
    const now = listExports(LIBRARIES);
    const broken = [...listExports(await importLibraries(BASELINE))]
      .filter(([name, kind]) => now.get(name) !== kind)
      .map(([what]) => ({ what, how: now.has(what) ? `is a ${now.get(what)}` : 'missing' }));
    assertCompatible('exports', broken);
  });

  it('of the Python package include those of the baseline', { skip }, (t) => {
    const baseline = newDirectory(t);
    extract(BASELINE, [PACKAGE], baseline);
    const broken = comparePython(join(baseline, PACKAGE), join(ROOT, PACKAGE));
    assertCompatible('python', broken);
  });
});

it('the comparison of Python packages reports each kind of break', { skip }, (t) => {
  const old = `
GONE, LIMIT, HINTS = 1, 2, {"a": 1}
class Failure(OSError): code = 0
class Log:
    def __init__(self, *nodes): self.nodes = nodes
    def read(self, query, key=None, *, timeout=1, tags=None, **terms): pass`;
  const now = `
LIMIT, HINTS = "2", {}
class Failure(Exception): pass
class Log:
    def __init__(self, *nodes, added=None): pass
    def read(self, first, query, *, key=None, timeout=2): pass`;
  assert.deepEqual(
    comparePython(writePackage(t, old), writePackage(t, now)).map(
      ({ what, how }) => `${what} ${how}`,
    ),
    [
      'GONE missing',
      'LIMIT is a str instead of a int',
      'HINTS lacks the key a',
      'Failure is no OSError',
      'Failure.code missing',
      'Log.read has moved the parameter query',
      'Log.read has moved the parameter key',
      'Log.read has another default for timeout',
      'Log.read lacks the parameter tags',
      'Log.read lacks variadic keyword parameters',
      'Log.read requires the parameter first',
      'Log().nodes missing',
    ],
  );
});
