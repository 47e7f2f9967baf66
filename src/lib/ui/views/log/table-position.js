/**
 * The scroll position of the table. The table either follows the tail, or keeps one message at its
 * place in the view: the anchor. `scrollTop` is derived from that, so the view stays on its rows
 * when rows before them are added or trimmed, when their height changes, and while the table is hidden.
 */

import { byId } from '../dom.js';

/** Browsers limit the height of an element to about this. A longer log scrolls in larger steps. */
const HEIGHT_MAX_PX = 15_000_000;
/** Extra rows rendered above and below the viewport. */
const OVERSCAN_ROWS = 4;
/** Browsers round the sizes of an element. */
const ROUNDING_PX = 2;

/**
 * The rows of the table. For a seq without a row, `indexOf` returns where that row would be.
 * @typedef
 *   {{count: number, rowPx: number, seqAt: (index: number) => number, indexOf: (seq: number) => number}}
 *   RowList
 */
/**
 * A message and its distance from the top of the view. `isAimed`: the user has gone to this message,
 * and not just scrolled there.
 * @typedef {{seq: number, offsetPx: number, isAimed: boolean}} Anchor
 */

/** Null while the table follows the tail. @type {Anchor | null} */
export let tableAnchor = null;
/**
 * The position as last drawn, with the distance of the anchor from the first row. Null if `scrollTop`
 * has no meaning for the current anchor.
 * @type {{scrollTop: number, viewPx: number, scale: number, anchorPx: number} | null}
 */
let drawnPosition = null;

function measureViewPx() {
  return byId('scroll').clientHeight - byId('heads').offsetHeight;
}

/** The distance of a row from the top of the view. @param {Element} row */
function measureOffsetPx(row) {
  const viewTop = byId('scroll').getBoundingClientRect().top + byId('heads').offsetHeight;
  return row.getBoundingClientRect().top - viewTop;
}

/** @param {number | null} seq the message for the middle of the view; null to follow the tail */
export function anchorAt(seq) {
  tableAnchor = seq === null ? null : { seq, offsetPx: measureViewPx() / 2, isAimed: true };
  drawnPosition = null;
}

/** Stops following the tail, and keeps a drawn row where it is. @param {number} seq @param {Element} row */
export function holdRow(seq, row) {
  if (tableAnchor !== null) return;
  tableAnchor = { seq, offsetPx: measureOffsetPx(row), isAimed: false };
  drawnPosition = null;
}

/** Whether at least half of a drawn row is in view. @param {Element} row */
export function isInView(row) {
  const middlePx = measureOffsetPx(row) + row.clientHeight / 2;
  return middlePx >= 0 && middlePx <= measureViewPx();
}

/** Call this when the table is hidden or shown, because a hidden element loses its `scrollTop`. */
export function ignoreScrollTop() {
  drawnPosition = null;
}

export function isScrolledToEnd() {
  const { scrollTop, clientHeight, scrollHeight } = byId('scroll');
  return scrollTop + clientHeight >= scrollHeight - ROUNDING_PX;
}

/** Moves the anchor if the user has scrolled since the last draw. @param {RowList} list @param {number} viewPx */
function applyScrolling({ count, rowPx, seqAt, indexOf }, viewPx) {
  const { scrollTop } = byId('scroll');
  if (drawnPosition === null || scrollTop === drawnPosition.scrollTop || count === 0) return;
  // A view that grows lowers `scrollTop`. If it then shrinks, it is no longer scrolled to the end.
  if (tableAnchor === null && viewPx !== drawnPosition.viewPx) return;
  if (isScrolledToEnd()) {
    // A lower `scrollTop` at the end means that the view has grown.
    if (scrollTop > drawnPosition.scrollTop) tableAnchor = null;
    return;
  }
  let topPx = scrollTop * drawnPosition.scale;
  if (tableAnchor !== null) {
    tableAnchor.offsetPx = drawnPosition.anchorPx - topPx;
    if (tableAnchor.offsetPx >= 0 && tableAnchor.offsetPx <= viewPx - rowPx) return;
    // The anchor has left the view. It still shows how far the rows have moved since the last draw.
    topPx = indexOf(tableAnchor.seq) * rowPx - tableAnchor.offsetPx;
  }
  const middle = Math.min(Math.max(0, Math.floor((topPx + viewPx / 2) / rowPx)), count - 1);
  tableAnchor = { seq: seqAt(middle), offsetPx: middle * rowPx - topPx, isAimed: false };
}

/**
 * Draws the rows in view, and scrolls to them.
 * @param {RowList} list
 * @param {(first: number, end: number, abovePx: number, belowPx: number) => void} draw renders an
 *   index range, and the space above and below it
 */
export function positionRows(list, draw) {
  const { count, rowPx } = list;
  const viewPx = measureViewPx();
  applyScrolling(list, viewPx);
  const fullPx = count * rowPx;
  const heightPx = Math.min(fullPx, HEIGHT_MAX_PX);
  const scale = heightPx === fullPx ? 1 : (fullPx - viewPx) / (heightPx - viewPx);
  const anchorPx = tableAnchor === null ? fullPx : list.indexOf(tableAnchor.seq) * rowPx;
  // The anchor stays in a view that has shrunk.
  const offsetPx = Math.min(tableAnchor?.offsetPx ?? 0, viewPx - rowPx);
  const topPx = Math.max(0, Math.min(anchorPx - offsetPx, fullPx - viewPx));
  // An anchor near the end is below the middle, and stays there when the log grows.
  if (tableAnchor !== null) tableAnchor.offsetPx = Math.max(tableAnchor.offsetPx, anchorPx - topPx);
  const first = Math.max(0, Math.floor(topPx / rowPx) - OVERSCAN_ROWS);
  const end = Math.min(count, Math.ceil((topPx + viewPx) / rowPx) + OVERSCAN_ROWS);
  const scrolledPx = topPx / scale;
  const abovePx = Math.max(0, scrolledPx - (topPx - first * rowPx));
  draw(first, end, abovePx, Math.max(0, heightPx - abovePx - (end - first) * rowPx));
  const box = byId('scroll');
  const targetPx = tableAnchor === null ? box.scrollHeight : scrolledPx;
  // An assignment interrupts smooth scrolling.
  if (Math.abs(box.scrollTop - targetPx) >= 1) box.scrollTop = targetPx;
  drawnPosition = { scrollTop: box.scrollTop, viewPx, scale, anchorPx };
}
