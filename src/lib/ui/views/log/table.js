/**
 * The log as a virtualized table: one row per message, one column per node. Only the rows in view
 * are rendered and all have the same height, so the cost does not depend on the log length. The
 * table follows the tail once it is scrolled to the end, and then adds rows only after it has read
 * their texts. A search or a tag filter limits the rows to its matches; starting one ends the other.
 */

import { isAuthorized, tokenListeners } from '../../data/api.js';
import { appendListeners } from '../../data/appends.js';
import { health, isConnected, logStart, nodeViews, onCluster } from '../../data/cluster.js';
import {
  invalidateCache,
  loadListeners,
  loadMessages,
  messageCache,
  readObstacle,
} from '../../data/message-cache.js';
import { sleep } from '../../data/throttle.js';
import { byId, element, setChildren, setData, setText, smallButton } from '../dom.js';
import { number } from '../format.js';
import { uncoverLog } from '../panel.js';
import { onFragment, onLogFragment, setFragment } from '../url-fragment.js';
import { showHeaders } from './column-headers.js';
import {
  emptyFilterText,
  filtered,
  refreshMatches,
  setFilter,
  startFilterBar,
} from './filter-bar.js';
import { startGoTo } from './go-to.js';
import { REREAD_PAUSE_MS, Row, showMessage } from './row.js';
import {
  activeSearch,
  emptySearchText,
  refreshSearch,
  setSearch,
  showPositionNote,
  startSearchBar,
} from './search-bar.js';
import {
  anchorAt,
  holdRow,
  ignoreScrollTop,
  isInView,
  isScrolledToEnd,
  positionRows,
  tableAnchor,
} from './table-position.js';

/** The height of a row with one line. */
const ROW_PX = 34;
/** The height of a row whose tags are below its text. */
const STACKED_ROW_PX = 48;
/** Tags move below the text if they would take more than this share of the message column. */
const INLINE_TAGS_SHARE_MAX = 0.3;
/** If a read takes longer than this, in ms, the table shows new rows without their texts. */
const TEXT_WAIT_MS = 2000;

/** @type {Map<number, Row>} */
let rows = new Map();
/** Spacers that stand in for the rows that are not rendered. */
const [spaceAbove, spaceBelow] = [0, 1].map(() =>
  element('tr', { class: 'space', 'aria-hidden': 'true' }, element('td', { colspan: 3 })),
);
/** The anchor whose trim has been reported. @type {typeof tableAnchor} */
let trimmedAnchor = null;
/** The row that last had the focus. */
let focusedSeq = 0;
/** The seq of the last row. It is below the log's length only while the table waits for texts. */
let lastRowSeq = 0;
/** `late`: the read has failed, or has exceeded `TEXT_WAIT_MS`. @type {'idle' | 'reading' | 'late'} */
let readState = 'idle';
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

/** The index of a message's row, or where that row would be. @param {number} seq */
function findRowIndex(seq) {
  const matches = listedRows();
  return matches === null
    ? seq - logStart()
    : matches.findLastIndex((match) => match.seq < seq) + 1;
}

/** The seq of the row that is nearest to an index. @param {number} index */
function seqNear(index) {
  return seqAt(Math.min(Math.max(0, index), rowCount() - 1));
}

/** @param {EventTarget | null} target */
function findRowOf(target) {
  return [...rows.values()].find(({ root }) => root.contains(/** @type {Node | null} */ (target)));
}

function findFocusedRow() {
  return findRowOf(document.activeElement);
}

/** @param {number} seq */
export function isRowInView(seq) {
  const row = rows.get(seq);
  return row !== undefined && isInView(row.root);
}

