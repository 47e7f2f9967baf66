/**
 * The test files that CI runs after `make test`, in one queue. The lists contain path prefixes. If
 * CI exceeds its 12 minutes, move files to `RELEASE_ONLY`; `make release-check` runs all files.
 */

interface GateGroup {
  readonly name: string;
  /** Wall-clock time on two cores. */
  readonly budgetSeconds: number;
  readonly files: readonly string[];
}

/** A file is in the first group that matches. */
export const GATE: readonly GateGroup[] = [
  { name: 'storage faults', budgetSeconds: 25, files: ['test/lib/storage/'] },
  {
    name: 'compatibility',
    budgetSeconds: 65,
    files: ['test/compatibility/', 'test/processes/upgrades/'],
  },
  {
    name: 'browser, manual and package',
    budgetSeconds: 45,
    files: [
      'test/browser/appends.test.ts',
      'test/browser/client.test.ts',
      'test/browser/consumers.test.ts',
      'test/browser/events.test.ts',
      'test/browser/self-check.test.ts',
      'test/deploy/',
      'test/docs/',
    ],
  },
  { name: 'platform suite, Node 22', budgetSeconds: 25, files: ['test/platforms/'] },
  {
    name: 'processes, clients and streams',
    budgetSeconds: 195,
    files: [
      'test/client/',
      'test/fuzz/',
      'test/lib/',
      'test/openapi/',
      'test/processes/',
      'test/runner/',
      'test/streams/',
    ],
  },
];

/** Files in those folders that only the release check runs. */
const RELEASE_ONLY = [
  // Resource limits.
  'test/processes/http/endpoints-bytes.test.ts',
];

/** Undefined if the gate does not run the file. */
export function findGateGroup(file: string): GateGroup | undefined {
  const matches = (prefix: string) => file.startsWith(prefix);
  return RELEASE_ONLY.some(matches) ? undefined : GATE.find(({ files }) => files.some(matches));
}
