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
    words: 'Hand over to it',
    of: 'secondary',
    suits: ({ status, peer }) => status === 'Healthy' && peer?.complete === true,
    request: (id) => ({ method: 'POST', path: '/handover', body: { to: id } }),
  },
  {
    words: 'Remove it from the members',
    of: 'secondary',
    suits: () => true,
    request: (id) => ({ method: 'DELETE', path: memberPath(id) }),
  },
  {
    words: 'Make it a member',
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
    const when =
      at === null ? 'It was not heard yet' : `It was last heard ${ago(performance.now() - at)}`;
    said.push(status === 'Unhealthy' ? 'It does not answer.' : 'Nobody says how it is now.');
    said.push(`${when}${at === null ? '' : `, and showed ${counted(visible, 'message')}`}.`);
  } else {
    said.push(roleWords(role, status));
    said.push(`It shows ${number(visible)} of ${number(length)}.`);
    if (buffered > overtaken) {
      const until = overtaken > visible ? ` until ${number(overtaken)} is there` : '';
      said.push(`${number(buffered - overtaken)} held back${until}.`);
    }
    const onTheirWay = sent - buffered + overtaken - visible;
    if (onTheirWay > 0) said.push(`${number(onTheirWay)} on the way.`);
    if (peer?.complete === false && role !== 'reader')
      said.push('It may lack what it had before it was started.');
  }
  if (id === health?.nodeId && (health.start ?? 1) > 1)
    said.push(`${number(health.start - 1)} are trimmed.`);
  return [...said, ...(peer === null || !hasContact ? [] : timeWords(peer))].join(' ');
}

/** @param {ShownNode['role']} role @param {ShownNode['status']} status */
function roleWords(role, status) {
  if (role === 'master')
    return `It is the master, and takes ${isWritable() ? '' : 'no '}appends now.`;
  if (role === 'reader')
    return 'It is a reader: it gets the log, and counts for no w and no quorum.';
  return status === 'Suspected'
    ? 'It has not answered in time.'
    : 'It gets the log from the master.';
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
    said.push(leftMs === 0 ? 'Trying now.' : `Next attempt in ${(leftMs / 1000).toFixed(1)} s.`);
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
    setText(note, `${words}: under way.`);
    try {
      const { path, ...options } = request(id);
      const { status } = await call(path, options);
      setText(note, status === 202 ? 'Written, but not certain until a majority has it.' : 'Done.');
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
  const what = isReader ? 'Making it a member needs' : 'Handing over and removing need';
  return [element('p', 'muted', `${what} the CLUSTER_TOKEN, in a terminal:`), ...shown];
}

/** @param {string} id */
export function openNode(id) {
  const now = () => shownNodes().find((one) => one.id === id);
  const state = element('p', '');
  const run = element('div', '');
  const { url = '', role } = now() ?? {};
  const link = element('a', { href: `${url}/` }, `Open the page of ${id}`);
  link.hidden = url === '';
  const commands = operationCommands(id, role === 'reader');
  const { root, refresh } = operations(id);
  const panel = hasFaultInjection ? new FaultPanel(id) : null;
  const how =
    'Start the nodes with FAULT_INJECTION=true, also the master, to delay it here, or let it fail.';
  const faults = element('div', '', panel?.root ?? how);
  openPanel(id, [state, run, root, faults, ...commands, link], () => {
    const node = now();
    refresh(node);
    // Only the master forwards fault settings.
    faults.hidden = !node?.peer || !mayAsk();
    if (node === undefined) return setText(state, `${id} is not there any more.`);
    setText(state, stateWords(node));
    const verb = node.status === 'Unhealthy' ? 'start' : 'stop';
    if (run.dataset.verb !== verb) {
      run.replaceChildren(`To ${verb} it: `, ...runWords(verb, id, node.role !== 'reader'));
    }
    run.dataset.verb = verb;
    if (!faults.hidden) panel?.refresh(node.status);
  });
}
