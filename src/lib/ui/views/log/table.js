/**
 * The log as a virtualized table: one row per message, one column per node. Only the rows in view
 * are rendered and all have the same height, so the cost does not depend on the log length. The
 * table follows the tail while it is scrolled to the end. A search or a tag filter limits the rows
 * to its matches; starting one ends the other.
 */

import { isAuthorized, tokenListeners } from '../../data/api.js';
import { appendListeners } from '../../data/appends.js';
import { health, isConnected, logStart, nodeViews, onCluster } from '../../data/cluster.js';
import {
  invalidateCache,
  loadMessages,
  messageCache,
  readObstacle,
} from '../../data/message-cache.js';
import { byId, element, setChildren, setData, setText, smallButton } from '../dom.js';
import { number } from '../format.js';
import { onFragment, setFragment } from '../url-fragment.js';
import { showHeaders } from './column-headers.js';
import {
  emptyFilterText,
  filtered,
  refreshMatches,
  setFilter,
  startFilterBar,
} from './filter-bar.js';
import { startGoTo } from './go-to.js';
import { Row, showMessage } from './row.js';
import {
  activeSearch,
  emptySearchText,
  refreshSearch,
  setSearch,
  startSearchBar,
} from './search-bar.js';

/** The height of a row with one line. */
const ROW_PX = 34;
/** The height of a row whose tags are below its text. */
const STACKED_ROW_PX = 48;
/** Tags move below the text if they would take more than this share of the message column. */
const INLINE_TAGS_SHARE_MAX = 0.3;
/** Browsers limit the height of an element to about this. A longer log scrolls in larger steps. */
const HEIGHT_MAX_PX = 15_000_000;
/** Extra rows rendered above and below the viewport. */
const OVERSCAN_ROWS = 4;

/** @type {Map<number, Row>} */
let rows = new Map();
/** Spacers that stand in for the rows that are not rendered. */
const [spaceAbove, spaceBelow] = [0, 1].map(() =>
  element('tr', { class: 'space', 'aria-hidden': 'true' }, element('td', { colspan: 3 })),
);
/** Whether the table follows the tail of the log. */
let isFollowing = true;
let lastTopPx = 0;
let isReading = false;
let nextFrame = 0;
let rowPx = ROW_PX;
/** The widest tags of any row so far. It never falls, so scrolling does not switch the layout back and forth. */
let tagsPxMax = 0;

/** The rows of a search or a filter; null if the table shows the whole log. */
function listedRows() {
  return activeSearch?.matches ?? filtered?.matches ?? null;
}

function rowCount() {
  return listedRows()?.length ?? (health?.length ?? 0) - logStart() + 1;
}

/** @param {number} index @returns {number} */
function seqAt(index) {
  return listedRows()?.[index].seq ?? logStart() + index;
}

/** @param {number} seq */
function findRowIndex(seq) {
  return listedRows()?.findIndex((match) => match.seq === seq) ?? seq - logStart();
}

/** The index range of the rows to render, and their position. */
function visibleRange() {
  const box = byId('scroll');
  const count = rowCount();
  const viewPx = box.clientHeight - byId('heads').offsetHeight;
  const fullPx = count * rowPx;
  const heightPx = Math.min(count * rowPx, HEIGHT_MAX_PX);
  const scale = heightPx === fullPx ? 1 : (fullPx - viewPx) / (heightPx - viewPx);
  // The number of rows may have shrunk.
  const scrolledPx = Math.min(box.scrollTop, Math.max(0, heightPx - viewPx));
  const topPx = scrolledPx * scale;
  const first = Math.max(0, Math.floor(topPx / rowPx) - OVERSCAN_ROWS);
  const end = Math.min(count, Math.ceil((topPx + viewPx) / rowPx) + OVERSCAN_ROWS);
  const abovePx = scrolledPx - (topPx - first * rowPx);
  return { first, end, abovePx, heightPx, scale, viewPx };
}

