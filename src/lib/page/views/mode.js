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
  const after = gapMs === 0 ? '' : `, after ${duration(gapMs)} without a master`;
  return `${to} has taken over from ${from}${after}. Meanwhile ${messagesWere(length - lengthBefore)} appended.`;
}

/**
 * Describes the nodes with this status, such as `Nodes s1 and s2 are down`; empty if there are
 * none.
 * @param {readonly {id: string, status: string}[]} nodes @param {string} status
 * @param {string} one @param {string} several
 */
function whoIs(nodes, status, one, several) {
  const ids = nodes.filter((node) => node.status === status).map(({ id }) => id);
  return ids.length === 0 ? '' : `${listed(ids)} ${ids.length === 1 ? one : several}`;
}

/** @returns {ModeInWords} */
function withoutContact() {
  const mode = 'no-contact';
  if (health === null) return { mode, word: 'No contact', why: 'The node does not answer yet.' };
  const { nodeId } = health;
  const others = shownNodes().filter(({ id, url }) => id !== nodeId && url !== '');
  const asked = others.length === 0 ? '' : ` Asking ${listed(others.map(({ id }) => id))}.`;
  const why = `${isMaster() ? 'It was the master.' : ''}${asked} Below is what was known last.`;
  return { mode, word: `${nodeId} does not answer`, why: why.trim() };
}

/** The status while the endpoint is not the master. @param {Health} now @returns {ModeInWords} */
function modeOfOther({ role, master, reason, nodeId, logId }) {
  const isReader = role === 'reader';
  const gone = whoIs(shownNodes(), 'Unhealthy', 'does not answer', 'do not answer');
  const word = `${nodeId} is a ${isReader ? 'reader' : 'secondary'}`;
  if (!isElected()) {
    if (logId === null) {
      const who = isReader
        ? 'It announces itself until one answers'
        : 'One does whose SECONDARIES name it';
      const why = `No master has written to it yet. ${who}.`;
      return { mode: 'no-master', word: `${nodeId} waits for its master`, why };
    }
    if (gone !== '') {
      const why = `This page goes on at ${nodeId}, which has the log too.`;
      return { mode: 'read-only', word: `${gone} · no appends`, why };
    }
    const where = masterUrl === '' ? 'MASTER_URL would say here where that is' : `at ${masterUrl}`;
    const why = `It shows what the master sends. Appends go to the master: ${where}.`;
    return { mode: 'secondary', word, why };
  }
  if (master === null) {
    const who = gone === '' ? '' : `${gone}. `;
    const last = reason === undefined || isReader ? '' : ` ${nodeId}: ${plainly(reason)}.`;
    const why = `${who}The other members elect a new master. What you append now waits for it.${last}`;
    return { mode: 'no-master', word: 'No master now', why };
  }
  const why = `${master.id} is the master. Appends at ${nodeId} are passed on to it.`;
  return { mode: 'secondary', word, why };
}

/** @returns {ModeInWords} */
export function modeOf() {
  if (health === null || !hasContact) return withoutContact();
  if (!isMaster()) return modeOfOther(health);
  const { quorum, secondaries, fenced, nodeId } = health;
  const are = `${number(quorum.available)} ${quorum.available === 1 ? 'is' : 'are'}`;
  const away = whoIs(secondaries, 'Unhealthy', 'is away', 'are away');
  if (fenced !== undefined) {
    const by = fenced.byEpoch === null ? '' : ` under epoch ${fenced.byEpoch}`;
    const why = `Another master has taken over${by}. ${nodeId} accepts nothing any more.`;
    return { mode: 'fenced', word: `${nodeId} is the master no more`, why };
  }
  switch (health.status) {
    case 'ok': {
      const peers = peersOf(health).map(({ id }) => id);
      const name = nodeId === 'master' ? 'the master' : `${nodeId}, the master`;
      const why =
        peers.length === 0
          ? `${nodeId} is the master, and alone: it has no secondaries.`
          : `Each new message goes to ${name}, which sends it to ${listed(peers)}.`;
      const word =
        quorum.nodes === 1 ? 'The node is there' : `All ${number(quorum.nodes)} nodes are there`;
      return { mode: 'ok', word, why };
    }
    case 'degraded': {
      const late = whoIs(secondaries, 'Suspected', 'is late', 'are late');
      const word = `${away}${away && late && ', '}${late} · appends go on`;
      const why = `${number(quorum.required)} of ${counted(quorum.nodes, 'node')} are enough to append, and ${are} there. Who comes back gets what it lacks.`;
      return { mode: 'degraded', word, why };
    }
    case 'recovering': {
      const waits = health.reason === undefined ? '' : ` It waits: ${plainly(health.reason)}.`;
      const why = `It asks the other nodes what they hold; then it takes appends.${waits}`;
      return { mode: 'recovering', word: `${nodeId} has just started`, why };
    }
    case 'read-only': {
      const why = `${number(quorum.required)} of ${counted(quorum.nodes, 'node')} must be there to append, and ${are}. Reading goes on.`;
      return { mode: 'read-only', word: `${away} · no appends`, why };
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
  if (waits > 0) facts.push(`${counted(waits, 'client')} ${waits === 1 ? 'waits' : 'wait'}`);
  facts.push(hasContact ? `live from ${health.nodeId}` : 'not live');
  setText(byId('facts'), facts.join(' · '));
}
