/** The details panel. It shows one view at a time, beside the log, or over it on a phone. */

import { onCluster } from '../data/cluster.js';
import { byId, setText } from './dom.js';

/** How often the open panel is refreshed, in ms. */
const REFRESH_MS = 500;

/**
 * The open view; `refresh` updates its content.
 * @type {{refresh: () => void, opener: HTMLElement | null} | null}
 */
let activePanel = null;

/** @param {string} title @param {(Node | string)[]} content @param {() => void} [refresh] */
export function openPanel(title, content, refresh = () => {}) {
  const opener = /** @type {HTMLElement | null} */ (document.activeElement);
  const isInside = byId('panel').contains(opener);
  activePanel = { refresh, opener: isInside ? (activePanel?.opener ?? null) : opener };
  setText(byId('panel-title'), title);
  byId('panel-body').replaceChildren(...content);
  byId('panel').hidden = false;
  refresh();
  byId('panel').scrollTop = 0;
  byId('side').scrollTop = 0;
  byId('panel-title').focus();
}

export function closePanel() {
  if (activePanel === null) return;
  const { opener } = activePanel;
  activePanel = null;
  byId('panel').hidden = true;
  byId('panel-body').replaceChildren();
  if (opener?.isConnected) opener.focus();
}

/** Closes the panel if it lies over the log, as on a phone. */
export function uncoverLog() {
  if (getComputedStyle(byId('panel')).position === 'fixed') closePanel();
}

export function startPanel() {
  byId('panel-close').addEventListener('click', closePanel);
  byId('panel').addEventListener('keydown', (event) => {
    if (event.key !== 'Escape') return;
    event.stopPropagation();
    closePanel();
  });
  const refresh = () => activePanel?.refresh();
  onCluster(refresh);
  setInterval(refresh, REFRESH_MS);
}
