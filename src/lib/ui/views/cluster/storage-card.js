/** The card "Storage", and the alert beside the cluster status while the log or the disk is nearly full. */

/** @import { StorageRow } from './storage-status.js' */
import { health, isConnected, onCluster } from '../../data/cluster.js';
import { pollStorage, storageFigures } from '../../data/storage.js';
import { byId, element, setText } from '../dom.js';
import { listStorageRows } from './storage-status.js';

const STORAGE_POLL_MS = 3000;

/** The rows in the card, as JSON. They are replaced only on a change, so that a text selection survives. */
let shownStorageRows = '';
/** The node and its state at the last poll. */
let polledStorageState = '';

/** @param {StorageRow} row */
function createStorageRow({ label, value, note, share, kind }) {
  const details = element('dd', 'storage-note', note);
  if (share !== undefined) {
    const gauge = element('span', 'gauge');
    gauge.style.setProperty('--share', String(share));
    details.prepend(gauge);
  }
  const parts = [element('dt', 'muted', label), element('dd', '', value), details];
  return element('div', { 'data-kind': kind }, ...parts);
}

function showStorage() {
  if (health === null) return;
  const figures = storageFigures();
  // Both figures are unknown until the first poll.
  const isInMemory = figures.logBytes !== undefined && figures.diskBytes === undefined;
  setText(byId('memory-only'), isInMemory ? `${health.nodeId}: log in memory only` : '');
  const rows = listStorageRows(health, figures);
  byId('storage').hidden = rows.length === 0;
  setText(byId('storage-node'), `${isConnected ? '' : 'last seen '}on ${health.nodeId}`);
  if (JSON.stringify(rows) === shownStorageRows) return;
  shownStorageRows = JSON.stringify(rows);
  byId('storage-rows').replaceChildren(...rows.map(createStorageRow));
  const warnings = rows.filter(({ kind }) => kind === 'warn');
  byId('storage-alert').hidden = warnings.length === 0;
  setText(byId('storage-alert'), warnings.map(({ label, note }) => `${label} ${note}`).join('; '));
}

function refreshStorage() {
  if (!document.hidden) pollStorage().then(showStorage);
}

export function startStorageCard() {
  onCluster(() => {
    showStorage();
    // The figures must not contradict the cluster status until the next poll.
    const state = `${health?.nodeId} ${health?.role} ${health?.status}`;
    if (state !== polledStorageState) refreshStorage();
    polledStorageState = state;
  });
  setInterval(refreshStorage, STORAGE_POLL_MS);
}
