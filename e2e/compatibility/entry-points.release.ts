/**
 * The entry points that users and their pipelines call still exist: `make` targets, npm scripts and
 * package exports.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { missingHistory, RELEASES, releasedText } from '../../harness/releases/history.ts';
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

describe('make targets, npm scripts and package exports', { skip: missingHistory }, () => {
  const targets = targetsIn(textOf('Makefile'));
  const manifest = JSON.parse(textOf('package.json'));

  for (const release of RELEASES) {
    it(`include all those of ${release}`, () => {
      const broken: Broken[] = [];
      const old = targetsIn(releasedText(release, 'Makefile'));
      assert(old.size > 20);
      for (const [name, variables] of old) {
        const now = targets.get(name);
        if (now === undefined) broken.push({ what: `make ${name}`, how: 'missing' });
        for (const how of missingFor(name, manifest.scripts))
          broken.push({ what: `make ${name}`, how });
        for (const variable of variables.filter((one) => !now?.includes(one))) {
          broken.push({ what: `make ${name} ${variable}=`, how: 'not in the help text' });
        }
      }
      const { scripts, ...releasedManifest } = JSON.parse(releasedText(release, 'package.json'));
      for (const name of Object.keys(scripts).filter((one) => !(one in manifest.scripts))) {
        broken.push({ what: `npm run ${name}`, how: 'missing' });
      }
      for (const name of namesIn(releasedManifest).filter(
        (one) => !namesIn(manifest).includes(one),
      )) {
        broken.push({ what: `the package, ${name}`, how: 'missing' });
      }
      assertCompatible(release, 'clone', broken);
    });
  }
});
