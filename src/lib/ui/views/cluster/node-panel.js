/** The panel with a node's state and admin actions, opened from its card or its column header. */

/** @import { NodeView } from '../../data/cluster.js' */
import { callApi, isAuthorized } from '../../data/api.js';
import {
  hasElections,
  health,
  healthAgeMs,
  isConnected,
  isLengthKnown,
  isMaster,
  logStart,
  nodeViews,
} from '../../data/cluster.js';
import { nodeState, writeState } from '../../data/cluster-state.js';
import { endpointUrl } from '../../data/endpoint.js';
import {
  hasFaultInjection,
  heartbeatOnTimeMs,
  isServedBySecondary,
  needsClusterToken,
} from '../../data/setup.js';
import { copyableCommand, runInstructions, showCommands } from '../commands.js';
import { element, setNote, setText, smallButton } from '../dom.js';
import { reportOutcome } from '../forbidden.js';
import { ago, explainError, formatLength, number, shortened, within } from '../format.js';
import { openPanel } from '../panel.js';
import { getFaultPanel } from './faults.js';
import { duplicatesText, failedDeliveriesText, lastFailureText } from './link-status.js';

/** @param {string} id */
const memberPath = (id) => `/members/${encodeURIComponent(id)}`;

/**
 * Admin operations on another node. Each applies to one role; `isApplicable` checks the node's
 * current state, and `roleAfter` is its role once the operation is in effect.
 * @type
 *   {{label: string, role: 'secondary' | 'reader', roleAfter: NodeView['role'], isApplicable: (node: NodeView) => boolean, request: (id: string) => {method: string, path: string, body?: object}}[]}
 */
const OPERATIONS = [
  {
    label: 'Transfer leadership',
    role: 'secondary',
    roleAfter: 'master',
    isApplicable: ({ status, peer }) => status === 'Healthy' && peer?.complete === true,
    request: (id) => ({ method: 'POST', path: '/handover', body: { to: id } }),
  },
  {
    label: 'Remove member',
    role: 'secondary',
    roleAfter: 'reader',
    isApplicable: () => true,
    request: (id) => ({ method: 'DELETE', path: memberPath(id) }),
  },
  {
    label: 'Promote to member',
    role: 'reader',
    roleAfter: 'secondary',
    isApplicable: ({ status }) => status === 'Healthy',
    request: (id) => ({ method: 'PUT', path: memberPath(id) }),
  },
];

/** @type {Record<ReturnType<typeof nodeState>, string>} */
const UNREPORTED_STATES = {
  up: 'The node runs, but no master reports it as Healthy.',
  'taken-down': 'Taken down: it runs, but exchanges nothing with other nodes.',
  stopped: 'The node is down.',
  unknown: 'Its current status is unknown.',
};

/** Describes the state of a node. @param {NodeView} node */
function nodeStateText(node) {
  const { role, status, progress, isUnreachable, lastSeenAt, peer, id } = node;
  const state = nodeState(node);
  const length = health?.length ?? 0;
  const sentences = [];
  const { visible, overtaken, buffered, sent } = progress;
  if (isUnreachable || progress.isLowerBound) {
    const isUnexplained = state === 'unknown' && status === 'Unhealthy';
    sentences.push(UNREPORTED_STATES[isUnexplained ? 'stopped' : state]);
    sentences.push(
      lastSeenAt === null
        ? 'Never seen, so its length and lag are unknown.'
        : `Last seen ${ago(performance.now() - lastSeenAt)}, with ${formatLength(visible, logStart())}.`,
    );
  } else {
    sentences.push(state === 'taken-down' ? UNREPORTED_STATES[state] : roleText(role, status));
    if (isLengthKnown())
      sentences.push(`${number(visible)} of ${number(length)} messages visible.`);
    else if (id === health?.nodeId && health.logId === null) sentences.push('It has no log yet.');
    else sentences.push(`It has ${formatLength(visible, logStart())}; its lag is unknown.`);
    if (id === health?.nodeId && health.stale !== undefined)
      sentences.push(`Its data may be out of date: ${explainError(health.stale.reason)}.`);
    if (buffered > overtaken) {
      const until = overtaken > visible ? ` until seq ${number(overtaken)} arrives` : '';
      sentences.push(`${number(buffered - overtaken)} buffered${until}.`);
    }
    const inFlight = sent - buffered + overtaken - visible;
    if (inFlight > 0) sentences.push(`${number(inFlight)} in flight.`);
    if (peer?.complete === false && role !== 'reader')
      sentences.push('It may have lost entries that it had before its restart.');
  }
  if (id === health?.nodeId && (health.start ?? 1) > 1)
    sentences.push(`${number(health.start - 1)} trimmed.`);
  return [...sentences, ...(peer === null || !isConnected ? [] : heartbeatSentences(peer))].join(
    ' ',
  );
}

/** @param {NodeView['role']} role @param {NodeView['status']} status */
function roleText(role, status) {
  if (role === 'master')
    return writeState() === 'unknown' ? 'Master.' : `Master: writes are ${writeState()}.`;
  if (role === 'reader')
    return 'Read replica: it receives the log, but does not count toward w or the quorum.';
  return status === 'Suspected'
    ? 'It missed a heartbeat.'
    : 'Secondary: it replicates the log from the master.';
}

