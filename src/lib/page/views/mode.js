/** The cluster status line: what the cluster can do now, and why. */

/** @import { Health } from '../data/answers.d.ts' */
/** @import { Takeover } from '../data/cluster.js' */
import { waitingHere } from '../data/appends.js';
import {
  hasContact,
  health,
  isElected,
  isMaster,
  isWritable,
  peersOf,
  shownNodes,
  takeover,
} from '../data/cluster.js';
import { masterUrl } from '../data/setup.js';
import { byId, setData, setText } from './dom.js';
import { counted, duration, listed, number, plainly } from './format.js';

const SIGNS = {
  ok: '✓',
  degraded: '!',
  'read-only': '✕',
  recovering: '↻',
  fenced: '⊘',
  'no-contact': '?',
  secondary: '↓',
  'no-master': '↻',
};
/** How long a failover is shown beside the status, in ms. */
const TOLD_MS = 60_000;

/** @typedef {keyof typeof SIGNS} Mode */
/** @typedef {{mode: Mode, word: string, why: string}} ModeInWords */

/** `1 message was`, `2 messages were` @param {number} count */
function messagesWere(count) {
  if (count <= 0) return 'nothing was';
  return `${counted(count, 'message')} ${count === 1 ? 'was' : 'were'}`;
}

/** Describes a failover. @param {Takeover} how */
export function takeoverWords({ from, to, gapMs, length, lengthBefore }) {
  const after = gapMs === 0 ? '' : ` after ${duration(gapMs)} without a master`;
  return `Failover from ${from} to ${to}${after}. Meanwhile ${messagesWere(length - lengthBefore)} appended.`;
}

/**
 * Describes the nodes with this status, such as `Nodes s1 and s2 are down`; empty if there are
 * none.
 * @param {readonly {id: string, status: string}[]} nodes @param {string} status
 * @param {string} one @param {string} several
 */
function whoIs(nodes, status, one, several) {
  const ids = nodes.filter((node) => node.status === status).map(({ id }) => id);
  if (ids.length === 0) return '';
  return ids.length === 1 ? `Node ${ids[0]} ${one}` : `Nodes ${listed(ids)} ${several}`;
}

/** @returns {ModeInWords} */
function withoutContact() {
  const mode = 'no-contact';
  if (health === null)
    return { mode, word: 'Not connected', why: 'The node has not responded yet.' };
  const { nodeId } = health;
  const others = shownNodes().filter(({ id, url }) => id !== nodeId && url !== '');
  const asked = others.length === 0 ? '' : ` Trying ${listed(others.map(({ id }) => id))}.`;
  const why = `${isMaster() ? 'It was the master.' : ''}${asked} Showing the last known state.`;
  return { mode, word: `Node ${nodeId} is unreachable`, why: why.trim() };
}

/** The status while the endpoint is not the master. @param {Health} now @returns {ModeInWords} */
function modeOfOther({ role, master, reason, nodeId, logId }) {
  const isReader = role === 'reader';
  const gone = whoIs(shownNodes(), 'Unhealthy', 'is unreachable', 'are unreachable');
  const word = `Node ${nodeId} is a ${isReader ? 'read replica' : 'secondary'}`;
  if (!isElected()) {
    if (logId === null) {
      const who = isReader
        ? 'It keeps trying to join until a master responds'
        : 'List it in the SECONDARIES of a master';
      const why = `No master has replicated to it yet. ${who}.`;
      return { mode: 'no-master', word: `Node ${nodeId} is waiting for a master`, why };
    }
    if (gone !== '') {
      const why = `Switched to node ${nodeId}, which has a replica of the log.`;
      return { mode: 'read-only', word: `${gone} · writes unavailable`, why };
    }
    const where =
      masterUrl === '' ? ' (set MASTER_URL to show its address here)' : ` at ${masterUrl}`;
    const why = `It replicates the master's log. Send appends to the master${where}.`;
    return { mode: 'secondary', word, why };
  }
  if (master === null) {
    const who = gone === '' ? '' : `${gone}. `;
    const last = reason === undefined || isReader ? '' : ` ${nodeId}: ${plainly(reason)}.`;
    const why = `${who}An election is in progress. Appends wait for the new master.${last}`;
    return { mode: 'no-master', word: 'No master', why };
  }
  const why = `Node ${master.id} is the master. Node ${nodeId} forwards appends to it.`;
  return { mode: 'secondary', word, why };
}

