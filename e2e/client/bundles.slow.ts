/** The client as a framework loads it: in several minified bundles, and in a restricted runtime. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildSync } from 'esbuild';
import { ROOT } from '../../harness/manual/pages.ts';
import * as client from '../../src/client.ts';
import * as events from '../../src/events.ts';
import * as testing from '../../src/testing.ts';

const OWN = { ...client, ...events, ...testing };
const [BUNDLE] = buildSync({
  stdin: {
    contents: "export * from './src/client.ts'; export * from './src/events.ts';",
    resolveDir: ROOT,
  },
  bundle: true,
  minify: true,
  format: 'cjs',
  write: false,
}).outputFiles;

function loadCopy(global: object = globalThis): typeof OWN {
  const module = { exports: {} };
  new Function('module', 'globalThis', BUNDLE?.text ?? '')(module, global);
  return module.exports as typeof OWN;
}

function createErrors(copy: typeof OWN) {
  return {
    ProblemError: new copy.ProblemError(400, 'bad-request', ''),
    TrimmedError: new copy.TrimmedError('', {}),
    ConflictError: new copy.ConflictError('', {}),
    NoAnswerError: new copy.NoAnswerError(),
    LogResetError: new copy.LogResetError({ from: 1, logId: 'a', reason: 'cut' }, ''),
    Snooze: new copy.Snooze(1),
    PermanentError: new copy.PermanentError(),
    InvalidEventError: new copy.InvalidEventError(''),
  };
}

/** The names of the exported error classes that match a value. */
function listClasses(value: unknown): string[] {
  return Object.entries(OWN)
    .filter(([, type]) => Object.prototype.isPrototypeOf.call(Error, type))
    .filter(([, type]) => value instanceof (type as ErrorConstructor))
    .map(([name]) => name)
    .sort();
}

describe('instanceof', () => {
  const other = loadCopy();
  const PARENTS: Record<string, string[]> = {
    TrimmedError: ['ProblemError'],
    ConflictError: ['ProblemError'],
    InvalidEventError: ['PermanentError'],
  };

  for (const [name, error] of Object.entries(createErrors(other))) {
    it(`matches the ${name} of another bundle with only that class and its parents`, () => {
      assert.deepEqual(listClasses(error), [name, ...(PARENTS[name] ?? [])].sort());
    });
  }

  it('is tested for every exported error class', () => {
    const exported = Object.entries(OWN).filter(([, type]) =>
      Object.prototype.isPrototypeOf.call(Error, type),
    );
    assert.deepEqual(exported.map(([name]) => name).sort(), Object.keys(createErrors(OWN)).sort());
  });

  it("matches a user's subclass with the parent class of another bundle", () => {
    assert.deepEqual(listClasses(new (class extends other.PermanentError {})()), [
      'PermanentError',
    ]);
  });

  it("matches only its own instances with a user's subclass, even if a sibling has its name", () => {
    const define = () => class PermanentError extends OWN.PermanentError {};
    const [Declined, Expired] = [define(), define()];
    const errors = [Declined, class extends Declined {}, Expired, OWN.PermanentError];
    assert.deepEqual(
      errors.map((type) => new type() instanceof Declined),
      [true, true, false, false],
    );
  });

  it('matches no other value', () => {
    const named = Object.assign(new Error(), { name: 'ConflictError' });
    const values = [null, undefined, 'text', Object.create(null), named, other.Snooze.prototype];
    assert.deepEqual(values.flatMap(listClasses), []);
  });
});

it('the client can be imported where process.getBuiltinModule throws', () => {
  const getBuiltinModule = () => assert.fail('not supported in the edge runtime');
  assert.doesNotThrow(() => loadCopy({ process: { getBuiltinModule } }));
});
