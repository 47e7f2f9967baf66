/** The panel with a node's state and admin actions, opened from its column header. */

/** @import { ShownNode } from '../data/cluster.js' */
import { call, mayAsk } from '../data/api.js';
import {
  hasContact,
  health,
  healthAgeMs,
  isElected,
  isMaster,
  isWritable,
  shownNodes,
} from '../data/cluster.js';
import { placeUrl } from '../data/place.js';
import { hasFaultInjection, heartbeatOnTimeMs, needsClusterToken } from '../data/setup.js';
import { commandWords, runWords } from './commands.js';
import { element, setData, setText, smallButton } from './dom.js';
import { FaultPanel } from './faults.js';
import { ago, counted, number, plainly, shortened, within } from './format.js';
import { openPanel } from './panel.js';

/** @param {string} id */
const memberPath = (id) => `/members/${encodeURIComponent(id)}`;

/**
 * Admin operations on another node. Each applies to one role; `isApplicable` checks the node's
 * current state.
 * @type
 *   {{words: string, of: 'secondary' | 'reader', suits: (node: ShownNode) => boolean, request: (id: string) => {method: string, path: string, body?: object}}[]}
 */
const OPERATIONS = [
  {
    words: 'Transfer leadership',
    of: 'secondary',
    suits: ({ status, peer }) => status === 'Healthy' && peer?.complete === true,
    request: (id) => ({ method: 'POST', path: '/handover', body: { to: id } }),
  },
  {
    words: 'Remove member',
    of: 'secondary',
    suits: () => true,
    request: (id) => ({ method: 'DELETE', path: memberPath(id) }),
  },
  {
    words: 'Promote to member',
    of: 'reader',
    suits: ({ status }) => status === 'Healthy',
    request: (id) => ({ method: 'PUT', path: memberPath(id) }),
  },
];

/** Describes the state of a node. @param {ShownNode} node */
function stateWords({ role, status, ends, isSilent, at, peer, id }) {
  const length = health?.length ?? 0;
  const said = [];
  const { visible, overtaken, buffered, sent } = ends;
  if (isSilent) {
    const when = at === null ? 'Never seen' : `Last seen ${ago(performance.now() - at)}`;
    said.push(status === 'Unhealthy' ? 'The node is down.' : 'Its current status is unknown.');
    said.push(`${when}${at === null ? '' : `, with ${counted(visible, 'message')}`}.`);
  } else {
    said.push(roleWords(role, status));
    said.push(`${number(visible)} of ${number(length)} messages visible.`);
    if (buffered > overtaken) {
      const until = overtaken > visible ? ` until seq ${number(overtaken)} arrives` : '';
      said.push(`${number(buffered - overtaken)} buffered${until}.`);
    }
    const onTheirWay = sent - buffered + overtaken - visible;
    if (onTheirWay > 0) said.push(`${number(onTheirWay)} in flight.`);
    if (peer?.complete === false && role !== 'reader')
      said.push('It may have lost entries that it had before its restart.');
  }
  if (id === health?.nodeId && (health.start ?? 1) > 1)
    said.push(`${number(health.start - 1)} trimmed.`);
  return [...said, ...(peer === null || !hasContact ? [] : timeWords(peer))].join(' ');
}

/** @param {ShownNode['role']} role @param {ShownNode['status']} status */
function roleWords(role, status) {
  if (role === 'master') return `Master: writes are ${isWritable() ? 'available' : 'unavailable'}.`;
  if (role === 'reader')
    return 'Read replica: it receives the log, but does not count toward w or the quorum.';
  return status === 'Suspected'
    ? 'It missed a heartbeat.'
    : 'Secondary: it replicates the log from the master.';
}

/** @param {NonNullable<ShownNode['peer']>} peer */
function timeWords({ status, lastSeenMsAgo, nextAttemptInMs, lastError }) {
  const said = [];
  if (status === 'Healthy' && lastSeenMsAgo !== null) {
    // The master sends no event for a heartbeat that succeeds in time.
    const isOnTime = lastSeenMsAgo <= heartbeatOnTimeMs;
    said.push(
      `Last heartbeat ${isOnTime ? within(heartbeatOnTimeMs) : ago(lastSeenMsAgo + healthAgeMs())}.`,
    );
  }
  if (nextAttemptInMs !== null) {
    const leftMs = Math.max(0, nextAttemptInMs - healthAgeMs());
    said.push(leftMs === 0 ? 'Retrying now.' : `Next attempt in ${(leftMs / 1000).toFixed(1)} s.`);
  }
  if (lastError !== null) said.push(`Last error: ${plainly(shortened(lastError, 200))}.`);
  return said;
}

