/**
 * The log as a table: a row is a message, a column is a node. Only the rows in view are drawn, all of one height, so a log of
 * any length costs the same. It follows the end as long as the reader is there. A search leaves the rows that it has found.
 */

import { mayAsk, tokenListeners } from '../data/api.js';
/** @import { LoadedText } from '../data/texts.js' */
import { appendListeners } from '../data/appends.js';
import { hasContact, health, logStart, onCluster, shownNodes } from '../data/cluster.js';
import {
  forgetOtherLog,
  MATCHES_MAX,
  readTexts,
  searchLog,
  seqSince,
  texts,
} from '../data/texts.js';
import {
  announce,
  byId,
  element,
  inputById,
  onSubmit,
  setChildren,
  setText,
  smallButton,
} from './dom.js';
import { counted, number } from './format.js';
import { showHeads } from './heads.js';
import { Row, showMessage } from './row.js';

/** As in the styles. */
const ROW_PX = 34;
/** No browser makes an element much higher; a longer log is scrolled in larger steps. */
const HEIGHT_MAX_PX = 15_000_000;
/** Rows that are drawn above and below those in view. */
const MORE_ROWS = 4;

/** @type {Map<number, Row>} */
let rows = new Map();
/** They take the room of the rows that are not drawn. */
const [spaceAbove, spaceBelow] = [0, 1].map(() =>
  element('tr', { class: 'space', 'aria-hidden': 'true' }, element('td', { colspan: 3 })),
);
/** Whether the end of the log is followed. */
let isFollowing = true;
let lastTopPx = 0;
/** What a search has found, in the order of the log; null without one. @type {LoadedText[] | null} */
let matches = null;
let wanted = '';
let searching = new AbortController();
let isReading = false;
let nextFrame = 0;

function rowCount() {
  return matches?.length ?? (health?.length ?? 0) - logStart() + 1;
}

/** @param {number} index @returns {number} */
function seqAt(index) {
  return matches?.[index].seq ?? logStart() + index;
}

/** @param {number} seq */
function indexOf(seq) {
  return matches?.findIndex((one) => one.seq === seq) ?? seq - logStart();
}

/** The rows that are in view, by their indexes, and where they stand. */
function viewOf() {
  const box = byId('scroll');
  const count = rowCount();
  const viewPx = box.clientHeight - byId('heads').offsetHeight;
  const [fullPx, heightPx] = [count * ROW_PX, Math.min(count * ROW_PX, HEIGHT_MAX_PX)];
  const scale = heightPx === fullPx ? 1 : (fullPx - viewPx) / (heightPx - viewPx);
  // There may be fewer rows than before.
  const scrolledPx = Math.min(box.scrollTop, Math.max(0, heightPx - viewPx));
  const topPx = scrolledPx * scale;
  const first = Math.max(0, Math.floor(topPx / ROW_PX) - MORE_ROWS);
  const end = Math.min(count, Math.ceil((topPx + viewPx) / ROW_PX) + MORE_ROWS);
  const abovePx = scrolledPx - (topPx - first * ROW_PX);
  return { first, end, abovePx, heightPx, scale, viewPx };
}

function requestTable() {
  cancelAnimationFrame(nextFrame);
  nextFrame = requestAnimationFrame(showTable);
}

function showTable() {
  if (health === null) return;
  const nodes = shownNodes();
  showHeads(nodes);
  const box = byId('scroll');
  // First the height: the end is where it will be.
  const { heightPx, viewPx } = viewOf();
  if (isFollowing && heightPx > viewPx) {
    spaceBelow.style.height = `${heightPx}px`;
    box.scrollTop = heightPx;
  }
  const { first, end, abovePx } = viewOf();
  /** @type {Map<number, Row>} */
  const next = new Map();
  for (let i = first; i < end; i += 1) {
    const seq = seqAt(i);
    const row = rows.get(seq) ?? new Row(seq);
    row.show(nodes, matches?.[i] ?? texts.get(seq), wanted);
    row.button.tabIndex = i === end - 1 ? 0 : -1;
    row.root.ariaRowIndex = String(i + 2);
    next.set(seq, row);
  }
  rows = next;
  const shown = [...rows.values()].map(({ root }) => root);
  setChildren(byId('rows'), [spaceAbove, ...shown, spaceBelow]);
  spaceAbove.style.height = `${abovePx}px`;
  spaceBelow.style.height = `${Math.max(0, heightPx - abovePx - shown.length * ROW_PX)}px`;
  if (isFollowing) box.scrollTop = heightPx;
  byId('table').ariaRowCount = String(rowCount() + 1);
  const length = health.length;
  setText(byId('no-rows'), rowCount() > 0 ? '' : emptyWords());
  setText(byId('next'), number(length + 1));
  byId('latest').hidden = isFollowing || matches !== null;
  setText(byId('latest'), `↓ To the end, ${number(length)}`);
  readRows(first, end).catch(() => {});
}

function emptyWords() {
  if (!mayAsk()) return 'The messages appear here when the token is entered.';
  if (matches !== null) return wanted === '' ? '' : 'No message has that text.';
  if (health?.logId === null) return 'The log is not known yet.';
  return 'No messages yet. Type the first one below: it gets a row here, and a square for each node that has it.';
}

/** Reads the texts that are missing in view; where the reader is by then is read next. @param {number} first @param {number} end */
async function readRows(first, end) {
  if (isReading || matches !== null || end <= first || !hasContact || !mayAsk()) return;
  isReading = true;
  try {
    if (await readTexts(seqAt(first), seqAt(end - 1))) requestTable();
  } finally {
    isReading = false;
  }
}