/** Puts the tags of all rows beside or below their text. Returns true if the row height has changed. */
function layOutTags() {
  tagsPxMax = Math.max(tagsPxMax, ...[...rows.values()].map(({ tagsPx }) => tagsPx));
  const isStacked = tagsPxMax > INLINE_TAGS_SHARE_MAX * byId('message-head').offsetWidth;
  const nextPx = isStacked ? STACKED_ROW_PX : ROW_PX;
  if (nextPx === rowPx) return false;
  const box = byId('scroll');
  const { viewPx, heightPx: heightBeforePx } = visibleRange();
  const middle = (box.scrollTop + viewPx / 2) / Math.max(1, heightBeforePx);
  rowPx = nextPx;
  setData(byId('log'), 'tags', isStacked ? 'below' : 'beside');
  byId('log').style.setProperty('--row-height', `${rowPx}px`);
  // Keep the same message in the middle of the view.
  const { heightPx } = visibleRange();
  spaceBelow.style.height = `${heightPx}px`;
  box.scrollTop = middle * heightPx - viewPx / 2;
  lastTopPx = 0;
  return true;
}

function requestTable() {
  cancelAnimationFrame(nextFrame);
  nextFrame = requestAnimationFrame(showTable);
}

function showTable() {
  refreshSearch();
  const isEmpty = health === null || rowCount() === 0;
  setText(byId('no-rows'), isEmpty ? emptyTableText() : '');
  if (health === null || byId('log').hidden) return;
  const nodes = nodeViews();
  showHeaders(nodes);
  const box = byId('scroll');
  // Set the height first, so that scrolling reaches the new end.
  const { heightPx, viewPx } = visibleRange();
  if (isFollowing && heightPx > viewPx) {
    spaceBelow.style.height = `${heightPx}px`;
    box.scrollTop = heightPx;
  }
  const { first, end, abovePx } = visibleRange();
  /** @type {Map<number, Row>} */
  const next = new Map();
  for (let i = first; i < end; i += 1) {
    const seq = seqAt(i);
    const row = rows.get(seq) ?? new Row(seq);
    row.show(nodes, listedRows()?.[i] ?? messageCache.get(seq), activeSearch?.term ?? '');
    row.button.tabIndex = i === end - 1 ? 0 : -1;
    row.root.ariaRowIndex = String(i + 2);
    next.set(seq, row);
  }
  rows = next;
  const shown = [...rows.values()].map(({ root }) => root);
  setChildren(byId('rows'), [spaceAbove, ...shown, spaceBelow]);
  spaceAbove.style.height = `${abovePx}px`;
  spaceBelow.style.height = `${Math.max(0, heightPx - abovePx - shown.length * rowPx)}px`;
  if (isFollowing) box.scrollTop = heightPx;
  byId('table').ariaRowCount = String(rowCount() + 1);
  const length = health.length;
  // The column is as wide as the longest seq.
  byId('log').style.setProperty('--seq-length', String(number(length + 1).length));
  setText(byId('next'), health?.status === 'recovering' ? '?' : number(length + 1));
  byId('latest').hidden = isFollowing || activeSearch !== null;
  setText(byId('latest'), `↓ Jump to latest, ${number(length)}`);
  readRows(first, end).catch(() => {});
  refreshMatches(isFollowing);
  if (layOutTags()) showTable();
}

function emptyTableText() {
  if (activeSearch !== null && activeSearch.state !== 'pending')
    return emptySearchText(activeSearch);
  if (readObstacle() !== '') return readObstacle();
  if (filtered !== null) return emptyFilterText(filtered);
  if (logStart() > 1) return `All messages up to seq ${number(logStart() - 1)} have been trimmed.`;
  return 'No messages yet. Type one below: it gets a row here, with a square for each node that stores it.';
}

/**
 * Loads the missing messages in view, one request at a time. The redraw afterwards loads the next
 * range.
 * @param {number} first @param {number} end
 */
