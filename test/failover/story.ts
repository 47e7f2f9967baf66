/**
 * The failover scenario, on three fixed members: the master is killed, hangs, is partitioned and
 * transfers leadership; a disk is lost; all nodes restart.
 */
import assert from 'node:assert/strict';
import { Dice } from '../lib/support.ts';
import type { Stage } from './stage.ts';

/** Bounds on write downtime, in ms. */
const HANG_MS = 6000;
const HANDOVER_MS = 300;

/** Runs the scenario. Rejects with the first violation. */
export async function playFailover(stage: Stage): Promise<void> {
  const { cluster } = stage;
  await stage.firstStart();

  stage.say(`The master, ${stage.master.id}, is killed (kill -9)`);
  await stage.restartMaster();

  stage.say(
    `The master, ${stage.master.id}, hangs: its connections stay open, but it does not respond`,
  );
  const hung = await stage.loseMaster((id) => cluster.freeze(id), HANG_MS);
  stage.say(`${hung} resumes, unaware that it is no longer the master`);
  await stage.comeBack(hung, () => cluster.thaw(hung));

  await cutOff(stage);
  await handOver(stage);

  stage.say(
    `The master, ${stage.master.id}, receives SIGTERM and transfers leadership before it exits`,
  );
  await stage.restartMaster('SIGTERM', HANDOVER_MS);

  await loseDisk(stage);
  await restartAll(stage);
  await stage.compare();
}

/** Partitions the master from all other members, in both directions. */
async function cutOff(stage: Stage): Promise<void> {
  const { cluster, master } = stage;
  stage.say(`The master, ${master.id}, is partitioned from the other members`);
  const links = cluster.links.filter(({ from, to }) => from === master.id || to === master.id);
  const fault = cluster.linkFaults.includes('half-open') ? 'half-open' : 'cut';
  await stage.loseMaster(() => cluster.disturb(links, fault, new Dice(1)), HANG_MS);
  stage.say(`${master.id} is reconnected`);
  await stage.comeBack(master.id, () => cluster.heal(links));
}

async function handOver(stage: Stage): Promise<void> {
  const to = stage.follower;
  stage.say(`The master, ${stage.master.id}, transfers leadership to ${to} (POST /handover)`);
  stage.writer.measure();
  await stage.operate('POST', '/handover', [200], { to });
  await stage.nextMaster();
  assert.equal(stage.master.id, to, `the handover to ${to} made a different member the master`);
  stage.tellPause(HANDOVER_MS);
  await stage.whole();
}

async function loseDisk(stage: Stage): Promise<void> {
  const { cluster, writer, follower: wiped } = stage;
  stage.say(`${wiped} is killed and restarted with an empty disk`);
  writer.measure();
  await cluster.end(wiped, 'SIGKILL');
  await cluster.wipe(wiped);
  await cluster.start(wiped);
  await stage.whole();
  stage.tell(
    `${wiped} has the whole log again, and ${stage.master.id} restores its vote; ` +
      `the longest append took ${writer.longestMs} ms`,
  );
  stage.say(
    `The master, ${stage.master.id}, is killed: without ${wiped} there would be no majority`,
  );
  await stage.restartMaster();
}

async function restartAll(stage: Stage): Promise<void> {
  const { cluster, writer } = stage;
  stage.say('All three nodes are stopped and restarted');
  writer.measure();
  await Promise.all(stage.members.map((id) => cluster.end(id, 'SIGTERM')));
  await Promise.all(stage.members.map((id) => cluster.start(id)));
  await stage.nextMaster();
  stage.tell(
    `they elect ${stage.who()}; the client waited ${writer.longestMs} ms, counted from the first stop`,
  );
  await stage.whole();
}
