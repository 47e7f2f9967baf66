/** The header of each node's column: its status and lag. A click opens the node's panel. */

/** @import { NodeView } from '../data/cluster.js' */
import { health, isWritable } from '../data/cluster.js';
import { byId, element, setChildren, setData, setText } from './dom.js';
import { number } from './format.js';
import { openNode } from './node-panel.js';

/** With more columns than this, an icon replaces the status text. */
const LABELLED_COLUMNS_MAX = 5;
const STATUS_ICONS = { Healthy: '✓', Suspected: '!', Unhealthy: '✕', unknown: '?' };

/** @param {string} id */
function createHeader(id) {
  const parts = ['badge', 'lag', 'bar'].map((name) => element('span', name));
  const title = `Node ${id}: status, faults, how to stop or start it`;
  const button = element('button', { type: 'button', title }, element('b', '', id), ...parts);
  button.addEventListener('click', () => openNode(id));
  return element('th', { class: 'node', scope: 'col', 'data-node': id }, button);
}

/** @param {HTMLElement} header @param {NodeView} node */
function updateHeader(header, node) {
  const [badge, lag, bar] = header.querySelectorAll('span');
  const { role, progress, isUnreachable } = node;
  const length = health?.length ?? 0;
  const isBlocked = role === 'master' && !isUnreachable && !isWritable();
  const status = isBlocked ? 'Suspected' : node.status;
  setData(header, 'role', isUnreachable && role === 'master' ? 'gone' : role);
  setData(header, 'status', status);
  setText(badge, badgeOf(node));
  // The icon for narrow columns.
  setData(badge, 'sign', role === 'master' && status === 'Healthy' ? '★' : STATUS_ICONS[status]);
  const inSyncLabel = `${isUnreachable ? 'was ' : ''}${length === 0 ? 'empty' : 'in sync'}`;
  setText(
    lag,
    progress.visible >= length ? inSyncLabel : `lag ${number(length - progress.visible)}`,
  );
  bar.style.setProperty('--share', String(length === 0 ? 1 : progress.visible / length));
}

/** @param {NodeView} node */
function badgeOf({ role, status }) {
  if (status === 'unknown') return 'unknown';
  if (role === 'master' && status === 'Healthy') return isWritable() ? 'writable' : 'not writable';
  return role === 'secondary' || status !== 'Healthy' ? status : role;
}

/** @param {NodeView[]} nodes */
export function showHeaders(nodes) {
  const row = /** @type {HTMLTableRowElement} */ (byId('heads'));
  const cells = [...row.cells];
  const headers = nodes.map((node) => {
    const header = cells.find(({ dataset }) => dataset.node === node.id) ?? createHeader(node.id);
    updateHeader(header, node);
    return header;
  });
  setChildren(row, [...cells.slice(0, 3), ...headers]);
  setData(byId('log'), 'columns', nodes.length > LABELLED_COLUMNS_MAX ? 'many' : 'few');
  byId('log').style.setProperty('--nodes', String(nodes.length));
}
