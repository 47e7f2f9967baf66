/** The header of each node's column: its status and lag. A click opens the node's panel. */

/** @import { ShownNode } from '../data/cluster.js' */
import { health, isWritable } from '../data/cluster.js';
import { byId, element, setChildren, setData, setText } from './dom.js';
import { number } from './format.js';
import { openNode } from './node.js';

/** With more columns than this, an icon replaces the status text. */
const WORDS_MAX = 5;
const STATUS_SIGNS = { Healthy: '✓', Suspected: '!', Unhealthy: '✕', unknown: '?' };

/** @param {string} id */
function newHead(id) {
  const parts = ['badge', 'lag', 'bar'].map((name) => element('span', name));
  const title = `Node ${id}: status, faults, how to stop or start it`;
  const button = element('button', { type: 'button', title }, element('b', '', id), ...parts);
  button.addEventListener('click', () => openNode(id));
  return element('th', { class: 'node', scope: 'col', 'data-node': id }, button);
}

/** @param {HTMLElement} head @param {ShownNode} node */
function showHead(head, node) {
  const [badge, far, bar] = head.querySelectorAll('span');
  const { role, ends, isSilent } = node;
  const length = health?.length ?? 0;
  const isStuck = role === 'master' && !isSilent && !isWritable();
  const status = isStuck ? 'Suspected' : node.status;
  setData(head, 'role', isSilent && role === 'master' ? 'gone' : role);
  setData(head, 'status', status);
  setText(badge, badgeOf(node));
  // The icon for narrow columns.
  setData(badge, 'sign', role === 'master' && status === 'Healthy' ? '★' : STATUS_SIGNS[status]);
  const whole = `${isSilent ? 'was ' : ''}${length === 0 ? 'empty' : 'in sync'}`;
  setText(far, ends.visible >= length ? whole : `lag ${number(length - ends.visible)}`);
  bar.style.setProperty('--share', String(length === 0 ? 1 : ends.visible / length));
}

/** @param {ShownNode} node */
function badgeOf({ role, status }) {
  if (status === 'unknown') return 'unknown';
  if (role === 'master' && status === 'Healthy') return isWritable() ? 'writable' : 'not writable';
  return role === 'secondary' || status !== 'Healthy' ? status : role;
}

/** @param {ShownNode[]} nodes */
export function showHeads(nodes) {
  const row = /** @type {HTMLTableRowElement} */ (byId('heads'));
  const cells = [...row.cells];
  const heads = nodes.map((node) => {
    const head = cells.find(({ dataset }) => dataset.node === node.id) ?? newHead(node.id);
    showHead(head, node);
    return head;
  });
  setChildren(row, [...cells.slice(0, 3), ...heads]);
  setData(byId('log'), 'columns', nodes.length > WORDS_MAX ? 'many' : 'few');
  byId('log').style.setProperty('--nodes', String(nodes.length));
}
