/**
 * The fragment of the URL holds the search (`#search=loaf`), the tag filter (`#tags=paid`) or a
 * consumer's view (`#consumer=mailer`), so that links, reloads and the back button work. Browsers do
 * not send a fragment to the server.
 */

/** @type {((fragment: string) => void)[]} */
const fragmentListeners = [];

function applyFragment() {
  for (const listener of fragmentListeners) listener(location.hash.slice(1));
}

/** Applies a fragment, and adds a history entry if it differs. @param {string} fragment without `#` */
export function setFragment(fragment) {
  const url = new URL(location.href);
  url.hash = fragment;
  if (url.hash !== location.hash) history.pushState(null, '', url);
  applyFragment();
}

/** Calls the listener now, and whenever a fragment is applied. @param {(fragment: string) => void} listener */
export function onFragment(listener) {
  if (fragmentListeners.length === 0) addEventListener('popstate', applyFragment);
  fragmentListeners.push(listener);
  listener(location.hash.slice(1));
}

/**
 * Like `onFragment`, for the rows that the log shows. A visit to a consumer's view does not call the
 * listener, so the log is found as it was left.
 * @param {(fragment: string) => void} listener
 */
export function onLogFragment(listener) {
  let logFragment = '';
  let isLogShown = true;
  onFragment((fragment) => {
    const isReturn = !isLogShown && fragment === logFragment;
    isLogShown = parseConsumerName(fragment) === '';
    if (!isLogShown || isReturn) return;
    logFragment = fragment;
    listener(fragment);
  });
}

/** The search term in a fragment; empty if there is none. @param {string} fragment */
export function parseSearchTerm(fragment) {
  return new URLSearchParams(fragment).get('search') ?? '';
}

/** The consumer in a fragment; empty if there is none. @param {string} fragment */
export function parseConsumerName(fragment) {
  return new URLSearchParams(fragment).get('consumer') ?? '';
}
