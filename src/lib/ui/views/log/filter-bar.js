/** The field that filters the table by tags, its status bar, and the tag buttons that fill it in. */

import { tokenListeners } from '../../data/api.js';
import { readObstacle } from '../../data/message-cache.js';
import { FilteredLog, filterOfQuery, filterQuery, parseFilter } from '../../data/tag-filter.js';
import { sleep } from '../../data/throttle.js';
import { describeFilter, WRITER_PREFIX } from '../../data/writer.js';
import { announce, byId, element, inputById, onSubmit, setData, setText } from '../dom.js';
import { counted, number } from '../format.js';
import { onLogFragment, parseSearchTerm, setFragment } from '../url-fragment.js';

/** The pause after a load of matches, and after a failed one, in ms. */
const LOAD_PAUSE_MS = 100;
const FAILURE_PAUSE_MS = 1000;

/** Null while the table is not filtered. @type {FilteredLog | null} */
export let filtered = null;
/** The filter whose matches are being loaded. @type {FilteredLog | null} */
let loading = null;
let onFilterMatches = () => {};

/** Filters the table, and adds a history entry. @param {string[][]} alternatives empty for no filter */
export function setFilter(alternatives) {
  if (alternatives.length > 0 || filtered !== null) setFragment(filterQuery(alternatives));
}

/** @param {string[][]} alternatives */
function applyFilter(alternatives) {
  filtered?.close();
  filtered = alternatives.length === 0 ? null : new FilteredLog(alternatives);
  inputById('filter-tags').value = alternatives.map((tags) => tags.join()).join(' ');
  showFilterStatus();
}

/**
 * Loads the matches if they are out of date. The redraw afterwards calls this again.
 * @param {boolean} isAtEnd whether to load new matches, which replace the oldest rows
 */
export async function refreshMatches(isAtEnd) {
  const current = filtered;
  showFilterStatus();
  if (current === null || current === loading || readObstacle() !== '') return;
  const isReload = current.needsReload;
  const isWanted = isAtEnd || current.problem !== '';
  if (!isReload && !(isWanted && current.isBehind)) return;
  loading = current;
  await current.load();
  if (current !== filtered) return;
  showFilterStatus();
  if (isReload && current.problem === '') announce(byId('filter-status').textContent ?? '');
  onFilterMatches();
  await sleep(current.problem === '' ? LOAD_PAUSE_MS : FAILURE_PAUSE_MS);
  if (loading === current) loading = null;
  onFilterMatches();
}

function showFilterStatus() {
  setText(byId('filter-status'), filtered === null ? '' : filterStatusText(filtered));
  byId('filter-result').hidden = filtered === null;
  if (filtered === null) return;
  const { problem, needsReload, hasOlder } = filtered;
  setData(byId('filter-result'), 'kind', problem === '' ? '' : 'bad');
  // The node filters in one request, so the progress is indeterminate.
  byId('filter-progress').hidden = !needsReload || problem !== '' || readObstacle() !== '';
  byId('filter-older').hidden = !hasOlder;
}

/** The text of a table without matches. @param {FilteredLog} log */
export function emptyFilterText({ problem, needsReload }) {
  if (problem !== '') return 'The filter failed, so the log may have matches.';
  return needsReload ? 'Filtering…' : 'No messages match the filter yet.';
}

/** @param {FilteredLog} log */
function filterStatusText({ alternatives, matches, hasOlder, problem, needsReload }) {
  if (problem !== '') return `The filter failed: ${problem}`;
  const filter = describeFilter(alternatives, 'with');
  if (needsReload) return readObstacle() || `Looking for messages ${filter}`;
  const count = hasOlder
    ? `The newest ${number(matches.length)} messages`
    : counted(matches.length, 'message');
  return `${count} ${filter}`;
}

/** The buttons that filter by the writer and by each tag. @param {string[]} tags @param {string} [by] */
export function createFilterButtons(tags, by) {
  const buttons = tags.map((tag) => createFilterButton(tag, tag, 'chip'));
  if (by === undefined) return buttons;
  return [createFilterButton(WRITER_PREFIX + by, `by ${by}`, 'chip writer'), ...buttons];
}

/**
 * With Shift, the button narrows the current filter.
 * @param {string} tag @param {string} label @param {string} classes
 */
function createFilterButton(tag, label, classes) {
  const title = `Filter by ${tag} (with Shift: narrow the filter)`;
  const button = element('button', { class: classes, type: 'button', dir: 'auto', title }, label);
  button.addEventListener('click', (event) => {
    // A click on a row opens its message.
    event.stopPropagation();
    const current = (event.shiftKey && filtered?.alternatives) || [[]];
    setFilter(current.map((tags) => [...new Set([...tags, tag])]));
  });
  return button;
}

/**
 * @param {() => void} onMatches called when the matches may have changed
 * @param {(seq: number) => void} scrollToSeq
 */
export function startFilterBar(onMatches, scrollToSeq) {
  onFilterMatches = onMatches;
  const input = inputById('filter-tags');
  onSubmit('filter', () => setFilter(parseFilter(input.value)));
  input.addEventListener('input', () => {
    if (input.value === '') setFilter([]);
  });
  byId('filter-clear').addEventListener('click', () => {
    setFilter([]);
    input.focus();
  });
  byId('filter-older').addEventListener('click', () => {
    filtered?.wantOlder();
    scrollToSeq(filtered?.matches[0]?.seq ?? 0);
  });
  // A filter that the node has rejected is not retried with the same token.
  tokenListeners.push(() => {
    if (filtered?.problem) applyFilter(filtered.alternatives);
  });
  // The link would replace the filter in the URL.
  byId('skip').addEventListener('click', (event) => {
    event.preventDefault();
    byId('text').focus();
  });
  // A search and a filter exclude each other, also in a URL that has both.
  onLogFragment((fragment) =>
    applyFilter(parseSearchTerm(fragment) ? [] : filterOfQuery(fragment)),
  );
}
