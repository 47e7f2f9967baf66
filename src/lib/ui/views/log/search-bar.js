/** The search field, and the bar that shows the progress and the outcome of a search or a "Go to". */

import { health, logStart } from '../../data/cluster.js';
import { MATCHES_MAX, readObstacle } from '../../data/message-cache.js';
import { LogSearch } from '../../data/search.js';
import { announce, byId, inputById, onSubmit, setData, setText } from '../dom.js';
import { counted, number } from '../format.js';
import { onLogFragment, parseSearchTerm, setFragment } from '../url-fragment.js';

/** Null while the table shows no search. @type {LogSearch | null} */
export let activeSearch = null;
let onSearchProgress = () => {};

/** Starts a search, and adds a history entry. @param {string} term empty to end the search */
export function setSearch(term) {
  if (term !== '') setFragment(new URLSearchParams({ search: term }).toString());
  else if (activeSearch !== null) setFragment('');
}

/**
 * Updates the number of matches, which retention lowers. Runs a pending search once the log is
 * readable: a search from the URL starts before that.
 */
export async function refreshSearch() {
  const search = activeSearch;
  if (search === null) return;
  if (search.state !== 'pending') return setText(byId('found'), searchStatusText(search));
  const showProgress = () => {
    if (search !== activeSearch) return;
    showSearchStatus(search);
    onSearchProgress();
  };
  const running = readObstacle() === '' ? search.run(showProgress) : null;
  showSearchStatus(search);
  await running?.then(showProgress);
}

/** @param {LogSearch} search */
function showSearchStatus(search) {
  const { state, share, isActive } = search;
  showResult(searchStatusText(search), state === 'failed' ? 'bad' : '', isActive);
  const bar = /** @type {HTMLProgressElement} */ (byId('progress'));
  bar.value = share;
  bar.hidden = state !== 'running';
  byId('found-again').hidden = state !== 'failed' && state !== 'stopped';
  byId('found-stop').hidden = false;
  setText(byId('found-stop'), isActive ? 'Stop' : 'Show all messages');
}

/** @param {LogSearch} search */
function searchStatusText({ state, matches, share, problem }) {
  const found = `${counted(matches.length, 'message')} found`;
  const soFar = matches.length === 0 ? '' : `, ${found} so far`;
  const progress = `${Math.floor(share * 100)} %${soFar}`;
  switch (state) {
    case 'pending':
      return `The search has not started. ${readObstacle()}`;
    case 'running':
      return `Searching ${counted((health?.length ?? 0) - logStart() + 1, 'message')}: ${progress}`;
    case 'stopped':
      return `The search was stopped at ${progress}.`;
    case 'failed':
      return `The search failed at ${progress}: ${problem}`;
    default:
      return matches.length < MATCHES_MAX
        ? `${found}.`
        : `The newest ${number(MATCHES_MAX)} matches. The search stops at this limit.`;
  }
}

/** The text of a table without matches. @param {LogSearch} search */
export function emptySearchText({ state, isActive }) {
  if (state === 'finished')
    return 'No matching messages. A search reads only their text; for a tag, use “Filter by tags”.';
  return isActive ? 'Searching…' : 'The search did not finish, so the log may have matches.';
}

/**
 * Shows a text above the table, without buttons.
 * @param {string} text empty to hide the bar @param {'bad' | ''} [kind]
 * @param {boolean} [isProgress] progress updates are not announced
 */
export function showResult(text, kind = '', isProgress = false) {
  byId('result').hidden = text === '';
  if (text !== '' && !isProgress) announce(text);
  setText(byId('found'), text);
  setData(byId('result'), 'kind', kind);
  if (activeSearch !== null) return;
  for (const id of ['progress', 'found-again', 'found-stop']) byId(id).hidden = true;
}

/**
 * Shows a note on the position in the log, unless the bar shows a search.
 * @param {string} text empty to remove the note
 */
export function showPositionNote(text) {
  if (activeSearch === null) showResult(text);
}

/** @param {() => void} onProgress called when the matches or the state of the search change */
export function startSearchBar(onProgress) {
  onSearchProgress = onProgress;
  const input = inputById('search');
  onSubmit('find', () => setSearch(input.value.trim()));
  input.addEventListener('input', () => {
    if (input.value === '') setSearch('');
  });
  byId('found-again').addEventListener('click', () => {
    setSearch(activeSearch?.term ?? '');
    byId('found-stop').focus();
  });
  byId('found-stop').addEventListener('click', () => {
    if (activeSearch?.isActive !== true) return setSearch('');
    const wasPending = activeSearch.state === 'pending';
    activeSearch.stop();
    // A running search reports its own end.
    if (wasPending) showSearchStatus(activeSearch);
    onProgress();
  });
  onLogFragment((fragment) => {
    const term = parseSearchTerm(fragment);
    activeSearch?.stop();
    activeSearch = term === '' ? null : new LogSearch(term);
    input.value = term;
    showResult('');
    refreshSearch();
  });
}