/** @returns {ModeInWords} */
export function modeOf() {
  if (health === null || !hasContact) return withoutContact();
  if (!isMaster()) return modeOfOther(health);
  const { quorum, secondaries, fenced, nodeId } = health;
  const are = `${number(quorum.available)} ${quorum.available === 1 ? 'is' : 'are'}`;
  const away = whoIs(secondaries, 'Unhealthy', 'is down', 'are down');
  if (fenced !== undefined) {
    const by = fenced.byEpoch === null ? '' : ` in epoch ${fenced.byEpoch}`;
    const why = `A newer master was started${by}. Node ${nodeId} rejects all writes.`;
    return { mode: 'fenced', word: `Node ${nodeId} is no longer the master`, why };
  }
  switch (health.status) {
    case 'ok': {
      const peers = peersOf(health).map(({ id }) => id);
      const name = nodeId === 'master' ? 'the master' : `the master, ${nodeId}`;
      const why =
        peers.length === 0
          ? `Node ${nodeId} is a standalone master: it has no secondaries.`
          : `Appends go to ${name}, which replicates them to ${listed(peers)}.`;
      const word =
        quorum.nodes === 1 ? 'The node is up' : `All ${number(quorum.nodes)} nodes are up`;
      return { mode: 'ok', word, why };
    }
    case 'degraded': {
      const late = whoIs(secondaries, 'Suspected', 'is slow', 'are slow');
      const word = `${away}${away && late && ' · '}${late} · writes available`;
      const why = `The quorum is ${number(quorum.required)} of ${counted(quorum.nodes, 'node')}, and ${are} up. Nodes catch up when they return.`;
      return { mode: 'degraded', word, why };
    }
    case 'recovering': {
      const waits = health.reason === undefined ? '' : ` Blocked: ${plainly(health.reason)}.`;
      const why = `It recovers the log from the other nodes before it accepts appends.${waits}`;
      return { mode: 'recovering', word: `Node ${nodeId} is recovering`, why };
    }
    case 'read-only': {
      const why = `The quorum is ${number(quorum.required)} of ${counted(quorum.nodes, 'node')}, and ${are} up. Reads still work.`;
      return { mode: 'read-only', word: `${away} · writes unavailable`, why };
    }
  }
}

export function showMode() {
  const { mode, word, why } = modeOf();
  setData(byId('mode'), 'mode', mode);
  setText(byId('mode-sign'), SIGNS[mode]);
  setText(byId('mode-word'), word);
  const isNews = performance.now() - (takeover?.at ?? Number.NEGATIVE_INFINITY) < TOLD_MS;
  const news = takeover !== null && isNews && isWritable() ? takeoverWords(takeover) : '';
  setText(byId('mode-why'), news || why);
  setData(byId('mode-why'), 'news', String(news !== ''));
  setData(document.body, 'contact', hasContact ? 'live' : 'none');
  document.title = `${word} – replicated log`;
  if (health === null) return;
  const { quorum, length, epoch, waiting, committed } = health;
  const facts = [counted(length, 'message')];
  if (isElected() && committed < length) facts.push(`${number(committed)} committed`);
  if (isMaster()) facts.push(`quorum ${quorum.required} of ${quorum.nodes}`);
  if (epoch > 0) facts.push(`epoch ${number(epoch)}`);
  const waits = isMaster() ? waiting + waitingHere() : 0;
  if (waits > 0) facts.push(`${counted(waits, 'client')} waiting`);
  facts.push(hasContact ? `live from ${health.nodeId}` : 'disconnected');
  setText(byId('facts'), facts.join(' · '));
}
