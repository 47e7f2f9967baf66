/**
 * Checks the facts that the documentation repeats from elsewhere: tables, routes, limits, commands
 * and benchmark figures.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RESULT_PAGES } from '../../bench/report/pages.ts';
import { examplesOf } from '../../harness/manual/examples.ts';
import { PAGES, rowsUnder, textOf } from '../../harness/manual/pages.ts';
import { isRunnable } from '../../harness/manual/runnable.ts';
import { PAGES_WITH_TABLES, pageWithTables } from '../../harness/manual/tables.ts';
import { DOCUMENT } from '../../harness/openapi/document.ts';
import { KEY_LENGTH_MAX } from '../../src/lib/protocol/appends/key-rules.ts';
import * as wireLimits from '../../src/lib/protocol/limits.ts';
import { PROBLEMS } from '../../src/lib/protocol/problems.ts';
import * as lineLimits from '../../src/lib/protocol/reads/read-lines.ts';
import * as apiLimits from '../../src/lib/server/api/limits.ts';
import * as readLimits from '../../src/lib/server/api/read/limits.ts';
import { mayTakeOver } from '../../src/lib/server/core/recovery/completeness.ts';
import * as httpLimits from '../../src/lib/server/http/limits.ts';
import * as replicationLimits from '../../src/lib/server/replication/limits.ts';
import { LOG_UNREAD_BYTES_MAX } from '../../src/lib/server/runtime/logging/logger.ts';

const PROTOCOL = textOf('docs/reference/http-api.md');
const LIMITS = textOf('docs/reference/limits.md');
const limits = { ...httpLimits, ...wireLimits, ...replicationLimits, ...apiLimits, ...readLimits };
const IN_SOURCES: Readonly<Record<string, unknown>> = {
  ...limits,
  ...lineLimits,
  LOG_UNREAD_BYTES_MAX,
};
const UNITS = { '': 1, ms: 1, s: 1000, KiB: 1024, MiB: 1024 ** 2 };
/** Limits that the pages state without the name of their constant. */
const LIMITS_IN_PROSE: readonly (readonly [RegExp, number])[] = [
  [/a bulk request \| ([\d,]+) messages/, limits.BATCH_MESSAGES_MAX],
  [/(\d+) printable ASCII/, KEY_LENGTH_MAX],
  [/`linearizable` wait for (\d+) s/, limits.READ_WAIT_MS / 1000],
  [/keep-alive comment every (\d+) s/, limits.TAIL_COMMENT_MS / 1000],
  [/a comment after (\d+) s without/, limits.HEALTH_COMMENT_MS / 1000],
];
/** `name` or `Class.name`, and its source file. */
const FUNCTION = /`(?:(\w+)\.)?(#?\w+)` in `([^`]+\.ts)`/g;

describe('the generated tables', () => {
  for (const page of PAGES_WITH_TABLES) {
    it(`are up to date in ${page}`, () => {
      const { is, should } = pageWithTables(page);
      assert.equal(is, should, 'run `npm run tables`');
    });
  }
});

describe('docs/reference/http-api.md', () => {
  it('lists every problem type with its status', () => {
    const [, section = ''] = PROTOCOL.split('\n## Problems\n');
    const rows = (section.split('\n#')[0] ?? '').matchAll(/^\| (\d{3}[^|]*) \| ([^|]*) \|/gm);
    const listed = [...rows].flatMap(([, statuses = '', names = '']) => {
      return names.split(', ').map((name, at) => {
        const all = statuses.split(', ');
        return [name.replaceAll('`', ''), Number(all[at] ?? all[0])] as const;
      });
    });
    const problems = Object.entries(PROBLEMS).map(([name, [status]]) => [name, status]);
    assert.deepEqual(listed.sort(), problems.sort());
  });

  it('states the same limits as the sources', () => {
    const rows = [...LIMITS.matchAll(/^\| `([A-Z_]+)` \| ([0-9,]+) ?([a-zA-Z]*) \|/gm)];
    assert(rows.length > 10);
    for (const [, name = '', digits = '', unit = ''] of rows) {
      const value = Number(digits.replaceAll(',', '')) * UNITS[unit as keyof typeof UNITS];
      assert.equal(value, IN_SOURCES[name], name);
    }
    for (const [sentence, value] of LIMITS_IN_PROSE) {
      const stated = sentence.exec(LIMITS + PROTOCOL)?.[1];
      assert.equal(Number(stated?.replace(',', '')), value, `${sentence}`);
    }
  });
});

