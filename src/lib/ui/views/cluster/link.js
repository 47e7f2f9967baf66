/** The line from the master to a node in the diagram, with its status and its counters. */

/** @import { NodeView } from '../../data/cluster.js' */
/** @import { SecondaryHealth } from '../../data/responses.d.ts' */
import { element, setData, setText } from '../dom.js';
import {
  duplicatesText,
  failedDeliveriesText,
  failureCauseText,
  isDeliveryFailing,
  linkStatus,
} from './link-status.js';

export class Link {
  root;
  #label = element('span', 'link-label');
  #failed = element('span', 'failed');
  #duplicates = element('span', 'duplicates');
  #lastFailure = element('span', 'last-failure');
  /** The last report of a master. Its counters stay while none reports. @type {SecondaryHealth | null} */
  #peer = null;

  /** @param {string} id */
  constructor(id) {
    this.root = element(
      'p',
      { class: 'node-link', 'data-link': id },
      element('span', 'hidden', `Replication to ${id}: `),
      element('span', 'link-line', this.#label),
      element('span', 'link-counters', this.#failed, this.#duplicates),
      this.#lastFailure,
    );
  }

  /** Returns whether a countdown runs. @param {NodeView} node @param {string} masterId */
  show(node, masterId) {
    const { state, text, backoffShare = 0 } = linkStatus(node, masterId);
    setData(this.root, 'linkState', state);
    setData(this.root, 'failing', String(isDeliveryFailing(node.peer)));
    setText(this.#label, text);
    this.#label.style.setProperty('--share', String(backoffShare));
    this.#peer = node.peer ?? this.#peer;
    if (this.#peer !== null) {
      setText(this.#failed, failedDeliveriesText(this.#peer));
      setText(this.#duplicates, duplicatesText(this.#peer));
      setText(this.#lastFailure, failureCauseText(this.#peer));
    }
    return backoffShare > 0;
  }
}
