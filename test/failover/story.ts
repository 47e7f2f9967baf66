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
    `The master, ${stage.master.id}, hangs: its connections stay open, and nothing is answered`,
  );
  const hung = await stage.loseMaster((id) => cluster.freeze(id), HANG_MS);
  stage.say(`${hung} wakes up, and still takes itself for the master`);
  await stage.comeBack(hung, () => cluster.thaw(hung));

  await cutOff(stage);
  await handOver(stage);

  stage.say(`The master, ${stage.master.id}, is told to stop (SIGTERM), and hands over first`);
  await stage.restartMaster('SIGTERM', HANDOVER_MS);

  await loseDisk(stage);
  await restartAll(stage);
  await stage.compare();
}

/** Partitions the master from all other members, in both directions. */
async function cutOff(stage: Stage): Promise<void> {
  const { cluster, master } = stage;
  stage.say(`The master, ${master.id}, is cut off from the others`);
  const links = cluster.links.filter(({ from, to }) => from === master.id || to === master.id);
  const fault = cluster.linkFaults.includes('half-open') ? 'half-open' : 'cut';
  await stage.loseMaster(() => cluster.disturb(links, fault, new Dice(1)), HANG_MS);
  stage.say(`${master.id} is connected again`);
  await stage.comeBack(master.id, () => cluster.heal(links));
}

async function handOver(stage: Stage): Promise<void> {
  const to = stage.follower;
  stage.say(`The master, ${stage.master.id}, is asked to hand over to ${to} (POST /handover)`);
  stage.writer.measure();
  await stage.operate('POST', '/handover', [200], { to });
  await stage.nextMaster();
  assert.equal(stage.master.id, to, `the handover to ${to} made another the master`);
  stage.tellPause(HANDOVER_MS);
  await stage.whole();
}

async function loseDisk(stage: Stage): Promise<void> {
  const { cluster, writer, follower: wiped } = stage;
  stage.say(`${wiped} is killed, loses its disk, and is started with an empty one`);
  writer.measure();
  await cluster.end(wiped, 'SIGKILL');
  await cluster.wipe(wiped);
  await cluster.start(wiped);
  await stage.whole();
  stage.tell(
    `${wiped} has the whole log again, and ${stage.master.id} lets it count; ` +
      `the longest append took ${writer.longestMs} ms`,
  );
  stage.say(
    `The master, ${stage.master.id}, is killed: without ${wiped} there would be no majority`,
  );
  await stage.restartMaster();
}

async function restartAll(stage: Stage): Promise<void> {
  const { cluster, writer } = stage;
  stage.say('All three are stopped, and started again');
  writer.measure();
  await Promise.all(stage.members.map((id) => cluster.end(id, 'SIGTERM')));
  await Promise.all(stage.members.map((id) => cluster.start(id)));
  await stage.nextMaster();
  stage.tell(
    `they elect ${stage.who()}; the client waited ${writer.longestMs} ms, from the first stop on`,
  );
  await stage.whole();
}
