/** Offers another token after a 403. The current token stays in use, because it may still read. */

import { ResponseError } from '../data/api.js';
import { needsToken } from '../data/setup.js';
import { byId, smallButton } from './dom.js';

/** Appends a button to the note if the token lacks a right. @param {Element} note @param {unknown} error */
export function offerOtherToken(note, error) {
  if (!needsToken || !(error instanceof ResponseError) || error.status !== 403) return;
  const showTokenForm = () => {
    byId('token-form').hidden = false;
    byId('token').focus();
  };
  note.append(' ', smallButton('Use another token', showTokenForm));
}
