/**
 * The bar that filters the table by tags, and the tag buttons that fill it in. The filter is kept in
 * the fragment of the URL, so that links, reloads and the back button work.
 */

import { isAuthorized } from '../data/api.js';
import { isConnected } from '../data/cluster.js';
import { FilteredLog, filterOfQuery, filterQuery, parseFilter } from '../data/tag-filter.js';
import { sleep } from '../data/throttle.js';
import { announce, byId, element, inputById, onSubmit, setData, setText } from './dom.js';
import { counted, number } from './format.js';

/** The pause after a load of matches, and after a failed one, in ms. */
const LOAD_PAUSE_MS = 100;
const FAILURE_PAUSE_MS = 1000;

/** Null while the table is not filtered. @type {FilteredLog | null} */
export let filtered = null;
/** The filter whose matches are being loaded. @type {FilteredLog | null} */
let loading = null;
/** @type {{onFilter: () => void, onMatches: (keepInView?: number) => void}} */
let table = { onFilter() {}, onMatches() {} };
/** The seq that was the oldest match when the user requested older ones. @type {number | undefined} */
let oldestShown;

/** Filters the table, and adds a history entry. @param {string[][]} alternatives empty for no filter */
export function setFilter(alternatives) {
  const query = filterQuery(alternatives);
  if (query !== filterQuery(filtered?.alternatives ?? []))
    history.pushState(null, '', query === '' ? location.pathname : `#${query}`);
  else if (filtered === null) return;
  applyFilter(alternatives);
}

/** @param {string[][]} alternatives */
function applyFilter(alternatives) {
  filtered?.close();
  filtered = alternatives.length === 0 ? null : new FilteredLog(alternatives);
  oldestShown = undefined;
  inputById('filter-tags').value = alternatives.map((tags) => tags.join()).join(' ');
  showFilterStatus();
  table.onFilter();
}

/**
 * Loads the matches if they are out of date. The redraw afterwards calls this again.
 * @param {boolean} isFollowing whether to load new matches, which would move the rows in view
 */
export async function refreshMatches(isFollowing) {
  const current = filtered;
  if (current === null || current === loading || !isConnected || !isAuthorized()) return;
  const isReload = current.needsReload;
  if (!isReload && !(isFollowing && current.isBehind)) return;
  loading = current;
  await current.load();
  if (current !== filtered) return;
  showFilterStatus();
  if (isReload && current.problem === '') announce(byId('filter-status').textContent ?? '');
  table.onMatches(isReload ? oldestShown : undefined);
  if (isReload) oldestShown = undefined;
  await sleep(current.problem === '' ? LOAD_PAUSE_MS : FAILURE_PAUSE_MS);
  if (loading === current) loading = null;
  table.onMatches();
}

function showFilterStatus() {
  setText(byId('filter-status'), filtered === null ? '' : filterStatusText(filtered));
  setData(byId('filter-status'), 'kind', filtered?.problem ? 'bad' : 'good');
  byId('filter-older').hidden = filtered?.hasOlder !== true;
  byId('filter-clear').hidden = filtered === null;
}

/** @param {FilteredLog} log */
function filterStatusText({ alternatives, matches, hasOlder, problem, needsReload }) {
  if (problem !== '') return problem;
  if (needsReload) return 'Loading matches';
  const count = hasOlder
    ? `The newest ${number(matches.length)} messages`
    : counted(matches.length, 'message');
  return `${count} with ${alternatives.map((tags) => tags.join(' and ')).join(', or ')}`;
}

/** A button that filters by a tag. With Shift, it narrows the current filter. @param {string} tag */
export function tagButton(tag) {
  const title = `Filter by ${tag} (with Shift: narrow the filter)`;
  const button = element('button', { class: 'chip', type: 'button', dir: 'auto', title }, tag);
  button.addEventListener('click', (event) => {
    // A click on a row opens its message.
    event.stopPropagation();
    const current = (event.shiftKey && filtered?.alternatives) || [[]];
    setFilter(current.map((tags) => [...new Set([...tags, tag])]));
  });
  return button;
}

/**
 * @param {typeof table} listeners `onFilter` is called when the filter changes, and `onMatches` when
 *   its matches may have changed
 */
export function startFilterBar(listeners) {
  table = listeners;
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
    oldestShown = filtered?.matches[0]?.seq;
    filtered?.wantOlder();
    table.onMatches();
  });
  // The link would replace the filter in the URL.
  byId('skip').addEventListener('click', (event) => {
    event.preventDefault();
    byId('text').focus();
  });
  const applyUrl = () => applyFilter(filterOfQuery(location.hash.slice(1)));
  addEventListener('popstate', applyUrl);
  applyUrl();
}