async function readRows(first, end) {
  if (isReading || listedRows() !== null || end <= first || !isConnected || !isAuthorized()) return;
  isReading = true;
  try {
    if (await loadMessages(seqAt(first), seqAt(end - 1))) requestTable();
  } finally {
    isReading = false;
  }
}

/** Scrolls a message, or the nearest one, to the middle of the table. @param {number} seq */
function goToSeq(seq) {
  if (rowCount() === 0) return undefined;
  const index = Math.min(Math.max(0, findRowIndex(seq)), rowCount() - 1);
  isFollowing = false;
  const { scale, viewPx, heightPx } = visibleRange();
  // The table may have had fewer rows until now.
  spaceBelow.style.height = `${heightPx}px`;
  byId('scroll').scrollTop = (index * rowPx - viewPx / 2) / scale;
  showTable();
  for (const row of rows.values()) row.root.classList.toggle('aim', row.seq === seqAt(index));
  return rows.get(seqAt(index));
}

/** Shows a message among its neighbours in the whole log. @param {number} seq */
function showInContext(seq) {
  showAll();
  goToSeq(seq);
}

/** Ends the search or the filter. */
function showAll() {
  setFilter([]);
  setSearch('');
}

/**
 * Scrolls to the end of the log and follows the tail.
 * @param {string[]} [tags] of a message that is about to be appended; a filter that hides it ends
 */
export function followEnd(tags = []) {
  if (byId('log').hidden) setFragment('');
  if (filtered?.accepts(tags) === false) setFilter([]);
  setSearch('');
  isFollowing = true;
  requestTable();
}

/** Keyboard navigation between rows. @param {KeyboardEvent} event */
function moveFocus(event) {
  const step = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -1e15, End: 1e15 }[
    event.key
  ];
  const row = [...rows.values()].find(({ button }) => button === document.activeElement);
  if (step === undefined || row === undefined) return;
  event.preventDefault();
  const seq = seqAt(Math.min(Math.max(0, findRowIndex(row.seq) + step), rowCount() - 1));
  const target = rows.get(seq) ?? goToSeq(seq);
  target?.button.focus();
}

/** @param {Event} event */
function openRow({ target }) {
  const row = [...rows.values()].find(({ root }) => root.contains(/** @type {Node} */ (target)));
  if (row === undefined) return;
  const selection = getSelection();
  // Selecting text does not count as a click.
  if (selection?.isCollapsed === false && selection.containsNode(row.root, true)) return;
  const { seq } = row;
  const show = () => showInContext(seq);
  const more = listedRows() === null ? [] : [smallButton('Show in context', show)];
  showMessage(seq, ...more);
  requestTable();
}

export function startTable() {
  const box = byId('scroll');
  box.addEventListener('scroll', () => {
    const isAtEnd = box.scrollTop + box.clientHeight >= box.scrollHeight - rowPx / 2;
    // Stop following only if the user scrolled up. A resize can also move the end out of view.
    isFollowing = isAtEnd || (isFollowing && box.scrollTop >= lastTopPx);
    lastTopPx = box.scrollTop;
    requestTable();
  });
  new ResizeObserver(requestTable).observe(box);
  byId('rows').addEventListener('keydown', moveFocus);
  byId('rows').addEventListener('click', openRow);
  byId('latest').addEventListener('click', () => {
    isFollowing = true;
    requestTable();
    byId('text').focus();
  });
  startGoTo(showAll, goToSeq);
  startSearchBar(requestTable);
  startFilterBar((keepInView) => {
    if (keepInView === undefined) requestTable();
    else goToSeq(keepInView);
  });
  onFragment(() => {
    isFollowing = true;
    // The rows are replaced, so a lower scroll position does not mean that the user scrolled up.
    lastTopPx = 0;
    requestTable();
  });
  onCluster(invalidateCache);
  onCluster(requestTable);
  appendListeners.push(requestTable);
  tokenListeners.push(requestTable);
}