/**
 * Creates the admin buttons for a node, and the note that shows their result. @param {string} id
 */
function operations(id) {
  const note = element('p', { class: 'note', role: 'status' });
  let isBusy = false;
  /** @param {typeof OPERATIONS[number]} operation */
  const operate = async ({ words, request }) => {
    isBusy = true;
    setData(note, 'kind', 'good');
    setText(note, `${words}: in progress.`);
    try {
      const { path, ...options } = request(id);
      const { status } = await call(path, options);
      setText(note, status === 202 ? 'Written, but not yet committed by a majority.' : 'Done.');
    } catch (error) {
      setData(note, 'kind', 'bad');
      setText(note, `Not done: ${/** @type {Error} */ (error).message}`);
    }
    isBusy = false;
  };
  const buttons = OPERATIONS.map((one) => smallButton(one.words, () => operate(one)));
  const refresh = (/** @type {ShownNode | undefined} */ node) => {
    const isOpen = isElected() && hasFaultInjection && !needsClusterToken && isMaster() && mayAsk();
    for (const [i, { of, suits }] of OPERATIONS.entries()) {
      buttons[i].hidden = !isOpen || node?.peer === null || node?.role !== of;
      buttons[i].disabled = isBusy || node === undefined || !suits(node);
    }
  };
  return { root: element('div', 'operations', ...buttons, note), refresh };
}

/**
 * The same operations as curl commands, for clusters with a `CLUSTER_TOKEN`, which must stay out of
 * browsers.
 * @param {string} id @param {boolean} isReader
 */
function operationCommands(id, isReader) {
  if (!needsClusterToken || !isElected() || !hasFaultInjection || id === health?.nodeId) return [];
  const shown = OPERATIONS.filter(({ of }) => (of === 'reader') === isReader).map(({ request }) => {
    const { method, path, body } = request(id);
    const json = body ? ` -H 'content-type: application/json' -d '${JSON.stringify(body)}'` : '';
    const command = `curl -H "authorization: Bearer $CLUSTER_TOKEN" -X ${method} ${placeUrl}${path}`;
    return element('p', '', ...commandWords(command + json));
  });
  const what = isReader ? 'Promotion requires' : 'Leadership transfer and removal require';
  return [element('p', 'muted', `${what} the CLUSTER_TOKEN. Run in a terminal:`), ...shown];
}

/** @param {string} id */
export function openNode(id) {
  const now = () => shownNodes().find((one) => one.id === id);
  const state = element('p', '');
  const run = element('div', '');
  const { url = '', role } = now() ?? {};
  const link = element('a', { href: `${url}/` }, `Open the web UI of ${id}`);
  link.hidden = url === '';
  const commands = operationCommands(id, role === 'reader');
  const { root, refresh } = operations(id);
  const panel = hasFaultInjection ? new FaultPanel(id) : null;
  const how =
    'Start the nodes with FAULT_INJECTION=true, including the master, to inject delays and errors here.';
  const faults = element('div', '', panel?.root ?? how);
  openPanel(id, [state, run, root, faults, ...commands, link], () => {
    const node = now();
    refresh(node);
    // Only the master forwards fault settings.
    faults.hidden = !node?.peer || !mayAsk();
    if (node === undefined) return setText(state, `Node ${id} is no longer in the cluster.`);
    setText(state, stateWords(node));
    const verb = node.status === 'Unhealthy' ? 'start' : 'stop';
    if (run.dataset.verb !== verb) {
      run.replaceChildren(`To ${verb} this node: `, ...runWords(verb, id, node.role !== 'reader'));
    }
    run.dataset.verb = verb;
    if (!faults.hidden) panel?.refresh(node.status);
  });
}
