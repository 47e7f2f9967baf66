/** A master and the libraries of an earlier version, for tests of the formats that those libraries write. */
import type { TestContext } from 'node:test';
import { importLibraries } from '../../../harness/releases/libraries.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { kill, processes } from '../../../harness/support/nodes/processes.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

/** `oldLog` is a client of that version, and `log` is a current client. Both keep working after the upgrade. */
export async function startOldLog(t: TestContext, revision: string) {
  const libraries = await importLibraries(revision);
  const cluster = processes.newDiskCluster(t);
  const oldMaster = await cluster.startRecovered({}, await OldRelease.of(t, revision));
  const options = { nodes: [oldMaster.url], signal: t.signal };
  return {
    libraries,
    oldLog: new libraries.client.ReplicatedLogClient(options),
    log: new ReplicatedLogClient(options),
    /** Kills the master, and starts a current master with the same disk and port. */
    async upgradeMaster(): Promise<void> {
      await kill(oldMaster);
      await cluster.startRecovered();
    },
  };
}
