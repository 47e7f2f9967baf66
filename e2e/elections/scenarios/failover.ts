/**
 * The failover scenario, on three fixed members: the master is killed, hangs, is partitioned and
 * transfers leadership; a disk is lost; all nodes restart.
 */
import assert from 'node:assert/strict';
import type { Harness } from '../../../harness/failover/harness.ts';
import { Dice } from '../../../harness/server/support.ts';

/** Bounds on write downtime, in ms. */
const HANG_MS = 6000;
const HANDOVER_MS = 300;

/** Runs the scenario. Rejects with the first violation. */
export async function runFailover(harness: Harness): Promise<void> {
  const { cluster } = harness;
  await harness.firstStart();

  harness.step(`The master, ${harness.master.id}, is killed (kill -9)`);
  await harness.restartMaster();

  harness.step(
    `The master, ${harness.master.id}, hangs: its connections stay open, but it does not respond`,
  );
  const hung = await harness.loseMaster((id) => cluster.freeze(id), HANG_MS);
  harness.step(`${hung} resumes, unaware that it is no longer the master`);
  await harness.rejoin(hung, () => cluster.thaw(hung));

  await partitionMaster(harness);
  await handOver(harness);

  harness.step(
    `The master, ${harness.master.id}, receives SIGTERM and transfers leadership before it exits`,
  );
  await harness.restartMaster('SIGTERM', HANDOVER_MS);

  await loseDisk(harness);
  await restartAll(harness);
  await harness.verifyLogs();
}

/** Partitions the master from all other members, in both directions. */
async function partitionMaster(harness: Harness): Promise<void> {
  const { cluster, master } = harness;
  harness.step(`The master, ${master.id}, is partitioned from the other members`);
  const links = cluster.links.filter(({ from, to }) => from === master.id || to === master.id);
  const fault = cluster.linkFaults.includes('half-open') ? 'half-open' : 'cut';
  await harness.loseMaster(() => cluster.breakLinks(links, fault, new Dice(1)), HANG_MS);
  harness.step(`${master.id} is reconnected`);
  await harness.rejoin(master.id, () => cluster.heal(links));
}

async function handOver(harness: Harness): Promise<void> {
  const to = harness.secondary;
  harness.step(`The master, ${harness.master.id}, transfers leadership to ${to} (POST /handover)`);
  harness.writer.resetMeasurement();
  await harness.adminRequest('POST', '/handover', [200], { to });
  await harness.nextMaster();
  assert.equal(harness.master.id, to, `the handover to ${to} made a different member the master`);
  harness.reportDowntime(HANDOVER_MS);
  await harness.waitUntilHealthy();
}

async function loseDisk(harness: Harness): Promise<void> {
  const { cluster, writer, secondary: wiped } = harness;
  harness.step(`${wiped} is killed and restarted with an empty disk`);
  writer.resetMeasurement();
  await cluster.stop(wiped, 'SIGKILL');
  await cluster.wipe(wiped);
  await cluster.start(wiped);
  await harness.waitUntilHealthy();
  harness.report(
    `${wiped} has the whole log again, and ${harness.master.id} restores its vote; ` +
      `the longest append took ${writer.longestMs} ms`,
  );
  harness.step(
    `The master, ${harness.master.id}, is killed: without ${wiped} there would be no majority`,
  );
  await harness.restartMaster();
}

async function restartAll(harness: Harness): Promise<void> {
  const { cluster, writer } = harness;
  harness.step('All three nodes are stopped and restarted');
  writer.resetMeasurement();
  await Promise.all(harness.members.map((id) => cluster.stop(id, 'SIGTERM')));
  await Promise.all(harness.members.map((id) => cluster.start(id)));
  await harness.nextMaster();
  harness.report(
    `they elect ${harness.describeMaster()}; the client waited ${writer.longestMs} ms, counted from the first stop`,
  );
  await harness.waitUntilHealthy();
}
