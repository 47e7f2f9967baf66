/** A status line that reports the outcome of an action, and removes a success once it is out of date. */

import { setText } from '../dom.js';

/** Some changes by others, such as a reset, do not show in a status. So a success is shown at most this long, in ms. */
const SUCCESS_SHOWN_MS = 15_000;

export class OutcomeNote {
  /** The state that the shown success led to; null if none is shown. @type {{state: unknown, atMs: number} | null} */
  #success = null;

  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
  }

  clear() {
    this.#success = null;
    setText(this.root, '');
  }

  /** Ties the shown text to a state. A failure stays until the next action. @param {unknown} state */
  keepWhile(state) {
    this.#success = this.root.dataset.kind === 'bad' ? null : { state, atMs: performance.now() };
  }

  /** @param {unknown} state the current state */
  clearIfOutdated(state) {
    if (this.#success === null) return;
    const isOld = performance.now() - this.#success.atMs > SUCCESS_SHOWN_MS;
    if (isOld || state !== this.#success.state) this.clear();
  }
}
