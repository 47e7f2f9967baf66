/**
 * The entry points that users and their pipelines call still exist: the `make` targets and npm scripts
 * that the user's pages name, and the package's exports.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import {
  BASELINE,
  missingHistory,
  releasedPaths,
  releasedText,
} from '../../harness/releases/history.ts';
import { assertCompatible, type Broken } from './guard.ts';

/** The targets of a Makefile, each with the variables that its help text lists. */
function targetsIn(makefile: string): Map<string, string[]> {
  const lines = makefile.matchAll(/^([a-z-]+):.*?(?:## (.*))?$/gm);
  return new Map(
    [...lines].map(([, name = '', help = '']) => [name, help.match(/\b[A-Z_]+(?==)/g) ?? []]),
  );
}

/** The scripts and files that this target would run but that do not exist. */
function missingFor(target: string, scripts: object): string[] {
  // Without `BUN`, make might download Bun just to print its path.
  const args = ['--dry-run', target, 'BUN=bun'];
  const { status, stdout, stderr } = spawnSync('make', args, { cwd: ROOT, encoding: 'utf8' });
  const called = [...stdout.matchAll(/npm run (?:--silent )?([\w:-]+)/g)].map(
    ([, name = '']) => name,
  );
  const files = stdout.match(/^(?:deploy|tools)\/\S+/gm) ?? [];
  return [
    ...(status === 0 ? [] : [stderr]),
    ...called.filter((name) => !(name in scripts)),
    ...files.filter((path) => !existsSync(ROOT + path)),
  ];
}

/** The commands, export conditions and engine requirements of a package.json. */
function namesIn({ bin, exports, engines }: Record<string, object>): string[] {
  const entries = Object.entries(exports ?? {});
  const conditions = entries.flatMap(([path, to]) =>
    typeof to === 'string' ? [path] : Object.keys(to).map((one) => `${path} for ${one}`),
  );
  return [...Object.keys(bin ?? {}), ...conditions, JSON.stringify(engines)];
}

/** The names that follow this command in the baseline's pages for users. */
function listDocumented(command: string): Set<string> {
  const pages = releasedPaths(BASELINE, '.md').filter((page) =>
    /^(?:README|docs\/(?!internals\/))/.test(page),
  );
  const text = pages.map((page) => releasedText(BASELINE, page)).join('\n');
  return new Set(text.match(new RegExp(`(?<=\\b${command} )[a-z-]+`, 'g')));
}

function findBrokenTargets(scripts: object): Broken[] {
  const documented = listDocumented('make');
  const old = [...targetsIn(releasedText(BASELINE, 'Makefile'))].filter(([name]) =>
    documented.has(name),
  );
  assert(old.length > 10);
  const targets = targetsIn(textOf('Makefile'));
  return old.flatMap(([name, variables]) => {
    const now = targets.get(name);
    if (now === undefined) return [{ what: `make ${name}`, how: 'missing' }];
    return [
      ...missingFor(name, scripts).map((how) => ({ what: `make ${name}`, how })),
      ...variables
        .filter((variable) => !now.includes(variable))
        .map((variable) => ({ what: `make ${name} ${variable}=`, how: 'not in the help text' })),
    ];
  });
}

describe("the baseline's entry points", { skip: missingHistory }, () => {
  it('still exist', () => {
    const manifest = JSON.parse(textOf('package.json'));
    const oldManifest = JSON.parse(releasedText(BASELINE, 'package.json'));
    assertCompatible('entry points', [
      ...findBrokenTargets(manifest.scripts),
      ...[...listDocumented('npm'), ...listDocumented('npm run')]
        .filter((name) => name in oldManifest.scripts && !(name in manifest.scripts))
        .map((name) => ({ what: `npm run ${name}`, how: 'missing' })),
      ...namesIn(oldManifest)
        .filter((name) => !namesIn(manifest).includes(name))
        .map((name) => ({ what: `the package, ${name}`, how: 'missing' })),
    ]);
  });
});