/** @param {NonNullable<NodeView['peer']>} peer */
function heartbeatSentences({ status, lastSeenMsAgo, nextAttemptInMs, lastError }) {
  const sentences = [];
  if (status === 'Healthy' && lastSeenMsAgo !== null) {
    // The master sends no event for a heartbeat that succeeds in time.
    const isOnTime = lastSeenMsAgo <= heartbeatOnTimeMs;
    sentences.push(
      `Last heartbeat ${isOnTime ? within(heartbeatOnTimeMs) : ago(lastSeenMsAgo + healthAgeMs())}.`,
    );
  }
  if (nextAttemptInMs !== null) {
    const leftMs = Math.max(0, nextAttemptInMs - healthAgeMs());
    sentences.push(
      leftMs === 0 ? 'Retrying now.' : `Next attempt in ${(leftMs / 1000).toFixed(1)} s.`,
    );
  }
  if (lastError !== null) sentences.push(`Last error: ${explainError(shortened(lastError, 200))}.`);
  return sentences;
}

/** The counters of the link to a node, and its last failure. @param {NodeView['peer']} peer */
function deliveriesText(peer) {
  if (peer === null) return '';
  const parts = [failedDeliveriesText(peer), duplicatesText(peer), lastFailureText(peer)];
  return parts.filter((part) => part !== '').join('. ');
}

/**
 * Creates the admin buttons for a node, and the note that shows their result. @param {string} id
 */
function operations(id) {
  const note = element('p', { class: 'note', role: 'status' });
  let isBusy = false;
  /** @param {typeof OPERATIONS[number]} operation */
  const operate = async ({ label, roleAfter, request }) => {
    isBusy = true;
    setNote(note, `${label}: in progress.`);
    const write = async () => {
      const { path, ...options } = request(id);
      const { status } = await callApi(path, options);
      return status === 202 ? 'Written, but not yet committed by a majority.' : 'Done.';
    };
    const isInEffect = () => {
      const node = nodeViews().find((each) => each.id === id);
      // A member that was removed may not return as a read replica.
      return isMaster() && (node?.role ?? 'reader') === roleAfter;
    };
    await reportOutcome(note, `“${label}”`, write, isInEffect);
    isBusy = false;
  };
  const buttons = OPERATIONS.map((operation) =>
    smallButton(operation.label, () => operate(operation)),
  );
  const refresh = (/** @type {NodeView | undefined} */ node) => {
    const isAllowed =
      hasElections() && hasFaultInjection && !needsClusterToken && isMaster() && isAuthorized();
    for (const [i, { role, isApplicable }] of OPERATIONS.entries()) {
      buttons[i].hidden = !isAllowed || node?.peer === null || node?.role !== role;
      buttons[i].disabled = isBusy || node === undefined || !isApplicable(node);
    }
  };
  return { root: element('div', 'operations', ...buttons, note), refresh };
}

/**
 * The same operations as curl commands, for clusters with a `CLUSTER_TOKEN`, which must stay out of
 * browsers.
 * @param {NodeView | undefined} node
 */
function operationCommands(node) {
  if (!needsClusterToken || !hasElections() || !hasFaultInjection) return [];
  if (node === undefined || node.role === 'master') return [];
  if (!isConnected || (!isMaster() && health?.master === null))
    return [element('p', 'muted', 'Membership commands appear when there is a master.')];
  const { id } = node;
  const isReader = node.role === 'reader';
  const shown = OPERATIONS.filter(({ role }) => (role === 'reader') === isReader).map(
    ({ request }) => {
      const { method, path, body } = request(id);
      const json = body ? ` -H 'content-type: application/json' -d '${JSON.stringify(body)}'` : '';
      const command = `curl -H "authorization: Bearer $CLUSTER_TOKEN" -X ${method} ${endpointUrl}${path}`;
      return element('p', '', ...copyableCommand(command + json));
    },
  );
  const what = isReader ? 'Promotion requires' : 'Leadership transfer and removal require';
  return [element('p', 'muted', `${what} the CLUSTER_TOKEN. Run in a terminal:`), ...shown];
}

/** @param {string} id */
export function openNode(id) {
  const currentNode = () => nodeViews().find((node) => node.id === id);
  const state = element('p', '');
  const deliveries = element('p', 'note');
  const run = element('div', '');
  const { url = '' } = currentNode() ?? {};
  const link = element('a', { href: `${url}/` }, `Open the web UI of ${id}`);
  link.hidden = url === '';
  const commands = element('div', 'commands');
  const { root, refresh } = operations(id);
  const hint = isServedBySecondary
    ? 'Only the web UI of the master shows faults, and takes nodes down or brings them back.'
    : 'Start the nodes with FAULT_INJECTION=true, including the master, to inject delays and errors here.';
  const faults = element('div', '', hasFaultInjection ? getFaultPanel(id).open() : hint);
  openPanel(id, [state, deliveries, run, root, faults, commands, link], () => {
    const node = currentNode();
    showCommands(commands, operationCommands(node));
    refresh(node);
    // Only the master forwards fault settings.
    faults.hidden = !node?.peer || !isAuthorized();
    if (node === undefined) return setText(state, `Node ${id} is no longer in the cluster.`);
    setText(state, nodeStateText(node));
    setText(deliveries, deliveriesText(node.peer));
    const verb = nodeState(node) === 'stopped' ? 'start' : 'stop';
    if (run.dataset.verb !== verb) {
      run.replaceChildren(
        `To ${verb} this node: `,
        ...runInstructions(verb, id, node.role !== 'reader'),
      );
    }
    run.dataset.verb = verb;
    // Only a cluster with fault injection is meant for experiments.
    run.hidden = verb === 'stop' && (!hasFaultInjection || nodeState(node) === 'unknown');
  });
}