/** Puts the tags of all rows beside or below their text. Returns true if the row height has changed. */
function layOutTags() {
  tagsPxMax = Math.max(tagsPxMax, ...[...rows.values()].map(({ tagsPx }) => tagsPx));
  const isStacked = tagsPxMax > INLINE_TAGS_SHARE_MAX * byId('message-head').offsetWidth;
  const nextPx = isStacked ? STACKED_ROW_PX : ROW_PX;
  if (nextPx === rowPx) return false;
  rowPx = nextPx;
  setData(byId('log'), 'tags', isStacked ? 'below' : 'beside');
  byId('log').style.setProperty('--row-height', `${rowPx}px`);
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
  showHeaders(nodeViews());
  const length = health.length;
  const canWait = canReadRows() && readState !== 'late' && lastRowSeq >= logStart();
  lastRowSeq = tableAnchor === null && canWait ? Math.min(lastRowSeq, length) : length;
  const count = rowCount() - (length - lastRowSeq);
  positionRows({ count, rowPx, seqAt, indexOf: findRowIndex }, drawRows);
  reportTrimmedAnchor();
  byId('table').ariaRowCount = String(rowCount() + 1);
  // The column is as wide as the longest seq.
  byId('log').style.setProperty('--seq-length', String(number(length + 1).length));
  setText(byId('next'), health?.status === 'recovering' ? '?' : number(length + 1));
  const isAtEnd = isScrolledToEnd();
  byId('latest').hidden = isAtEnd || activeSearch !== null;
  setText(byId('latest'), `↓ Jump to latest, ${number(length)}`);
  readRows(length);
  refreshMatches(isAtEnd);
  if (layOutTags()) showTable();
}

/** @type {Parameters<typeof positionRows>[1]} */
function drawRows(first, end, abovePx, belowPx) {
  const nodes = nodeViews();
  const focused = findFocusedRow();
  /** @type {Map<number, Row>} */
  const next = new Map();
  for (let i = first; i < end; i += 1) {
    const seq = seqAt(i);
    const row = rows.get(seq) ?? new Row(seq);
    row.show(nodes, listedRows()?.[i] ?? messageCache.get(seq), activeSearch?.term ?? '');
    row.root.classList.toggle('aim', seq === tableAnchor?.seq && tableAnchor.isAimed);
    row.root.ariaRowIndex = String(i + 2);
    next.set(seq, row);
  }
  rows = next;
  const shown = [...rows.values()];
  setChildren(byId('rows'), [spaceAbove, ...shown.map(({ root }) => root), spaceBelow]);
  spaceAbove.style.height = `${abovePx}px`;
  spaceBelow.style.height = `${belowPx}px`;
  const tabStop = updateTabStop();
  if (focused !== undefined && focused !== tabStop) tabStop?.button.focus({ preventScroll: true });
}

/** The rows are one tab stop. It stays with the focus, or else Tab would reach another row. */
function updateTabStop() {
  focusedSeq = findFocusedRow()?.seq ?? focusedSeq;
  const shown = [...rows.values()];
  const last = shown.at(-1);
  const showsEnd = tableAnchor === null || findRowIndex(last?.seq ?? 0) === rowCount() - 1;
  const rowInView =
    showsEnd && !tableAnchor?.isAimed ? last : (rows.get(tableAnchor?.seq ?? 0) ?? shown[0]);
  const tabStop = rows.get(focusedSeq) ?? rowInView;
  for (const row of shown) row.button.tabIndex = row === tabStop ? 0 : -1;
  return tabStop;
}

function reportTrimmedAnchor() {
  if (tableAnchor === null || tableAnchor === trimmedAnchor || tableAnchor.seq >= logStart())
    return;
  trimmedAnchor = tableAnchor;
  showPositionNote(
    `Seq ${number(tableAnchor.seq)} has been trimmed. The list moved to the oldest retained messages.`,
  );
}

function emptyTableText() {
  if (activeSearch !== null && activeSearch.state !== 'pending')
    return emptySearchText(activeSearch);
  if (readObstacle() !== '') return readObstacle();
  if (filtered !== null) return emptyFilterText(filtered);
  if (logStart() > 1) return `All messages up to seq ${number(logStart() - 1)} have been trimmed.`;
  return 'No messages yet. Type one below: it gets a row here, with a square for each node that stores it.';
}

