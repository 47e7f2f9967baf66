/** The API token form, shown if the node requires a token. */

import { tokenListeners, useToken } from '../data/api.js';
import { needsToken } from '../data/setup.js';
import { byId, inputById, onSubmit, setText } from './dom.js';

export function startToken() {
  byId('token-form').hidden = !needsToken;
  tokenListeners.push((problem) => {
    setText(byId('token-note'), problem ?? '');
    byId('token-form').hidden = problem === null;
    // Not the append box, where a second paste would store the token in the log.
    if (problem === null) byId(byId('log').hidden ? 'consumer-title' : 'log-title').focus();
  });
  onSubmit('token-form', () => {
    useToken(inputById('token').value.trim());
    inputById('token').value = '';
  });
}
