/**
 * The list of cluster events since the tab was opened, newest first. Each line is written for a
 * newcomer: what happened, to which node, and the consequence.
 */

/** @import { Health, SecondaryHealth } from '../data/answers.d.ts' */
import { hasContact, health, isElected, isMaster, isWritable, takeover } from '../data/cluster.js';
import { announce, byId, element } from './dom.js';
import { clock } from './format.js';
import { modeOf, takeoverWords } from './mode.js';

const HAPPENED_MAX = 50;

/** Adds an event and announces it to screen readers. @param {string} words */
function happened(words) {
  const time = element('time', '', clock.format(new Date()));
  const list = byId('history');
  list.prepend(element('li', '', time, ' ', words));
  while (list.children.length > HAPPENED_MAX) list.lastChild?.remove();
  announce(words);
}

/**
 * The state last reported. `statuses` and `readers` come from the master; `readers` is null if the
 * endpoint is not the master.
 * @typedef {ReturnType<typeof toldOf>} Told
 */

/** @type {Told | null} */
let told = null;

/** @param {Health} now @param {Map<string, string>} statuses */
function toldOf({ nodeId, master, members, readers }, statuses) {
  return {
    nodeId,
    isConnected: hasContact,
    statuses,
    failover: takeover,
    mode: modeOf().mode,
    isWritable: isWritable(),
    isMasterless: !isMaster() && master === null,
    members: members.map(({ id }) => id),
    readers: isMaster() ? readers.map(({ id }) => id) : null,
  };
}

/** Adds an event for each change since the last call. */
export function tellChanges() {
  if (health === null) return;
  const before = told;
  if (before !== null && !hasContact) {
    // Keep the rest of the snapshot, to compare it with the first report after reconnecting.
    if (before.isConnected) happened(goneWords(health));
    before.isConnected = false;
    return;
  }
  const { nodeId, secondaries, readers } = health;
  // A read replica that has just joined is not Healthy yet, which is not worth an event.
  const watched = readers.filter(({ id, status }) => {
    return status === 'Healthy' || before === null || before.statuses.has(id);
  });
  const peers = [...secondaries, ...watched];
  // Only the master reports the status of other nodes.
  const statuses = new Map(isMaster() ? [] : before?.statuses);
  for (const { id, status } of peers) statuses.set(id, status);
  told = toldOf(health, statuses);
  if (before === null) return happened('Monitoring started.');
  const isElsewhere = before.nodeId !== nodeId;
  if (isElsewhere && !isElected() && !isMaster()) {
    happened(`Switched to node ${nodeId}, which has a replica of the log.`);
  } else if (isElsewhere ? !isElected() : !before.isConnected)
    happened(`Reconnected to node ${nodeId}.`);
  tellWhoBelongs(before, told, health);
  for (const one of peers) {
    const last = before.statuses.get(one.id);
    if (last !== undefined && last !== one.status) happened(statusWords(one));
  }
  if (isElected()) tellMaster(before, told);
  else tellWhetherWritable(before, told, health);
}

/**
 * Reports members and read replicas that were added or removed.
 * @param {Told} before @param {Told} now @param {Health} health
 */
function tellWhoBelongs(before, { members, readers }, { quorum }) {
  const majority = `The quorum is ${quorum.required} of ${quorum.nodes}.`;
  for (const id of without(members, before.members))
    happened(`Node ${id} is now a member. ${majority}`);
  for (const id of without(before.members, members)) {
    happened(`Node ${id} is no longer a member and can be stopped. ${majority}`);
  }
  if (readers === null || before.readers === null) return;
  for (const id of without(readers, [...before.readers, ...before.members])) {
    happened(`Node ${id} joined as a read replica. It does not count toward w or the quorum.`);
  }
  for (const id of without(before.readers, [...readers, ...members])) {
    happened(`Read replica ${id} was down for too long and has been removed.`);
  }
}

/** @param {string[]} ids @param {string[]} others */
function without(ids, others) {
  return ids.filter((id) => !others.includes(id));
}

/** @param {Health} last */
function goneWords({ nodeId, role, members }) {
  const isReplaced = isElected() && members.length > 1;
  const follows = isReplaced
    ? 'The other members will elect a new master.'
    : 'Writes are unavailable until it is back.';
  return `Lost the connection to node ${nodeId}.${role === 'master' ? ` ${follows}` : ''}`;
}

/** @param {SecondaryHealth} secondary */
function statusWords({ id, status, lag }) {
  if (status === 'Suspected') return `Node ${id} missed a heartbeat. It is slow or down.`;
  if (status === 'Unhealthy') {
    return `Node ${id} is down. It will catch up when it is back.`;
  }
  return `Node ${id} is up and ${lag === 0 ? 'in sync' : 'catching up'}.`;
}

/** Reports a failover, or the loss of the master. @param {Told} before @param {Told} now */
function tellMaster(before, { failover: takeover, isMasterless }) {
  if (takeover !== null && takeover !== before.failover) happened(takeoverWords(takeover));
  if (isMasterless && !before.isMasterless) happened('No master: an election is in progress.');
}

/**
 * Reports when writes become available or unavailable, with the cause.
 * @param {Told} before @param {Told} now @param {Health} health
 */
function tellWhetherWritable(before, { isWritable, mode, nodeId }, { quorum }) {
  if (isWritable && !before.isWritable) happened('Writes are available again.');
  if (mode === before.mode) return;
  const there = `${quorum.available} ${quorum.available === 1 ? 'is' : 'are'}`;
  const why = {
    'read-only': `Writes are unavailable: the quorum is ${quorum.required} of ${quorum.nodes} nodes, and ${there} up. Reads still work.`,
    recovering: `Node ${nodeId} has started and is recovering the log from the other nodes. Writes are unavailable until it finishes.`,
    fenced: `Node ${nodeId} was replaced by a newer master. Send appends there.`,
  }[String(mode)];
  if (why !== undefined) happened(why);
}
