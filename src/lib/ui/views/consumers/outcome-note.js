/** A status line that reports the outcome of an action, and removes it once it is out of date. */

import { setText } from '../dom.js';

/**
 * Some changes, such as a reset by others or the end of a rejection's cause, do not show in a status.
 * So a known outcome is shown at most this long, in ms.
 */
const OUTCOME_SHOWN_MS = 15_000;

export class OutcomeNote {
  /** The state after the shown outcome; null if none is shown. @type {{state: unknown, atMs: number} | null} */
  #shown = null;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
  }

  clear() {
    this.#shown = null;
    setText(this.root, '');
  }

  /** Ties a success to a state. @param {unknown} state */
  keepWhile(state) {
    this.#shown = { state, atMs: performance.now() };
  }

  /** An unknown outcome stays: `reportOutcome` removes it once the state shows. @param {unknown} state the current state */
  clearIfOutdated(state) {
    const { kind } = this.root.dataset;
    if (this.#shown === null || kind === 'warn') return;
    const isOld = performance.now() - this.#shown.atMs > OUTCOME_SHOWN_MS;
    if (isOld || (kind !== 'bad' && state !== this.#shown.state)) this.clear();
  }
}
