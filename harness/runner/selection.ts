/**
 * Which test files each part of the suite runs. A file's name shows its tier:
 *
 *     x.test.ts           `make test`, CI and the release check
 *     x.slow.test.ts      CI and the release check
 *     x.release.test.ts   only the release check
 *
 * The lists contain path prefixes.
 */
import { readdirSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';

/** The unit tests of the deterministic rules, which must cover them completely. */
const CORE = [
  'test/lib/protocol/consumers/',
  'test/lib/protocol/encoding/',
  'test/lib/protocol/reads/',
  'test/lib/protocol/tags/',
  'test/lib/server/consumers/',
  'test/lib/server/core/',
  'test/lib/server/replication/backup-rules.',
];

/** Files without sockets and real timers. If one fails only sometimes, a rerun would hide a bug. */
const DETERMINISTIC = [
  ...CORE,
  'test/harness/chaos/rules/',
  'test/lib/server/wire/',
  'test/harness/mutants/',
  'test/harness/simulator/',
];

/** The steps of `make release-check` that run test files. A file is in the first that matches. */
const AREAS = {
  simulations: ['test/harness/simulator/'],
  releases: ['test/harness/releases/'],
  docker: ['e2e/deployment/docker.', 'e2e/deployment/starts/compose.'],
  swarm: ['e2e/deployment/starts/swarm.'],
  soak: ['e2e/deployment/docker-variants.', 'e2e/package/git-address.'],
  storage: ['test/lib/server/storage/', 'test/cluster/', 'e2e/backup/'],
  compatibility: ['e2e/compatibility/', 'e2e/compatibility/upgrades/'],
  clients: ['test/client/', 'e2e/cli/', 'e2e/start-log/'],
  processes: ['test/', 'e2e/streams/'],
  browser: ['e2e/web-ui/'],
  manual: ['test/docs/', 'e2e/course/'],
  deployment: ['test/deploy/'],
  neighbours: ['test/neighbours/'],
  platforms: ['e2e/platforms/'],
  units: ['test/'],
};
type Area = keyof typeof AREAS;

/** Their slow files run apart from others: they keep all cores busy, or add a network, which fails a browser's requests. */
const EXCLUSIVE: readonly Area[] = ['simulations', 'releases', 'docker', 'soak', 'swarm'];

/** `make test-all` runs these without coverage, because other tests cover the same lines. */
const UNCOUNTED = /^test\/(compatibility|deploy|docs|neighbours|platforms)\//;

/** The selections across areas. */
const PARTS = {
  quick: isQuick,
  gate: (file) => file.endsWith('.slow.test.ts') && !isExclusive(file),
  core: (file) => isListed(file, CORE),
  'quick-without-core': (file) => isQuick(file) && !isListed(file, CORE),
  counted: (file) => !UNCOUNTED.test(file) && !isExclusive(file),
  uncounted: (file) => UNCOUNTED.test(file) && !isExclusive(file),
} satisfies Record<string, (file: string) => boolean>;
type Part = keyof typeof PARTS | Area;
/** The argument of `npm test` that selects a part. */
type Flag = `--${Part}`;

/** The files that the arguments of `npm test` select. Throws for an unknown part or a path without tests. */
export function resolveArguments(args: readonly string[]): string[] {
  if (args.length === 0) return selectFiles('--quick');
  return [...new Set(args.flatMap(resolveArgument))];
}

function resolveArgument(argument: string): string[] {
  const flags = Object.keys({ ...PARTS, ...AREAS }).map((part) => `--${part}`);
  if (flags.includes(argument)) return selectFiles(argument as Flag);
  const stats = statSync(argument, { throwIfNoEntry: false });
  if (stats?.isFile()) return [normalizePath(argument)];
  const files = stats === undefined ? [] : listTests(argument);
  if (files.length > 0) return files;
  throw new Error(
    `'${argument}' has no tests; name a file, a folder, or one of ${flags.join(' ')}`,
  );
}

export function selectFiles(flag: Flag): string[] {
  const part = flag.slice('--'.length);
  const all = listTests('test');
  if (part in PARTS) return all.filter(PARTS[part as keyof typeof PARTS]);
  return all.filter((file) => findArea(file) === part);
}

/** The releases' tests are not rerun as a whole, because they rerun single files themselves. */
export function mayRerun(file: string): boolean {
  return !isListed(file, DETERMINISTIC) && findArea(file) !== 'releases';
}

export function findArea(file: string): Area {
  const area = (Object.keys(AREAS) as Area[]).find((name) => isListed(file, AREAS[name]));
  return area === undefined || (EXCLUSIVE.includes(area) && isQuick(file)) ? 'units' : area;
}

function listTests(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const tests = names.filter((name) => name.endsWith('.test.ts'));
  return tests.map((name) => normalizePath(join(folder, name))).sort();
}

/** The form of the lists above, on every OS. */
function normalizePath(path: string): string {
  return relative('', path).replaceAll(sep, '/');
}

function isQuick(file: string): boolean {
  return !/\.(slow|release)\.test\.ts$/.test(file);
}

function isExclusive(file: string): boolean {
  return EXCLUSIVE.includes(findArea(file));
}

function isListed(file: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => file.startsWith(prefix));
}
