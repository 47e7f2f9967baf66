/**
 * A document shows one log. When the serving node has another, the web UI reloads itself. That drops
 * all state of the old log, and loads the settings of the new cluster.
 */

import { logReplaced } from '../data/identity.js';
import { byId, inputById, smallButton } from './dom.js';

const NEW_LOG_NOTICE =
  'This is a new log: the nodes have lost their data, or were restored. The old log and its appends are no longer shown.';
/** The fields whose unsent text outlasts the reload. */
const DRAFT_FIELDS = ['text', 'tags'];

export function startNewLogNotice() {
  logReplaced.then(() => {
    history.replaceState({ draft: DRAFT_FIELDS.map((id) => inputById(id).value) }, '');
    location.reload();
  });
  /** @type {string[] | undefined} */
  const draft = history.state?.draft;
  if (draft === undefined) return;
  history.replaceState(null, '');
  for (const [i, id] of DRAFT_FIELDS.entries()) inputById(id).value = draft[i];
  if (draft[0] !== '') byId('text').focus();
  const dismiss = smallButton('Dismiss', () => byId('new-log').replaceChildren());
  byId('new-log').append(NEW_LOG_NOTICE, ' ', dismiss);
}