/** Shows a message in the middle of the table, or the nearest one. @param {number} seq */
function goToSeq(seq) {
  const index = Math.min(Math.max(0, indexOf(seq)), rowCount() - 1);
  isFollowing = false;
  const { scale, viewPx, heightPx } = viewOf();
  // There may have been fewer rows until now.
  spaceBelow.style.height = `${heightPx}px`;
  byId('scroll').scrollTop = (index * ROW_PX - viewPx / 2) / scale;
  showTable();
  for (const row of rows.values()) row.root.classList.toggle('aim', row.seq === seqAt(index));
  return rows.get(seqAt(index));
}

/** @param {string} text a seq or a time */
async function goToPlace(text) {
  endSearch();
  if (/^[\d,]{1,9}$/.test(text)) {
    goToSeq(Number(text.replaceAll(',', '')));
    return say('');
  }
  // A time of the day is one here, and the node may be elsewhere.
  const minutes = -new Date().getTimezoneOffset();
  const offset = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16);
  const zone = `${minutes < 0 ? '-' : '+'}${offset}`;
  const isLocal = /:|-\d\d|day$/.test(text) && !/z$|[+-]\d\d:?\d\d$/i.test(text);
  try {
    const seq = await seqSince(isLocal ? `${text} ${zone}` : text);
    if (seq === null) return say(`No message came since ${text}.`);
    goToSeq(seq);
    say(`${number(seq)} is the first since ${text}.`);
  } catch (error) {
    say(/** @type {Error} */ (error).message);
  }
}

/** @param {string} words @param {string} [button] what ends the search, if there is one */
function say(words, button = '') {
  byId('result').hidden = words === '';
  // Not each step of a search.
  if (words !== '' && button !== 'Stop') announce(words);
  setText(byId('found'), words);
  setText(byId('found-stop'), button);
  byId('found-stop').hidden = button === '';
}

async function findText() {
  const text = inputById('search').value;
  endSearch();
  if (text === '') return;
  const search = new AbortController();
  /** @type {LoadedText[]} */
  const found = [];
  [wanted, searching, matches, isFollowing] = [text, search, found, true];
  const bar = /** @type {HTMLProgressElement} */ (byId('progress'));
  [bar.value, bar.hidden] = [0, false];
  const total = number(health?.length ?? 0);
  const words = () =>
    `${counted(found.length, 'message')} ${found.length === 1 ? 'has' : 'have'} it`;
  say(`Searching ${total} messages`, 'Stop');
  try {
    await searchLog(text, search.signal, (news, share) => {
      found.unshift(...news);
      bar.value = share;
      say(`${words()}, ${Math.floor(share * 100)} % of ${total} searched`, 'Stop');
      requestTable();
    });
    const isCut = found.length >= MATCHES_MAX ? ' or more; these are the last' : '';
    say(`${words()}${isCut}.`, 'Show all messages');
  } catch (error) {
    if (matches !== found) return;
    const why = search.signal.aborted ? 'Stopped' : /** @type {Error} */ (error).message;
    say(`${why}: ${words()} so far.`, 'Show all messages');
  } finally {
    if (matches === found) bar.hidden = true;
  }
}

/** All messages are shown again. */
function endSearch() {
  searching.abort();
  [matches, wanted] = [null, ''];
  byId('progress').hidden = true;
  say('');
  requestTable();
}

/** Goes to the end of the log, and follows it. */
export function followEnd() {
  if (matches !== null) endSearch();
  isFollowing = true;
  requestTable();
}

/** From row to row by the keyboard. @param {KeyboardEvent} event */
function moveFocus(event) {
  const step = { ArrowUp: -1, ArrowDown: 1, PageUp: -10, PageDown: 10, Home: -1e15, End: 1e15 }[
    event.key
  ];
  const row = [...rows.values()].find(({ button }) => button === document.activeElement);
  if (step === undefined || row === undefined) return;
  event.preventDefault();
  const seq = seqAt(Math.min(Math.max(0, indexOf(row.seq) + step), rowCount() - 1));
  const target = rows.get(seq) ?? goToSeq(seq);
  target?.button.focus();
}

/** @param {Event} event */
function openRow({ target }) {
  const row = [...rows.values()].find(({ root }) => root.contains(/** @type {Node} */ (target)));
  if (row === undefined) return;
  const selection = getSelection();
  // Selecting text is no click.
  if (selection?.isCollapsed === false && selection.containsNode(row.root, true)) return;
  const { seq } = row;
  const show = () => {
    endSearch();
    goToSeq(seq);
  };
  const more = matches === null ? [] : [smallButton('Show it among the others', show)];
  showMessage(seq, ...more);
}

export function startTable() {
  const box = byId('scroll');
  box.addEventListener('scroll', () => {
    const isAtEnd = box.scrollTop + box.clientHeight >= box.scrollHeight - ROW_PX / 2;
    // Only who scrolls up leaves the end: the table may as well have become lower.
    isFollowing = isAtEnd || (isFollowing && box.scrollTop >= lastTopPx);
    lastTopPx = box.scrollTop;
    requestTable();
  });
  new ResizeObserver(requestTable).observe(box);
  byId('rows').addEventListener('keydown', moveFocus);
  byId('rows').addEventListener('click', openRow);
  byId('latest').addEventListener('click', () => {
    followEnd();
    byId('text').focus();
  });
  onSubmit('find', findText);
  // The cross of the field, in browsers that have one.
  inputById('search').addEventListener('search', () => {
    if (inputById('search').value === '') endSearch();
  });
  byId('found-stop').addEventListener('click', () => {
    if (!byId('progress').hidden) return searching.abort();
    inputById('search').value = '';
    endSearch();
  });
  onSubmit('go', () => goToPlace(inputById('place').value.trim()));
  onCluster(forgetOtherLog);
  onCluster(requestTable);
  appendListeners.push(requestTable);
  tokenListeners.push(requestTable);
}