describe('the route', () => {
  for (const path of Object.keys(DOCUMENT.paths)) {
    const page = path.startsWith('/consumers')
      ? 'docs/reference/consumers.md'
      : 'docs/reference/http-api.md';
    it(`${path} is mentioned in ${page}`, () => {
      // A path parameter matches one path segment.
      const pattern = path.replace('.', '\\.').replaceAll(/\{\w+\}/g, '(?:\\w+|$&)');
      assert.match(
        textOf(page).replaceAll(/\$[MS]\b/g, ' '),
        new RegExp(`[ \`"]${pattern}(?=[?"\`\\s])`),
      );
    });
  }
});

describe('the make targets and npm scripts', () => {
  const targets = [...textOf('Makefile').matchAll(/^([a-z-]+):/gm)].map(([, name]) => name);
  const readScripts = (path: string) => JSON.parse(textOf(path)).scripts;
  const scripts = { ...readScripts('package.json'), ...readScripts('examples/sql/package.json') };
  for (const page of PAGES) {
    it(`that ${page} mentions exist`, () => {
      const spans = [...textOf(page).matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code);
      for (const code of [...spans, ...examplesOf(textOf(page)).map(({ text }) => text)]) {
        for (const [, names = ''] of code.matchAll(/(?<![\w-])make((?: [a-z][a-z-]*)+)/g)) {
          for (const name of names.trim().split(' ')) assert(targets.includes(name), code);
        }
        const [, script] = /npm run ([\w:-]+)/.exec(code) ?? [];
        assert(script === undefined || script in scripts, code);
      }
    });
  }
});

describe('docs/internals/recovery.md', () => {
  it('quotes the exact `reason` of a master that waits for s2', () => {
    const [, text = ''] = /^```text\n(.*)\n```$/m.exec(textOf('docs/internals/recovery.md')) ?? [];
    const members = [
      { id: 'master', state: 'responded', logId: null, isComplete: false },
      { id: 's1', state: 'responded', logId: 'L', isComplete: true },
      { id: 's2', state: 'down', logId: null, isComplete: false },
    ] as const;
    assert.deepEqual(mayTakeOver(members, 'L', true), { rule: null, reason: text });
  });
});

describe('docs/tutorial.md', () => {
  const page = 'docs/tutorial.md';
  const steps = textOf(page)
    .split('\n## ')
    .filter((section) => /^\d+\. /.test(section));

  it('shows the output of each numbered step, and the tests run all its commands', () => {
    assert(steps.length > 1);
    for (const step of steps.slice(0, -1)) {
      const examples = examplesOf(step);
      assert(examples.every(isRunnable), `the tests skip a command of step ${step}`);
      assert(
        examples.some(({ shown }) => shown.length > 0),
        `no output in step ${step}`,
      );
    }
  });

  it('maps each part of the course to commands that the linked steps run', () => {
    const rows = rowsUnder(page, 'Course requirements');
    assert(rows.length > 0);
    for (const [, requirement, cell = ''] of rows) {
      const [, number, command = ''] = /^\[step (\d+)\]\(#\1-.+\): `(.+)`$/.exec(cell) ?? [];
      const examples = examplesOf(steps[Number(number) - 1] ?? '');
      assert(
        examples.some(({ text }) => text.includes(command)),
        requirement,
      );
    }
  });

  it('names a function for each requirement of the course', () => {
    for (const [, requirement, , code = ''] of rowsUnder(page, 'Course requirements')) {
      assert(code.match(FUNCTION), requirement);
    }
  });
});

describe('README.md', () => {
  it("quotes the figures of the benchmark, with ours and the peer's from one table", () => {
    const tables = RESULT_PAGES.flatMap((page) => textOf(page).split('\n\n'));
    const rows = rowsUnder('README.md', 'Performance');
    assert(rows.length > 0);
    for (const [name, ours, , theirs] of rows) {
      const hasBoth = (table: string) =>
        [ours, theirs].every((cell) => table.includes(`| ${cell} |`));
      assert(tables.some(hasBoth), name);
    }
  });

  it('shows only steps that the self-check has', () => {
    const steps = textOf('README.md').match(/(?<=^ok {2})[^[\n]*/gm) ?? [];
    assert.equal(steps.length, 8);
    for (const step of steps) assert(textOf('e2e/course/acceptance.ts').includes(step), step);
  });

  it('has a quick start whose examples the tests run and compare with their output', () => {
    const [, start = ''] = textOf('README.md').split('\n## ');
    const examples = examplesOf(start);
    assert(examples.length > 0);
    assert(examples.every((example) => isRunnable(example) && example.shown.length > 0));
  });
});
