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
    hasContact,
    statuses,
    takeover,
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
    if (before.hasContact) happened(goneWords(health));
    before.hasContact = false;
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
  if (before === null) return happened('You opened this page.');
  const isElsewhere = before.nodeId !== nodeId;
  if (isElsewhere && !isElected() && !isMaster()) {
    happened(`This page goes on at ${nodeId}, which has the log too.`);
  } else if (isElsewhere ? !isElected() : !before.hasContact) happened(`${nodeId} answers again.`);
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
  const majority = `Of ${quorum.nodes} members ${quorum.required} are a majority.`;
  for (const id of without(members, before.members)) happened(`${id} is a member now. ${majority}`);
  for (const id of without(before.members, members)) {
    happened(`${id} is no member any more, and may be stopped. ${majority}`);
  }
  if (readers === null || before.readers === null) return;
  for (const id of without(readers, [...before.readers, ...before.members])) {
    happened(`${id} has joined as a reader: it gets the log, and counts for nothing.`);
  }
  for (const id of without(before.readers, [...readers, ...members])) {
    happened(`${id}, a reader, was away for so long that it is forgotten.`);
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
    ? 'The others elect a new master.'
    : 'Nothing can be appended until it is back.';
  return `${nodeId} does not answer this page any more.${role === 'master' ? ` ${follows}` : ''}`;
}

/** @param {SecondaryHealth} secondary */
function statusWords({ id, status, lag }) {
  if (status === 'Suspected') return `${id} has not answered in time. It is slow, or gone.`;
  if (status === 'Unhealthy') {
    return `${id} is gone: it does not answer. When it is back, it gets the messages that it lacks.`;
  }
  return `${id} answers now, and ${lag === 0 ? 'shows every message' : 'gets what it lacks'}.`;
}

/** Reports a failover, or the loss of the master. @param {Told} before @param {Told} now */
function tellMaster(before, { takeover, isMasterless }) {
  if (takeover !== null && takeover !== before.takeover) happened(takeoverWords(takeover));
  if (isMasterless && !before.isMasterless)
    happened('No master is known now. The members elect one.');
}

/**
 * Reports when writes become available or unavailable, with the cause.
 * @param {Told} before @param {Told} now @param {Health} health
 */
function tellWhetherWritable(before, { isWritable, mode, nodeId }, { quorum }) {
  if (isWritable && !before.isWritable) happened('Messages can be appended again.');
  if (mode === before.mode) return;
  const there = `${quorum.available} ${quorum.available === 1 ? 'is' : 'are'}`;
  const why = {
    'read-only': `Nothing can be appended now: ${quorum.required} of ${quorum.nodes} nodes must be there, and ${there}. Reading goes on.`,
    recovering: `${nodeId} has started, and asks the other nodes for their messages. Nothing can be appended until it has them.`,
    fenced: `Another master has taken over from ${nodeId}. Append there.`,
  }[String(mode)];
  if (why !== undefined) happened(why);
}
