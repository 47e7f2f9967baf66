/**
 * The test files that CI runs after `make test`, in one queue. The lists contain path prefixes.
 * CI aims at 20 minutes, but coverage comes first. To save time, run a sample of a large table
 * (`isInDepth`), or let tests that only wait overlap (`concurrency`).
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
    budgetSeconds: 115,
    files: ['test/compatibility/', 'test/processes/upgrades/'],
  },
  {
    name: 'browser, manual and package',
    budgetSeconds: 185,
    files: [
      'test/browser/composer.test.ts',
      'test/browser/client.test.ts',
      'test/browser/consumers.test.ts',
      'test/browser/events.test.ts',
      'test/browser/self-check.test.ts',
      'test/browser/storage.test.ts',
      'test/deploy/',
      'test/docs/',
    ],
  },
  { name: 'platform suite, Node 22', budgetSeconds: 35, files: ['test/platforms/'] },
  {
    name: 'processes, clients and streams',
    budgetSeconds: 580,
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

/** Files in those folders that only the release check runs. None may have the only test of a guarantee. */
export const RELEASE_ONLY = [
  // Resource limits.
  'test/processes/http/endpoints-bytes.test.ts',
  'test/processes/runtime/address-space.test.ts',
  'test/processes/runtime/memory.test.ts',
  'test/processes/runtime/open-files.test.ts',
  'test/processes/storage/bounded-work.test.ts',
  'test/processes/storage/large-log.test.ts',
  // Long scenarios of faults.
  'test/client/append/model.test.ts',
  'test/client/routing/elections.test.ts',
  'test/client/tags-race.test.ts',
  'test/lib/runtime/disk/scrubber.test.ts',
  'test/lib/storage/lookups.test.ts',
  'test/lib/storage/sealed-errors.test.ts',
  'test/lib/streams/replay.test.ts',
  'test/processes/backup/busy-restore.test.ts',
  'test/processes/backup/procedures.test.ts',
  'test/processes/cli/repairs.test.ts',
  'test/processes/consumers/message-status.test.ts',
  'test/processes/consumers/replay.test.ts',
  'test/processes/consumers/trims.test.ts',
  'test/processes/reads/last-without-master.test.ts',
  'test/processes/replication/other-clusters.test.ts',
  'test/processes/replication/reachability.test.ts',
  'test/processes/replication/reassigned-address.test.ts',
  'test/processes/replication/second-fixed-master.test.ts',
  'test/processes/storage/damaged-segments.test.ts',
  'test/streams/compaction.test.ts',
  'test/streams/faults.test.ts',
  // A client opens these streams only while its requests are fast, which takes long on a busy machine.
  'test/client/append/bulk-stream.test.ts',
  'test/client/consume/pull-stream.test.ts',
  'test/client/ordinary-traffic.test.ts',
  // The outbox's tests and the platform suite cover its main cases.
  'test/processes/testing/start-log.test.ts',
  // Tests in the gate cover the same code in one process, or through another entry point.
  'test/processes/appends/bulk-appends.test.ts',
  'test/processes/appends/forwarding.test.ts',
  'test/processes/cli/consumer-controls.test.ts',
  'test/processes/cli/tags.test.ts',
  'test/processes/monitoring/logging.test.ts',
  'test/processes/reads/tags.test.ts',
  // Less common programs and environments of earlier releases.
  'test/compatibility/dockerfile.test.ts',
  'test/compatibility/docs.test.ts',
  'test/compatibility/entry-points.test.ts',
  'test/compatibility/environments.test.ts',
  'test/compatibility/generated-clients.test.ts',
  'test/compatibility/programs/appends.test.ts',
  'test/compatibility/programs/limits.test.ts',
  'test/compatibility/programs/reads.test.ts',
  'test/compatibility/programs/rollout.test.ts',
  'test/compatibility/telemetry.test.ts',
  'test/processes/consumers/delays-older-versions.test.ts',
  'test/processes/upgrades/downgrade.test.ts',
  'test/processes/upgrades/tags-mixed-versions.test.ts',
  // Installations, terminals, examples and runbooks.
  'test/client/examples.test.ts',
  'test/deploy/aliases.test.ts',
  'test/deploy/cluster.test.ts',
  'test/deploy/counters.test.ts',
  'test/deploy/examples.test.ts',
  'test/deploy/install.test.ts',
  'test/deploy/jobs.test.ts',
  'test/deploy/kubernetes-backup.test.ts',
  'test/deploy/kubernetes-rules.test.ts',
  'test/deploy/kubernetes-update.test.ts',
  'test/deploy/read-model.test.ts',
  'test/deploy/repair.test.ts',
  'test/deploy/saved-pid.test.ts',
  'test/deploy/shop-upgrade.test.ts',
  'test/deploy/streams.test.ts',
  'test/deploy/test-runners.test.ts',
  'test/docs/damage-runbook.test.ts',
  'test/docs/guide-procedures.test.ts',
  'test/docs/jobs.test.ts',
  'test/docs/remove-a-secret.test.ts',
  'test/processes/cli/consume-surroundings.test.ts',
  'test/processes/cli/demo.test.ts',
  'test/processes/cli/terminal.test.ts',
  'test/processes/testing/bundled.test.ts',
];

/** Undefined if the gate does not run the file. */
export function findGateGroup(file: string): GateGroup | undefined {
  const matches = (prefix: string) => file.startsWith(prefix);
  return RELEASE_ONLY.some(matches) ? undefined : GATE.find(({ files }) => files.some(matches));
}
