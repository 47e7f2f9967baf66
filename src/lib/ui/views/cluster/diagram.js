/**
 * The diagram of the cluster: the master's card, and a link to the card of each other node. The
 * cards keep their order in the document, so that a failover does not take the keyboard focus away.
 */

/** @import { NodeView } from '../../data/cluster.js' */
import { hasElections, health, nodeViews, onCluster } from '../../data/cluster.js';
import { TAKE_DOWN_MS } from '../../data/faults.js';
import { hasFaultInjection } from '../../data/setup.js';
import { byId, element, setChildren, setData, setText } from '../dom.js';
import { formatExactDuration } from '../format.js';
import { startCollapsing } from './diagram-room.js';
import { Link } from './link.js';
import { NodeCard } from './node-card.js';

/** How often the diagram is redrawn while a retry counts down, in ms. */
const COUNTDOWN_MS = 100;
/** How often it is redrawn otherwise, in ms. Faults change without a health event. */
const DIAGRAM_REFRESH_MS = 250;
/** With more links than this, a wide screen gives each card a single line. */
const ROOMY_LINKS_MAX = 3;

/** @typedef {{item: HTMLElement, card: NodeCard, link: Link}} DiagramNode */

/** @type {Map<string, DiagramNode>} */
let diagramNodes = new Map();
let diagramTimer = 0;
/** Stands in for the master while none is known. */
const vacancy = element('p', 'node-card vacancy');
const vacancyItem = element('li', { 'data-place': 'hub' }, vacancy);

/** @param {string} id @returns {DiagramNode} */
function createDiagramNode(id) {
  const card = new NodeCard(id, showDiagram);
  const link = new Link(id);
  return { item: element('li', '', card.root, link.root), card, link };
}

/** Where a node's link joins the trunk. @param {NodeView} node @param {NodeView[]} others */
function placeOf(node, others) {
  if (!others.includes(node)) return 'hub';
  if (others.length === 1) return 'only';
  if (node === others[0]) return 'first';
  return node === others.at(-1) ? 'last' : 'middle';
}

function showDiagram() {
  clearTimeout(diagramTimer);
  byId('cluster').hidden = health === null;
  const nodes = nodeViews();
  const master = nodes.find(({ role }) => role === 'master');
  const others = nodes.filter((node) => node !== master);
  let isCountingDown = false;
  diagramNodes = new Map(
    nodes.map(({ id }) => [id, diagramNodes.get(id) ?? createDiagramNode(id)]),
  );
  for (const node of nodes) {
    const { item, card, link } = /** @type {DiagramNode} */ (diagramNodes.get(node.id));
    setData(item, 'place', placeOf(node, others));
    card.show(node);
    link.root.hidden = master === undefined || node === master;
    if (master !== undefined && node !== master && link.show(node, master.id))
      isCountingDown = true;
  }
  const list = byId('nodes');
  const items = [...diagramNodes.values()].map(({ item }) => item);
  setText(
    vacancy,
    hasElections()
      ? 'No master until an election succeeds'
      : 'This node does not report on its master',
  );
  setData(vacancy, 'kind', hasElections() ? 'warn' : '');
  setChildren(list, master === undefined ? [...items, vacancyItem] : items);
  setData(list, 'density', others.length > ROOMY_LINKS_MAX ? 'dense' : 'roomy');
  const shape = others.length === 0 ? 'standalone' : 'tree';
  setData(list, 'shape', master === undefined ? 'masterless' : shape);
  list.style.setProperty('--links', String(Math.max(1, others.length)));
  diagramTimer = window.setTimeout(showDiagram, isCountingDown ? COUNTDOWN_MS : DIAGRAM_REFRESH_MS);
}

export function startDiagram() {
  if (hasFaultInjection) {
    const duration = formatExactDuration(TAKE_DOWN_MS);
    const hint = `“Take down” partitions a node for ${duration}. Click a secondary’s name for delays and errors.`;
    setText(byId('cluster-hint'), hint);
  }
  startCollapsing();
  onCluster(showDiagram);
}