function canReadRows() {
  return listedRows() === null && isConnected && isAuthorized();
}

/**
 * Loads the missing messages in view, or those at the tail if the table follows it, one request at a
 * time. The redraw afterwards loads the next range, or retries this one.
 * @param {number} length of the log
 */
async function readRows(length) {
  if (readState !== 'idle' || rows.size === 0 || !canReadRows()) return;
  const last = tableAnchor === null ? length : Math.max(...rows.keys());
  // The rows of a short log do not fill the view yet.
  const count = Math.max(rows.size, Math.ceil(byId('scroll').clientHeight / rowPx));
  const first = Math.max(logStart(), last - count + 1);
  const stopWaiting = () => {
    readState = 'late';
    requestTable();
  };
  readState = 'reading';
  const timer = setTimeout(stopWaiting, TEXT_WAIT_MS);
  const needsRedraw = await loadMessages(first, last).catch(async () => {
    stopWaiting();
    await sleep(REREAD_PAUSE_MS);
    return true;
  });
  clearTimeout(timer);
  readState = 'idle';
  if (needsRedraw || last > lastRowSeq) requestTable();
  lastRowSeq = Math.max(lastRowSeq, last);
}

/** Scrolls a message, or the nearest one, to the middle of the table, and stays there. @param {number} seq */
function goToSeq(seq, { isTrimReported = false } = {}) {
  if (rowCount() === 0) return;
  anchorAt(seqNear(findRowIndex(seq)));
  if (isTrimReported) trimmedAnchor = tableAnchor;
  showTable();
}

function followTail() {
  anchorAt(null);
  showPositionNote('');
  requestTable();
}

/** Shows a message among its neighbours in the whole log. @param {number} seq */
function showInContext(seq) {
  uncoverLog();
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
  followTail();
}

/** Keyboard navigation between rows. @param {KeyboardEvent} event */
function moveFocus(event) {
  const step = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -1e15, End: 1e15 }[
    event.key
  ];
  const row = findFocusedRow();
  if (step === undefined || row === undefined) return;
  event.preventDefault();
  const seq = seqNear(findRowIndex(row.seq) + step);
  if (event.key === 'End') followTail();
  else if (rows.has(seq)) holdRow(row.seq, row.root);
  else anchorAt(seq);
  showTable();
  rows.get(seq)?.button.focus();
}

/** New messages must not move a row that the user is about to open. @param {Event} event */
function holdTarget({ target }) {
  const row = findRowOf(target);
  if (row === undefined) return;
  holdRow(row.seq, row.root);
  showTable();
}

/** @param {Event} event */
function openRow({ target }) {
  const row = findRowOf(target);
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
  box.addEventListener('scroll', requestTable);
  new ResizeObserver(requestTable).observe(box);
  byId('rows').addEventListener('keydown', moveFocus);
  byId('rows').addEventListener('focusin', (event) => {
    updateTabStop();
    const isEntering = event.relatedTarget !== null && findRowOf(event.relatedTarget) === undefined;
    if (isEntering) holdTarget(event);
  });
  byId('rows').addEventListener('pointerdown', holdTarget);
  byId('rows').addEventListener('click', openRow);
  byId('latest').addEventListener('click', () => {
    followTail();
    byId('text').focus();
  });
  startGoTo(showAll, goToSeq);
  startSearchBar(requestTable);
  startFilterBar(requestTable, goToSeq);
  onLogFragment((fragment) => {
    byId('consumer-back').setAttribute('href', `#${fragment}`);
    followTail();
  });
  onFragment(ignoreScrollTop);
  onCluster(invalidateCache);
  onCluster(requestTable);
  // A tail that retention has shortened stays open after its last row.
  loadListeners.push(requestTable);
  appendListeners.push(requestTable);
  tokenListeners.push(requestTable);
}
