/**
 * Collapses the diagram while it would leave the table only its minimum height. Once the user has
 * opened or used the diagram, it stays open, and the page scrolls instead.
 */

import { health, onCluster } from '../../data/cluster.js';
import { byId } from '../dom.js';

const COLLAPSED_KEY = 'cluster-diagram-collapsed';
/** The table gets room for this many rows, or for all of a shorter log. */
const ROWS_WANTED = 3;

/** Only `collapsed` outlasts a reload. @type {'collapsed' | 'open' | 'automatic'} */
let diagramChoice = 'automatic';

/** @param {boolean} isCollapsed */
function setCollapsed(isCollapsed) {
  byId('cluster-toggle').ariaExpanded = String(!isCollapsed);
  byId('cluster-body').hidden = isCollapsed;
  byId('cluster-hint').hidden = isCollapsed;
}

function fitDiagram() {
  // Always measure with the diagram open, so that the result does not depend on the previous one.
  setCollapsed(diagramChoice === 'collapsed');
  if (diagramChoice !== 'automatic' || byId('log').hidden) return;
  const table = byId('scroll');
  setCollapsed(table.offsetHeight <= Number.parseFloat(getComputedStyle(table).minHeight));
}

/** A browser may deny access to its storage. The choice then lasts until the next reload. */
export function startCollapsing() {
  try {
    if (localStorage.getItem(COLLAPSED_KEY) === 'true') diagramChoice = 'collapsed';
  } catch {}
  byId('cluster-toggle').addEventListener('click', () => {
    diagramChoice = byId('cluster-body').hidden ? 'open' : 'collapsed';
    fitDiagram();
    try {
      localStorage.setItem(COLLAPSED_KEY, String(diagramChoice === 'collapsed'));
    } catch {}
  });
  // "Take down" lengthens the cluster status, which must not hide "Bring back". Safari does not
  // focus a clicked button.
  for (const type of ['click', 'focusin']) {
    byId('cluster-body').addEventListener(type, () => {
      diagramChoice = 'open';
    });
  }
  onCluster(() => {
    const rows = Math.min(Math.max(1, health?.length ?? 0), ROWS_WANTED);
    byId('log').style.setProperty('--rows-wanted', String(rows));
  });
  // A resize within the observer's callback would be reported as an error.
  const observer = new ResizeObserver(() => requestAnimationFrame(fitDiagram));
  for (const id of ['scroll', 'cluster']) observer.observe(byId(id));
  fitDiagram();
}
