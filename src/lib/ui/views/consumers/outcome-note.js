/** A status line that reports the outcome of an action, and removes it once it is out of date. */

import { setText } from '../dom.js';

/** Some changes, such as a reset by others, do not show in a status. So a success is shown at most this long, in ms. */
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

  /** Removes only a success: `showWriteFailure` decides when a failure ends. @param {unknown} state the current state */
  clearIfOutdated(state) {
    const isFailure = Boolean(this.root.dataset.kind);
    if (this.#shown === null || isFailure) return;
    const isOld = performance.now() - this.#shown.atMs > OUTCOME_SHOWN_MS;
    if (isOld || state !== this.#shown.state) this.clear();
  }
}
