/** Which test files each part of the suite runs, and how. The lists contain path prefixes. */
import { readdirSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { findGateGroup, RELEASE_ONLY } from './gate.ts';

/** They run on a virtual clock and keep all cores busy, so they have a step of their own. */
const LONG_SIMULATIONS = [
  'test/simulator/delays.test.ts',
  'test/simulator/exhaustive.test.ts',
  'test/simulator/elections/small/',
  'test/simulator/seeds.test.ts',
  'test/simulator/workloads.test.ts',
];

/** Left out of `make test`, besides `RELEASE_ONLY`: tests that start many processes or a browser, or that try many cases. */
const SLOW = [
  'test/browser/',
  'test/client/append/calls.test.ts',
  'test/client/append/order.test.ts',
  'test/client/cluster.test.ts',
  'test/client/consume/reset.test.ts',
  'test/client/consume/consume.test.ts',
  'test/client/consume/rates.test.ts',
  'test/client/consume/turns.test.ts',
  'test/client/events/final-failure',
  'test/client/events/schedule-faults.test.ts',
  'test/client/events/schedule.test.ts',
  'test/client/events/work.test.ts',
  'test/client/read/before.test.ts',
  'test/client/python/consume.test.ts',
  'test/client/python/python.test.ts',
  'test/client/tags.test.ts',
  'test/client/routing/unreachable-master.test.ts',
  'test/client/workers/',
  'test/compatibility/',
  'test/deploy/',
  'test/docs/commands.test.ts',
  'test/docs/production-year.test.ts',
  'test/docs/production.test.ts',
  'test/fuzz/fuzz.test.ts',
  'test/lib/api/consumers.test.ts',
  'test/lib/api/forwarding.test.ts',
  'test/lib/api/pull-stream.test.ts',
  'test/lib/api/read/identical-reads.test.ts',
  'test/lib/http/server/server.test.ts',
  'test/lib/storage/io-errors.test.ts',
  'test/lib/storage/model.test.ts',
  'test/lib/storage/power-failure.test.ts',
  'test/lib/storage/torn.test.ts',
  'test/lib/ui/curl.test.ts',
  'test/lib/wire/fast-path.test.ts',
  'test/neighbours/',
  'test/openapi/description.test.ts',
  'test/openapi/members.test.ts',
  'test/platforms/',
  'test/processes/',
  'test/runner/',
  'test/streams/',
];

/** Kept in `make test`: the client API, a kill, a recovery and an election. */
const QUICK_EXCEPTIONS = [
  'test/processes/appends/api.test.ts',
  'test/processes/appends/conditions.test.ts',
  'test/processes/appends/deduplication.test.ts',
  'test/processes/storage/disk-kill.test.ts',
  'test/processes/elections/elections.test.ts',
  'test/processes/replication/recovery.test.ts',
  'test/processes/replication/replicate.test.ts',
  'test/processes/appends/write-concern.test.ts',
];

/** The releases' own tests. They run in lanes of their own, which use all cores. */
const RELEASES = ['test/releases/'];

/** Needs a Docker engine. It runs by itself, because a new network fails a browser's requests. */
const DOCKER = ['test/deploy/docker.test.ts'];

/** The Compose variants and an install from a git URL, which are too slow to share the lanes. */
const SOAK = ['test/deploy/docker-variants.test.ts', 'test/deploy/git-address.test.ts'];

/** Files that need their own process, because their timers keep running after the test, or are faked beside sockets. */
const ISOLATED = [
  'test/lib/ui/',
  'test/client/consume/fake-timers.test.ts',
  // Its virtual clock would take over the timers that earlier files have left.
  'test/client/events/schedule-seeds.test.ts',
];

/** The unit tests of the deterministic rules, which must cover them completely. */
const CORE = ['test/lib/consumers/', 'test/lib/core/', 'test/lib/replication/backup-rules.test.ts'];

/** Files without sockets and real timers. If one fails only sometimes, a rerun would hide a bug. */
const DETERMINISTIC = [
  'test/chaos/rules/',
  ...CORE,
  'test/lib/wire/',
  'test/mutants/',
  'test/simulator/',
];

/** `make test-all` runs these without coverage, because other tests cover the same lines. */
const UNCOUNTED = [
  'test/compatibility/',
  'test/deploy/',
  'test/docs/',
  'test/neighbours/',
  'test/platforms/',
];

/** The steps of `make release-check` that run test files, besides those above. A file is in the first that matches. */
const AREAS = {
  '--storage': ['test/lib/storage/', 'test/processes/storage/', 'test/processes/backup/'],
  '--compatibility': ['test/compatibility/', 'test/processes/upgrades/'],
  '--clients': ['test/client/', 'test/processes/cli/', 'test/processes/testing/'],
  '--processes': ['test/processes/', 'test/streams/'],
  '--browser': ['test/browser/'],
  '--manual': ['test/docs/'],
  '--deployment': ['test/deploy/'],
  '--neighbours': ['test/neighbours/'],
  '--platforms': ['test/platforms/'],
  '--units': ['test/'],
};
type Area = keyof typeof AREAS;

/** The other selections. Each file is in exactly one of the first six. */
const PARTS = {
  '--quick': (file) => isRegular(file) && isQuick(file),
  '--rest': (file) => isRegular(file) && !isQuick(file),
  '--simulations': (file) => isListed(file, LONG_SIMULATIONS),
  '--releases': (file) => isListed(file, RELEASES),
  '--docker': (file) => isListed(file, DOCKER),
  '--soak': (file) => isListed(file, SOAK),
  '--all': () => true,
  '--gate': (file) => isRegular(file) && !isQuick(file) && findGateGroup(file) !== undefined,
  '--core': isCore,
  '--quick-without-core': (file) => isRegular(file) && isQuick(file) && !isCore(file),
  '--counted': (file) => isRegular(file) && !isListed(file, UNCOUNTED),
  '--uncounted': (file) => isRegular(file) && isListed(file, UNCOUNTED),
} satisfies Record<string, (file: string) => boolean>;
type Part = keyof typeof PARTS | Area;

/** The files that the arguments of `npm test` select. Throws for an unknown part or a path without tests. */
export function resolveArguments(args: readonly string[]): string[] {
  if (args.length === 0) return selectFiles('--quick');
  return [...new Set(args.flatMap(resolveArgument))];
}

function resolveArgument(argument: string): string[] {
  const parts = Object.keys({ ...PARTS, ...AREAS });
  if (parts.includes(argument)) return selectFiles(argument as Part);
  const stats = statSync(argument, { throwIfNoEntry: false });
  if (stats?.isFile()) return [normalizePath(argument)];
  const files = stats === undefined ? [] : listTests(argument);
  if (files.length > 0) return files;
  throw new Error(
    `'${argument}' has no tests; name a file, a folder, or one of ${parts.join(' ')}`,
  );
}

export function selectFiles(part: Part): string[] {
  const all = listTests('test');
  if (part in PARTS) return all.filter(PARTS[part as keyof typeof PARTS]);
  return all.filter((file) => isRegular(file) && findArea(file) === part);
}

function findArea(file: string): string | undefined {
  return Object.entries(AREAS).find(([, prefixes]) => isListed(file, prefixes))?.[0];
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

export function isIsolated(file: string): boolean {
  return isListed(file, ISOLATED);
}

/** The releases' tests are not rerun as a whole, because they rerun single files themselves. */
export function mayRerun(file: string): boolean {
  return !isListed(file, [...DETERMINISTIC, ...RELEASES]);
}

/**
 * A file counts as hung if no test ends for this long. That fails the run without a rerun, so the limit is far above
 * the slowest test on a busy machine, and above the tests' own timeouts. One test runs all tests of a release.
 */
export function testSecondsMax(file: string): number {
  const { TEST_SECONDS_MAX } = process.env;
  if (TEST_SECONDS_MAX) return Number(TEST_SECONDS_MAX);
  if (isListed(file, RELEASES)) return 75 * 60;
  return 20 * 60;
}

function isRegular(file: string): boolean {
  return !isListed(file, [...LONG_SIMULATIONS, ...RELEASES, ...DOCKER, ...SOAK]);
}

function isCore(file: string): boolean {
  return isListed(file, CORE);
}

function isQuick(file: string): boolean {
  return !isListed(file, [...SLOW, ...RELEASE_ONLY]) || isListed(file, QUICK_EXCEPTIONS);
}

function isListed(file: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => file.startsWith(prefix));
}
