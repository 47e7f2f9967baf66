/** A node's card in the diagram: its role, status, length and lag, and the button that takes it down. */

/** @import { NodeView } from '../../data/cluster.js' */
import { health, isConnected, isLengthKnown, isWritable, logStart } from '../../data/cluster.js';
import { isLosingQuorum, nodeState } from '../../data/cluster-state.js';
import {
  canSetFaults,
  partitionLeftMs,
  putFaults,
  rereadFaults,
  TAKE_DOWN_MS,
} from '../../data/faults.js';
import { hasFaultInjection } from '../../data/setup.js';
import { byId, element, setData, setNote, setText, smallButton } from '../dom.js';
import { reportOutcome } from '../forbidden.js';
import { formatLength, number } from '../format.js';
import { getFaultPanel } from './faults.js';
import { openNode } from './node-panel.js';

const ROLE_LABELS = {
  master: '★ master',
  secondary: 'secondary',
  candidate: 'candidate',
  reader: 'read replica',
};

/**
 * The status in words, and the status whose colour it has.
 * @param {NodeView} node @returns {[string, NodeView['status']]}
 */
function cardStatus(node) {
  const { id, role, status, peer } = node;
  // The master's heartbeats are the status of its peers. For other nodes, show their state.
  if (peer === null) {
    const state = nodeState(node);
    if (state === 'taken-down') return ['taken down', 'Unhealthy'];
    if (state === 'stopped') return ['Unhealthy', 'Unhealthy'];
    if (state === 'up' && id !== health?.nodeId) return ['up', 'Healthy'];
  }
  if (health === null || id !== health.nodeId || !isConnected) return [status, status];
  if (role !== 'master') return health.stale ? ['stale', 'Suspected'] : [status, status];
  if (isLosingQuorum()) return ['no quorum', 'Suspected'];
  if (isWritable()) return ['writable', 'Healthy'];
  if (health.fenced !== undefined) return ['fenced', 'Unhealthy'];
  return health.status === 'recovering' ? ['recovering', 'Suspected'] : ['read-only', 'Unhealthy'];
}

/** The node's length and lag, as far as they are known. @param {NodeView} node */
function progressText({ id, role, progress: { visible, isLowerBound }, lastSeenAt }) {
  if (health === null || lastSeenAt === null) return 'length unknown';
  if (id === health.nodeId && health.logId === null) return 'no log yet';
  const length = formatLength(visible, logStart());
  if (isLowerBound) return `had ${length}`;
  if (role === 'master' || !isLengthKnown()) return length;
  return `${length} · lag ${number(Math.max(0, health.length - visible))}`;
}

/** Only the master knows how many nodes are up. @param {NodeView} node */
function quorumCardText({ id, role }) {
  if (health === null || role !== 'master' || id !== health.nodeId || !isConnected) return '';
  if (isLosingQuorum()) return '';
  const { available, nodes, required } = health.quorum;
  return `${available} of ${nodes} up · quorum ${required}`;
}

/** @param {string} id */
function outageText(id) {
  const leftS = Math.ceil(partitionLeftMs(id) / 1000);
  return leftS === 0 ? '' : `back in ${number(leftS)} s`;
}

export class NodeCard {
  root;
  #id;
  #role = element('span', 'node-role');
  #status = element('b', 'node-status');
  #progress = element('span', 'node-progress');
  #quorum = element('span', 'node-quorum');
  #outage = element('span', 'node-outage');
  #faults;
  #toggle = smallButton('', () => this.#onToggle());
  #onChange;
  /** @type {NodeView | null} */
  #node = null;

  /** @param {string} id @param {() => void} onChange called after the card has changed a fault */
  constructor(id, onChange) {
    this.#id = id;
    this.#onChange = onChange;
    this.#faults = getFaultPanel(id).summary;
    const title = `Node ${id}: details${hasFaultInjection ? ', delays and errors' : ''}`;
    const name = element('button', { type: 'button', class: 'node-name', title }, id);
    name.addEventListener('click', () => openNode(id));
    this.#toggle.classList.add('node-toggle');
    this.#toggle.hidden = !hasFaultInjection;
    const facts = [this.#progress, this.#quorum, this.#outage, this.#faults];
    this.root = element(
      'div',
      { class: 'node-card', 'data-card': id },
      element('p', 'node-head', name, ' ', this.#role, ' ', this.#status, ' '),
      element('p', 'node-facts', ...facts.flatMap((fact) => [fact, ' '])),
      this.#toggle,
    );
  }

  /** @param {NodeView} node */
  show(node) {
    this.#node = node;
    const state = nodeState(node);
    const isDown = state === 'taken-down';
    const [statusText, status] = cardStatus(node);
    setData(this.root, 'status', status);
    setData(this.root, 'takenDown', String(isDown));
    setText(this.#role, ROLE_LABELS[node.role]);
    setText(this.#status, statusText);
    setText(this.#progress, progressText(node));
    setText(this.#quorum, quorumCardText(node));
    setText(this.#outage, isDown ? outageText(node.id) : '');
    // Only a master's peers receive frames, and a node may restart with other faults.
    this.#faults.hidden = node.peer === null || node.isUnreachable || isDown;
    const needsStart = state === 'stopped';
    const action = isDown || needsStart ? 'Bring back' : 'Take down';
    setText(this.#toggle, needsStart ? `${action}…` : action);
    this.#toggle.ariaLabel = `${action} ${node.id}`;
    this.#toggle.disabled = !needsStart && !canSetFaults();
  }

  async #onToggle() {
    const id = this.#id;
    const note = byId('cluster-note');
    setNote(note, '');
    // The panel has the command that starts the node.
    if (this.#node !== null && nodeState(this.#node) === 'stopped') return openNode(id);
    const isDown = this.root.dataset.takenDown === 'true';
    const write = async () => {
      await putFaults(id, { partitionMs: isDown ? 0 : TAKE_DOWN_MS });
      return '';
    };
    const what = isDown ? `Bringing back ${id}` : `Taking down ${id}`;
    // Any new state replaces the failure: the write is in effect, or the node has stopped.
    const currentState = () => this.#node && nodeState(this.#node);
    const stateBefore = currentState();
    await reportOutcome(
      note,
      what,
      write,
      () => ![stateBefore, 'unknown'].includes(currentState()),
    );
    rereadFaults(id);
    this.#onChange();
  }
}
